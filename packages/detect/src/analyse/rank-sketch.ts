import type { Region, State } from '../store/state.ts'

const bins = 1024
/** Bins per group. Group sums reduce the additions for a rank. */
const groupBins = 32
const total = bins
const sums = bins + 1
const length = sums + bins / groupBins

/** When the counts reach this total, all are halved, which gives old values less weight. */
const maxCount = 200_000

/**
 * Estimates the rank of a value among recent ones. A histogram of equal bins replaces the values, so ranks are exact to
 * one bin.
 */
export class RankSketch {
  readonly #region: Region
  readonly #highest: number

  /** @param highest Upper end of the range of values, which starts at 0. */
  constructor(state: State, name: string, highest: number) {
    this.#region = state.region(name, length)
    this.#highest = highest
  }

  /** Number of values added, with less weight for old ones. */
  get count(): number {
    return this.#region.numbers[total] as number
  }

  /** Returns the share of values at least as high, including this one: never 0, and 1 for the first value. */
  tailOf(value: number): number {
    const { numbers } = this.#region
    const position = this.#positionOf(value)
    const bin = Math.floor(position)
    let above = (numbers[bin] as number) * (1 - (position - bin))
    const group = Math.floor(bin / groupBins) + 1
    for (let at = bin + 1; at < group * groupBins; at++) above += numbers[at] as number
    for (let at = sums + group; at < length; at++) above += numbers[at] as number
    return (above + 1) / (this.count + 1)
  }

  /** Adds a value, and returns what {@link tailOf} returned before. */
  add(value: number): number {
    const tail = this.tailOf(value)
    const { numbers, saveOld } = this.#region
    if (this.count >= maxCount) {
      saveOld(0, length)
      for (let at = 0; at < length; at++) numbers[at] = (numbers[at] as number) / 2
    }
    const bin = Math.floor(this.#positionOf(value))
    saveOld(bin, 1)
    saveOld(total, 1)
    numbers[bin] = (numbers[bin] as number) + 1
    numbers[total] = this.count + 1
    const group = sums + Math.floor(bin / groupBins)
    saveOld(group, 1)
    numbers[group] = (numbers[group] as number) + 1
    return tail
  }

  #positionOf(value: number): number {
    return Math.min(bins - 1e-6, Math.max(0, (value / this.#highest) * bins))
  }
}
