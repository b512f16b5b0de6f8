import type { Fields } from '../../schemas/abi-data.ts'
import type { Watch } from './watches.ts'

/** Limits the records that a match takes. */
const maxMeasuredFields = 16
/** Sizes are doubles, so an exact doubling may fall short by a rounding error. */
const doubling = 2 - 1e-9

/**
 * Returns the sizes of decoded fields, each the worst among several logs or calls. If a condition orders some fields, only these
 * count, in its direction. Otherwise every number counts in both directions.
 */
export function sizesOf({ when = {} }: Pick<Watch, 'when'>, decodings: readonly Fields[]): Map<string, number> {
  const sizes = new Map<string, number>()
  const add = (name: string, size: number) => sizes.set(name, Math.max(size, sizes.get(name) ?? size))
  for (const fields of decodings) {
    const numbers = fields.filter(({ type }) => /^u?int\d*(\[\d*\])*$/.test(type))
    const ordered = numbers.filter(
      ({ name }) => (when[name]?.above ?? when[name]?.below ?? when[name]?.changePercent) !== undefined,
    )
    for (const { name, value } of (ordered.length > 0 ? ordered : numbers).slice(0, maxMeasuredFields)) {
      const { above, below } = when[name] ?? {}
      for (const number of [value].flat(Infinity).map(Number)) {
        if (above !== undefined || below === undefined) add(`${name} up`, number)
        if (below !== undefined || above === undefined) add(`${name} down`, -number)
        if (number === 0) add(`${name} zero`, 1)
      }
    }
  }
  return sizes
}

/** Returns whether a size has doubled or, if it is negative, has halved. */
export function isMuchWorse(size: number, worst: number): boolean {
  return size > worst && size >= (worst > 0 ? worst * doubling : worst / doubling)
}
