import type { Label } from '../../store/label.ts'
import type { LabelledTransaction } from '../conversions/labelled-transaction.ts'
import { daySeconds } from '../habits/outflows.ts'
import { dayOf } from '../habits/waiting-days.ts'
import { type Address, addressKey, parseAddress } from '../history/address.ts'
import type { Amount, Assets } from '../history/assets.ts'
import { hasUnknownRecipients, type LabelledPayment, labelledAmount } from './allowances.ts'

/** Returns whether an address belongs to the payer in question, which may have several. */
type IsPayer = (address: Address) => boolean

interface Dismissed extends Amount, Pick<LabelledPayment, 'kind'> {
  readonly from: Address
}

/** The labelled payments by their UTC day, counted from 1970. A label usually comes after its payment has been counted. */
export class LabelledDays {
  readonly #victims = new Map<number, Address[]>()
  readonly #attackRecipients = new Set<string>()
  readonly #benignPayers = new Map<number, Address[]>()
  readonly #dismissed = new Map<number, { from: Address; payment: LabelledPayment; atSeconds: number }[]>()

  add(label: Label['label'], transaction: LabelledTransaction): void {
    const atSeconds = Number(transaction.timestamp)
    const day = dayOf(atSeconds)
    const { payments, payers } = transaction
    if (label === 'attack') {
      for (const payer of payers) append(this.#victims, day, parseAddress(payer))
      for (const { to } of payments) this.#attackRecipients.add(addressKey(parseAddress(to)))
      return
    }
    for (const payment of payments) {
      const from = parseAddress(payment.from)
      append(this.#benignPayers, day, from)
      // A payment that raised no alert is ordinary business, whatever its label.
      // Coins for an unknown recipient earn no allowance, so they must stay in the record.
      if (transaction.detector !== undefined && !hasUnknownRecipients(payment))
        append(this.#dismissed, day, { from, payment, atSeconds })
    }
  }

  hasGainedInAttack(recipient: Address): boolean {
    return this.#attackRecipients.size > 0 && this.#attackRecipients.has(addressKey(recipient))
  }

  /** Returns whether a payer has lost something in a labelled attack on a day. */
  hasAttack(isPayer: IsPayer, day: number): boolean {
    return this.#victims.get(day)?.some(isPayer) === true
  }

  /** Returns whether a payment of a payer on a day is labelled benign. */
  hasBenign(isPayer: IsPayer, day: number): boolean {
    return this.#benignPayers.get(day)?.some(isPayer) === true
  }

  /** Returns the payments of all payers within a day from some time whose alerts are labelled benign. */
  dismissed(sinceSeconds: number, assets: Assets): Dismissed[] {
    if (this.#dismissed.size === 0) return []
    const day = dayOf(sinceSeconds)
    return [day, day + 1]
      .flatMap((one) => this.#dismissed.get(one) ?? [])
      .filter(({ atSeconds }) => atSeconds >= sinceSeconds && atSeconds < sinceSeconds + daySeconds)
      .map(({ from, payment }) => ({ ...labelledAmount(payment, assets), from, kind: payment.kind }))
  }
}

function append<Item>(byDay: Map<number, Item[]>, day: number, item: Item): void {
  const items = byDay.get(day) ?? []
  items.push(item)
  byDay.set(day, items)
}
