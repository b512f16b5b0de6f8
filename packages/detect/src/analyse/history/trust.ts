import type { Region, State } from '../../store/state.ts'
import { type Address, isSameAddress } from './address.ts'
import type { Assets } from './assets.ts'
import { type ChainEvent, isDust } from './chain-event.ts'
import type { History } from './history.ts'
import type { Movement } from './movement.ts'
import { firstField, hashOf, RecordTable, seenAtField } from './record-table.ts'
import { hasActed } from './safe-receipts.ts'

/** An earlier payment below this share of a later one was only a test. */
const testShare = 0.1
/** A payment in a token without a price is compared with others as if it had this value. */
const assumedUsd = 10_000

const largestUsd = firstField
/** The latest token without a price that was paid, and the largest payment in it. */
const unpricedToken = firstField + 1
const largestUnits = firstField + 2
const fields = firstField + 3

interface TrustOptions {
  readonly state: State
  readonly records: number
  readonly history: History
  readonly isOwn: (address: Address) => boolean
  /** Returns whether a label marks an address as an attacker. */
  readonly isAttacker: (address: Address) => boolean
}

/** Remembers how much each payer has entrusted to each recipient. Only the payer's own payments count. */
export class Trust {
  readonly #options: TrustOptions
  /** The user's payments have a table of their own, so that other traffic cannot displace them. */
  readonly #ofOwn: RecordTable
  readonly #ofOthers: RecordTable
  /** The time of the first transaction that was added. */
  readonly #since: Region

  constructor(options: TrustOptions) {
    const { state, records } = options
    this.#options = options
    this.#ofOwn = new RecordTable({ state, name: 'own-trust', records, fields })
    this.#ofOthers = new RecordTable({ state, name: 'trust', records, fields })
    this.#since = state.region('trust-since', 1)
  }

  /** Returns whether the payer has paid this recipient before, and more than a test of this amount. */
  covers(payment: Movement, assets: Assets): boolean {
    const { from, to, token, amount } = payment
    if (this.#options.isAttacker(to)) return false
    const usd = assets.usdOf(payment)
    const isRecorded = [this.#ofOwn, this.#ofOthers].some((table) => {
      const at = table.find(hashOf(from.head, from.tail, to.tail), from.head, from.tail, to.tail, to.head)
      if (at < 0) return false
      const { numbers } = table
      const units = numbers[at + unpricedToken] === (token?.tail ?? 0) ? (numbers[at + largestUnits] as number) : 0
      return units >= testShare * amount || (numbers[at + largestUsd] as number) >= testShare * (usd ?? assumedUsd)
    })
    if (isRecorded) return true
    // Of the payments before these tables began, the history has only the latest amount, without its asset.
    const earlier = this.#options.history.relationOf(from, to)
    return (
      earlier !== undefined &&
      earlier.paidAt < (this.#since.numbers[0] || Infinity) &&
      earlier.amount >= testShare * amount
    )
  }

  /** Adds those payments of a transaction that its sender or one of the user's addresses has made. */
  add(payments: readonly Movement[], event: ChainEvent, assets: Assets): void {
    const { sender, atSeconds } = event
    if (this.#since.numbers[0] === 0 || atSeconds < (this.#since.numbers[0] as number)) {
      this.#since.saveOld(0, 1)
      this.#since.numbers[0] = atSeconds
    }
    for (const payment of payments) {
      const { from, to, token, amount } = payment
      const isOwn = this.#options.isOwn(from)
      if (!(isOwn || isSameAddress(from, sender)) || isDust(payment, event)) continue
      const table = isOwn ? this.#ofOwn : this.#ofOthers
      const at = table.open(hashOf(from.head, from.tail, to.tail), atSeconds, from.head, from.tail, to.tail, to.head)
      const { numbers } = table
      const usd = assets.usdOf(payment)
      numbers[at + seenAtField] = atSeconds
      numbers[at + largestUsd] = Math.max(numbers[at + largestUsd] as number, usd ?? 0)
      if (usd !== undefined) continue
      const isSameToken = numbers[at + unpricedToken] === (token?.tail ?? 0)
      numbers[at + largestUnits] = Math.max(isSameToken ? (numbers[at + largestUnits] as number) : 0, amount)
      numbers[at + unpricedToken] = token?.tail ?? 0
    }
  }
}

/**
 * Returns whether anyone could have logged a transfer in the name of one of its parties: the token is unknown, the party has
 * never called it, and nothing shows that the party took part in the transaction.
 */
export function isForgeable(
  { token }: Pick<Movement, 'token'>,
  party: Address,
  {
    event,
    history,
    assets,
  }: { readonly event: ChainEvent; readonly history?: History | undefined; readonly assets: Assets },
): boolean {
  if (token === undefined || assets.named({ token, amount: 1 }).name !== null) return false
  const { isSenderAssumed } = event.subject.transaction
  if (!isSenderAssumed && (isSameAddress(party, event.sender) || isSameAddress(party, event.target))) return false
  return !history?.relationOf(party, token)?.calledInBlock && !hasActed(party, event)
}
