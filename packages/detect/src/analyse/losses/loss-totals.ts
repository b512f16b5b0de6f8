import type { State } from '../../store/state.ts'
import type { Address } from '../history/address.ts'
import type { Movement } from '../history/movement.ts'
import { firstField, hashOf, RecordTable, seenAtField } from '../history/record-table.ts'

const periodSeconds = 86_400
/** A single loss that is this many times the largest reported one is no repeat, even in a long flood. */
export const farLarger = 5

const startedAt = seenAtField
const total = firstField
/** The total at the latest alert. */
const reportedTotal = firstField + 1
const largestReported = firstField + 2
/** The highest damage that was reported, plus 1; 0 before the first alert. */
const reportedLevel = firstField + 3

/** Stands for all recipients of a payer. */
export const anyRecipient: Address = { head: -1, tail: -1 }

/** How a loss compares with the others of its day. */
interface Standing {
  /** The day's total, including this loss. */
  readonly total: number
  readonly largestReported: number
  /** It is `worse` if it doubles the reported total, is far larger than the reported losses, or does more damage. */
  readonly rank: 'first' | 'worse' | 'repeat'
}

/** Sums up losses by payer, recipient and asset, for a day from the first one. A forgotten loss raises another alert. */
export class LossTotals {
  readonly #table: RecordTable

  constructor(state: State, name: string) {
    this.#table = new RecordTable({ state, name, records: 4_096, fields: reportedLevel + 1 })
  }

  add(loss: Movement, harm: number, atSeconds: number): Standing {
    const { numbers } = this.#table
    const at = this.#open(loss, atSeconds)
    const sum = (numbers[at + total] as number) + loss.amount
    const largest = numbers[at + largestReported] as number
    const level = numbers[at + reportedLevel] as number
    numbers[at + total] = sum
    const hasGrown = sum >= 2 * (numbers[at + reportedTotal] as number) || loss.amount >= farLarger * largest
    const isWorse = harm >= level || (loss.amount > 0 && hasGrown)
    return { total: sum, largestReported: largest, rank: level === 0 ? 'first' : isWorse ? 'worse' : 'repeat' }
  }

  /** Notes that a loss which was added has raised an alert. */
  markReported(loss: Movement, harm: number, atSeconds: number): void {
    const { numbers } = this.#table
    const at = this.#open(loss, atSeconds)
    numbers[at + reportedTotal] = numbers[at + total] as number
    numbers[at + largestReported] = Math.max(numbers[at + largestReported] as number, loss.amount)
    numbers[at + reportedLevel] = Math.max(numbers[at + reportedLevel] as number, harm + 1)
  }

  #open({ from, to, token }: Movement, atSeconds: number): number {
    const { numbers } = this.#table
    const asset = token?.tail ?? 0
    const at = this.#table.open(hashOf(from.tail, to.tail, asset), atSeconds, from.tail, to.tail, asset, to.head)
    if (Math.abs(atSeconds - (numbers[at + startedAt] as number)) >= periodSeconds) {
      numbers.fill(0, at + firstField, at + reportedLevel + 1)
      numbers[at + startedAt] = atSeconds
    }
    return at
  }
}
