import type { Forecast } from '@windlass/interfaces/stream-status'
import type { Region, State } from '../store/state.ts'
import type { Evidence } from './detectors/detector.ts'
import type { ChainEvent } from './history/chain-event.ts'
import { SeriesForecast } from './series-forecast.ts'

/** Long enough to average out noise: about 25 blocks of Ethereum. */
const windowSeconds = 300
const windowsPerDay = 86_400 / windowSeconds

/** Share of the alert budget for false positives of the forecasts on an ordinary chain. */
const budgetShare = 0.02

/** More consecutive blocks without transactions probably mean that blocks are missing in the source. */
const maxEmptyBlocks = 10

/** A file that lacks blocks, and has fewer transactions for each block that it spans, is an export of some addresses. */
const minTransactionsInBlock = 2

const weiPerGwei = 1e9

/** Each series with the start of its explanation, and the unit of its forecast. */
const series = [
  { name: 'block-time', describe: (value: string) => `Blocks take ${value} s`, unit: ' s' },
  { name: 'volume', describe: (value: string) => `${value} transactions a minute`, unit: '' },
  { name: 'fees', describe: (value: string) => `The typical gas price is ${value} gwei`, unit: '' },
] as const

const lastBlock = 0
const lastAt = 1
const startBlock = 2
/** Start time of the window; 0 if it starts with the next block, -1 if with the block after that. */
const startAt = 3
const hasGap = 4
const transactions = 5
const paying = 6
const gasPriceLogs = 7
const hasAssumedBlocks = 8
const blocksSeen = 9
const counters = 16

interface ForecastOptions {
  readonly state: State
  readonly alertsPerDay: number
  readonly isFile?: boolean | undefined
}

/** An unusual value of a series of the whole chain. */
export interface Deviation extends Evidence {
  readonly detector: Forecast['series']
}

/**
 * Forecasts block time, transaction volume and fees of a chain and detects deviations.
 *
 * A value covers the blocks of five minutes and is evaluated with the first transaction after them. Blocks that are
 * missing in the source are not a deviation: the block time follows from the blocks around them, and volume and fees
 * are skipped. An export of some addresses gets no forecasts.
 */
export class ChainForecast {
  readonly #window: Region
  readonly #forecasts: readonly SeriesForecast[]
  readonly #minSuspicion: number
  readonly #isFile: boolean

  constructor({ state, alertsPerDay, isFile = false }: ForecastOptions) {
    this.#isFile = isFile
    this.#window = state.region('forecast-window', counters)
    const region = state.region('forecasts', series.length * SeriesForecast.length)
    this.#forecasts = series.map((_, index) => new SeriesForecast({ region, start: index * SeriesForecast.length }))
    this.#minSuspicion = -Math.log10((budgetShare * alertsPerDay) / (windowsPerDay * series.length))
  }

  /** The time of the latest block with a transaction; 0 before the first. */
  get latestBlockSeconds(): number {
    return this.#window.numbers[lastAt] as number
  }

  /** The latest values of the series that have enough data for a forecast. */
  get latest(): Forecast[] {
    return series.flatMap(({ name }, index) => {
      const forecast = this.#forecasts[index]?.latest
      return forecast === undefined ? [] : { series: name, ...forecast }
    })
  }

  /**
   * Adds a transaction.
   *
   * @returns The most unusual series, if this is the first transaction after a window with a deviation.
   */
  add({ block, atSeconds, subject }: ChainEvent): Deviation | undefined {
    const { numbers, saveOld } = this.#window
    // Pending transactions have no block.
    if (block === 0) return undefined
    saveOld(0, counters)
    const deviation = block > (numbers[lastBlock] as number) ? this.#enter(block, atSeconds) : undefined
    numbers[transactions] = (numbers[transactions] as number) + 1
    if (subject.transaction.isBlockAssumed) numbers[hasAssumedBlocks] = 1
    const gasPrice = Number(subject.transaction.gasPriceWei) / weiPerGwei
    if (gasPrice > 0) {
      numbers[paying] = (numbers[paying] as number) + 1
      numbers[gasPriceLogs] = (numbers[gasPriceLogs] as number) + Math.log(gasPrice)
    }
    return deviation
  }

  #enter(block: number, atSeconds: number): Deviation | undefined {
    const { numbers } = this.#window
    const [last = 0, lastSeconds = 0, , start = 0] = numbers
    // If time goes backwards, one of the two timestamps is wrong: discard the window.
    const isInvalid = atSeconds < lastSeconds
    const isOver = start > 0 && lastSeconds - start >= windowSeconds
    const deviation = isOver && !isInvalid ? this.#evaluate() : undefined
    if (isInvalid || isOver || start <= 0) {
      numbers.fill(0)
      numbers[startBlock] = last
      numbers[startAt] = isInvalid ? -1 : start < 0 ? 0 : lastSeconds
    }
    if (block - last > maxEmptyBlocks) numbers[hasGap] = 1
    numbers[blocksSeen] = (numbers[blocksSeen] as number) + 1
    numbers[lastBlock] = block
    numbers[lastAt] = atSeconds
    return deviation
  }

  #evaluate(): Deviation | undefined {
    const { numbers } = this.#window
    const [last = 0, lastSeconds = 0, first = 0, sinceSeconds = 0, gap = 0, count = 0, payments = 0, logs = 0] = numbers
    const blocks = last - first
    const isSparse = (numbers[blocksSeen] as number) < blocks && count < minTransactionsInBlock * blocks
    if (numbers[hasAssumedBlocks] || (this.#isFile && isSparse)) return undefined
    const seconds = lastSeconds - sinceSeconds
    const values = [
      seconds / blocks,
      gap > 0 ? undefined : (60 * count) / seconds,
      gap > 0 || payments === 0 ? undefined : Math.exp(logs / payments),
    ]
    const suspicions = values.map((value, index) =>
      value === undefined ? 0 : (this.#forecasts[index]?.add({ value, sinceSeconds }) ?? 0),
    )
    const suspicion = Math.max(...suspicions)
    if (suspicion <= this.#minSuspicion) return undefined
    const kind = suspicions.indexOf(suspicion)
    const definition = series[kind]
    const forecast = this.#forecasts[kind]?.latest
    if (definition === undefined || forecast?.unusualSinceMs === undefined) return undefined
    const { value, expected, unusualSinceMs } = forecast
    return {
      detector: definition.name,
      // The episode takes the place of an address, so that it raises only one alert.
      actor: { head: unusualSinceMs, tail: kind },
      suspicion,
      // Slow blocks delay everybody; a busy hour is no damage.
      harm: Number(definition.name === 'block-time'),
      explain() {
        const since = new Date(unusualSinceMs).toISOString().slice(11, 16)
        const range = `${shortNumber(expected.low)} to ${shortNumber(expected.high)}${definition.unit}`
        return `${definition.describe(shortNumber(value))} since ${since} UTC, expected ${range}.`
      },
    }
  }
}

function shortNumber(value: number): string {
  return value.toLocaleString('en', { maximumSignificantDigits: 3 })
}
