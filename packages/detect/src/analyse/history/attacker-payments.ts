import type { State } from '../../store/state.ts'
import type { Address } from './address.ts'
import { firstField, hashOf, RecordTable, seenAtField } from './record-table.ts'

const alertsInPeriod = 10
const periodSeconds = 3_600

const startedAt = seenAtField
const payments = firstField
const totalUsd = firstField + 1
/** The total at the latest payment that was no repeat. */
const reportedUsd = firstField + 2

/** Anyone can send worthless tokens, so those without a price have their own count. */
const unpriced = -1

interface Payment {
  readonly payer: Address
  readonly harm: number
  /** `undefined` if the token has no price. */
  readonly usd: number | undefined
  readonly atSeconds: number
}

/**
 * Limits the alerts on payments from and to confirmed attackers. The first payments of a payer in a period raise one
 * each, and later ones whenever their total has doubled. Each level of damage has its own count.
 */
export class AttackerPayments {
  readonly #table: RecordTable

  constructor(state: State) {
    this.#table = new RecordTable({ state, name: 'attacker-payments', records: 1_024, fields: reportedUsd + 1 })
  }

  /** Counts a payment, and returns how it compares with the earlier ones. */
  add({ payer: { head, tail }, harm, usd, atSeconds }: Payment): {
    readonly isRepeat: boolean
    readonly isWorse: boolean
  } {
    const { numbers } = this.#table
    const level = usd === undefined ? unpriced : harm
    const at = this.#table.open(hashOf(head, tail, level), atSeconds, head, tail, level, 0)
    if (Math.abs(atSeconds - (numbers[at + startedAt] as number)) >= periodSeconds) {
      numbers[at + startedAt] = atSeconds
      for (const field of [payments, totalUsd, reportedUsd]) numbers[at + field] = 0
    }
    const count = (numbers[at + payments] as number) + 1
    const total = (numbers[at + totalUsd] as number) + (usd ?? 0)
    const isWorse = count > 1 && total > 2 * (numbers[at + reportedUsd] as number)
    const isRepeat = count > alertsInPeriod && !isWorse
    numbers[at + payments] = count
    numbers[at + totalUsd] = total
    if (!isRepeat) numbers[at + reportedUsd] = total
    return { isRepeat, isWorse }
  }
}
