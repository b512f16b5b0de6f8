import type { State } from '../../store/state.ts'
import { firstField, hashOf, RecordTable, seenAtField } from '../history/record-table.ts'

const holds = firstField
const hasAlert = firstField + 1
const summaryDueAt = firstField + 2

/** Remembers the reported conditions of views and balances, so that one recovery follows each alert or summary. */
export class OpenConditions {
  readonly #table: RecordTable

  constructor(state: State) {
    this.#table = new RecordTable({ state, name: 'open-conditions', records: 4_096, fields: summaryDueAt + 1 })
  }

  /** Notes that a condition has begun to hold. */
  open(key: number, atSeconds: number, foldedUntilSeconds: number | undefined): void {
    const { numbers } = this.#table
    const at = this.#table.open(hashOf(key, 0), atSeconds, key, 0, 0, 0)
    numbers[at + seenAtField] = atSeconds
    numbers[at + holds] = 1
    if (foldedUntilSeconds === undefined) numbers[at + hasAlert] = 1
    else numbers[at + summaryDueAt] = foldedUntilSeconds
  }

  /**
   * Returns whether a recovery is due after a block. That of a folded match waits for its summary.
   *
   * @param hasEnded Whether a reading in this block shows that the condition does not hold.
   */
  takeRecovery(key: number, atSeconds: number, hasEnded: boolean): boolean {
    if (this.#table.find(hashOf(key, 0), key, 0, 0, 0) < 0) return false
    const { numbers } = this.#table
    const at = this.#table.open(hashOf(key, 0), atSeconds, key, 0, 0, 0)
    if (hasEnded) numbers[at + holds] = 0
    const isSummarised = atSeconds >= (numbers[at + summaryDueAt] || Infinity)
    if (numbers[at + holds] === 1 || !(isSummarised || numbers[at + hasAlert] === 1)) return false
    numbers[at + hasAlert] = 0
    if (isSummarised) numbers[at + summaryDueAt] = 0
    return true
  }
}
