import type { Forecast } from '@windlass/interfaces/stream-status'
import type { Region } from '../store/state.ts'

/** Forecast errors of one day, with a value every five minutes. */
const rememberedErrors = 288
/** Smoothing factor, with a half-life of one hour. This follows the daily cycle without days of training data. */
const smoothingFactor = 1 - 2 ** (-1 / 12)
/** Unusual values have less weight, so that the return to normal is not unusual in turn. */
const unusualSmoothingFactor = smoothingFactor / 10
/** The 90th percentile of the errors is the unit of suspicion. */
const errorPercentile = 0.9
/** Lower limit for that percentile, so that small changes of a very regular series are not unusual. */
const minError = Math.log(1.05)
/** The interval contains 99 of 100 values. */
const intervalSuspicion = 2

const valuesSeen = 0
const level = 1
const latest = 2
const lowest = 3
const highest = 4
const unusualSince = 5
const errors = 16
const length = errors + rememberedErrors

/**
 * Forecasts the next value of a positive series by exponential smoothing on a logarithmic scale.
 *
 * The interval is conformal: it uses the forecast errors of the last day and assumes no distribution. Beyond the
 * observed errors, the share of values is assumed to fall tenfold with each unit.
 */
export class SeriesForecast {
  readonly #region: Region
  readonly #start: number

  static readonly length = length

  constructor({ region, start }: { readonly region: Region; readonly start: number }) {
    this.#region = region
    this.#start = start
  }

  /** The latest value and its interval; `undefined` until there are enough forecast errors. */
  get latest(): Omit<Forecast, 'series'> | undefined {
    const numbers = this.#numbers
    const [value = 0, low = 0, high = 0, since = 0] = numbers.subarray(latest, unusualSince + 1)
    if (low === 0) return undefined
    return { value, expected: { low, high }, unusualSinceMs: since > 0 ? 1000 * since : undefined }
  }

  /**
   * Compares a value with its forecast, then updates the forecast.
   *
   * @returns -log10 of the share of values that are as far from their forecast.
   */
  add({ value, sinceSeconds }: { readonly value: number; readonly sinceSeconds: number }): number {
    this.#region.saveOld(this.#start, length)
    const numbers = this.#numbers
    const seen = numbers[valuesSeen] as number
    const expected = seen === 0 ? Math.log(value) : (numbers[level] as number)
    const error = Math.log(value) - expected
    const [below, above] = [this.#typicalError(-1), this.#typicalError(1)]
    const suspicion = Math.abs(error) / (error < 0 ? below : above)
    const isKnown = Number.isFinite(below) && Number.isFinite(above)
    numbers[latest] = value
    numbers[lowest] = isKnown ? Math.exp(expected - intervalSuspicion * below) : 0
    numbers[highest] = isKnown ? Math.exp(expected + intervalSuspicion * above) : 0
    if (suspicion <= intervalSuspicion) numbers[unusualSince] = 0
    else numbers[unusualSince] ||= sinceSeconds
    // Clip the error to the interval, so that a single outlier has little effect.
    const clipped = Math.max(-intervalSuspicion * below, Math.min(intervalSuspicion * above, error))
    const usualSmoothingFactor = Math.max(smoothingFactor, 1 / (seen + 1))
    numbers[level] =
      expected + (suspicion > intervalSuspicion ? unusualSmoothingFactor : usualSmoothingFactor) * clipped
    if (seen > 0) numbers[errors + ((seen - 1) % rememberedErrors)] = clipped
    numbers[valuesSeen] = seen + 1
    return isKnown ? suspicion : 0
  }

  /** Returns the 90th percentile of the errors in one direction; infinite if there are too few. */
  #typicalError(sign: 1 | -1): number {
    const numbers = this.#numbers
    const known = Math.min(rememberedErrors, Math.max(0, (numbers[valuesSeen] as number) - 1))
    const sizes = numbers
      .subarray(errors, errors + known)
      .filter((error) => error * sign >= 0)
      .sort()
    const index = Math.ceil(errorPercentile * (sizes.length + 1)) - 1
    const size = sign > 0 ? sizes[index] : sizes[sizes.length - 1 - index]
    return size === undefined ? Number.POSITIVE_INFINITY : Math.max(minError, Math.abs(size))
  }

  get #numbers(): Float64Array {
    return this.#region.numbers.subarray(this.#start, this.#start + length)
  }
}
