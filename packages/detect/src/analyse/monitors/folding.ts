import type { State } from '../../store/state.ts'
import { firstField, hashOf, RecordTable, seenAtField } from '../history/record-table.ts'

/** Each rule of a monitor raises this many alerts in a period. Further matches are counted for its next alert. */
const alertsInPeriod = 3
const periodSeconds = 600
/** An outflow counts half as much after this time. */
const outflowHalfLifeSeconds = 3_600

const startedAt = firstField
const alerts = firstField + 1
const folded = firstField + 2
/** The largest size that raised an alert in the period, or the recent outflow. */
const amount = firstField + 3
const fields = firstField + 4

/** Identifies a monitor, and one of its rules or tokens. Both stay the same if other monitors are added. */
export type RuleKey = readonly [monitor: number, rule: number]

/** What monitors remember: their recent alerts, and what left their contracts. */
export class Folding {
  readonly #table: RecordTable

  constructor(state: State) {
    this.#table = new RecordTable({ state, name: 'monitors', records: 16_384, fields })
  }

  /**
   * Returns the number of matches that were folded since the last alert, or `undefined` if this one is folded too. One
   * of twice the size of all before it is never folded.
   */
  admit(key: RuleKey, atSeconds: number, size = 0): number | undefined {
    const { numbers } = this.#table
    const at = this.#open(key, 0, atSeconds)
    numbers[at + seenAtField] = atSeconds
    if (Math.abs(atSeconds - (numbers[at + startedAt] as number)) >= periodSeconds) {
      numbers[at + startedAt] = atSeconds
      numbers[at + alerts] = 0
      numbers[at + amount] = 0
    }
    const before = numbers[at + folded] as number
    if ((numbers[at + alerts] as number) >= alertsInPeriod && size <= 2 * (numbers[at + amount] as number)) {
      numbers[at + folded] = before + 1
      return undefined
    }
    numbers[at + alerts] = (numbers[at + alerts] as number) + 1
    numbers[at + amount] = Math.max(size, numbers[at + amount] as number)
    numbers[at + folded] = 0
    return before
  }

  /** Adds a loss, or a negative one for a deposit, and returns the recent net outflow. */
  addOutflow(key: RuleKey, atSeconds: number, loss: number): number {
    const { numbers } = this.#table
    const at = this.#open(key, 1, atSeconds)
    const elapsed = Math.max(0, atSeconds - (numbers[at + seenAtField] as number))
    numbers[at + seenAtField] = atSeconds
    numbers[at + amount] = Math.max(
      0,
      (numbers[at + amount] as number) * 2 ** (-elapsed / outflowHalfLifeSeconds) + loss,
    )
    return numbers[at + amount] as number
  }

  #open([monitor, rule]: RuleKey, purpose: number, atSeconds: number): number {
    return this.#table.open(hashOf(monitor, rule, purpose), atSeconds, monitor, rule, purpose, 0)
  }
}
