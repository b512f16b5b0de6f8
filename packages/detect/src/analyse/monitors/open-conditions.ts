import type { State } from '../../store/state.ts'
import { firstField, hashOf, RecordTable, seenAtField } from '../history/record-table.ts'

const field = { holds: firstField, hasAlert: firstField + 1, summaryDueAtSeconds: firstField + 2 } as const

/** A condition, with the reports about it that no recovery has followed yet. */
interface Condition {
  readonly holds: boolean
  readonly hasAlert: boolean
  /** When the summary with its folded match is sent; `undefined` without such a match. */
  readonly summaryDueAtSeconds: number | undefined
}

/** Remembers the reported conditions of views and balances, so that one recovery follows each alert or summary. */
export class OpenConditions {
  readonly #table: RecordTable

  constructor(state: State) {
    const fields = field.summaryDueAtSeconds + 1
    this.#table = new RecordTable({ state, name: 'open-conditions', records: 4_096, fields })
  }

  /** Notes that a condition has begun to hold. It raises an alert, unless it is folded into a summary. */
  open(key: number, atSeconds: number, foldedUntilSeconds: number | undefined): void {
    const at = this.#openRecord(key, atSeconds)
    const report = foldedUntilSeconds === undefined ? { hasAlert: true } : { summaryDueAtSeconds: foldedUntilSeconds }
    this.#write(at, { ...this.#read(at), ...report, holds: true })
    this.#table.numbers[at + seenAtField] = atSeconds
  }

  /**
   * Returns whether a recovery is due after a block: the condition has ended, and the user has heard of it by an alert or
   * a summary. Each of these is answered once.
   *
   * @param hasEnded Whether a reading in this block shows that the condition does not hold.
   */
  takeRecovery(key: number, atSeconds: number, hasEnded: boolean): boolean {
    if (this.#table.find(hashOf(key, 0), key, 0, 0, 0) < 0) return false
    const at = this.#openRecord(key, atSeconds)
    const { holds, hasAlert, summaryDueAtSeconds } = this.#read(at)
    if (holds && !hasEnded) return false
    const isSummarySent = summaryDueAtSeconds !== undefined && atSeconds >= summaryDueAtSeconds
    // A summary that is still to come needs a recovery of its own.
    this.#write(at, {
      holds: false,
      hasAlert: false,
      summaryDueAtSeconds: isSummarySent ? undefined : summaryDueAtSeconds,
    })
    return hasAlert || isSummarySent
  }

  /** Returns the position of a condition's record for writing, and creates it if necessary. */
  #openRecord(key: number, atSeconds: number): number {
    return this.#table.open(hashOf(key, 0), atSeconds, key, 0, 0, 0)
  }

  #read(at: number): Condition {
    const { numbers } = this.#table
    return {
      holds: numbers[at + field.holds] === 1,
      hasAlert: numbers[at + field.hasAlert] === 1,
      summaryDueAtSeconds: numbers[at + field.summaryDueAtSeconds] || undefined,
    }
  }

  #write(at: number, { holds, hasAlert, summaryDueAtSeconds = 0 }: Condition): void {
    const { numbers } = this.#table
    numbers[at + field.holds] = Number(holds)
    numbers[at + field.hasAlert] = Number(hasAlert)
    numbers[at + field.summaryDueAtSeconds] = summaryDueAtSeconds
  }
}
