import type { Label } from '../../store/label.ts'
import { daySeconds } from '../habits/outflows.ts'
import { type Address, parseAddress } from '../history/address.ts'
import type { Amount, Assets } from '../history/assets.ts'
import { hasUnknownRecipients, type LabelledPayment, labelledAmount, labelledPayments } from './allowances.ts'

/** The labelled payments of each payer by their time. A label usually comes after its payment has been counted. */
export class LabelledDays {
  readonly #attacks = new Set<string>()
  readonly #attackRecipients = new Set<string>()
  readonly #dismissed = new Map<string, { readonly payment: LabelledPayment; readonly atSeconds: number }[]>()

  add(label: Label['label'], transaction: Label['transaction']): void {
    const atSeconds = Number(transaction.timestamp)
    const day = Math.floor(atSeconds / daySeconds)
    const payments = labelledPayments(transaction)
    if (label === 'attack') {
      // Up to 0.6.0, only alerts stored their payments. The payer may then be a wallet contract that the sender called.
      const called = transaction.payments === undefined && transaction.value === '0' ? transaction.to : null
      for (const payer of [transaction.from, called, ...payments.map(({ from }) => from)])
        if (payer !== null) this.#attacks.add(keyOf(parseAddress(payer), day))
      for (const { to } of payments) this.#attackRecipients.add(keyOf(parseAddress(to)))
      return
    }
    // A payment that raised no alert is ordinary business, whatever its label.
    for (const payment of transaction.detector === undefined ? [] : payments) {
      // Coins for an unknown recipient earn no allowance, so they must stay in the record.
      if (hasUnknownRecipients(payment)) continue
      const key = keyOf(parseAddress(payment.from), day)
      this.#dismissed.set(key, [...(this.#dismissed.get(key) ?? []), { payment, atSeconds }])
    }
  }

  hasGainedInAttack(recipient: Address): boolean {
    return this.#attackRecipients.size > 0 && this.#attackRecipients.has(keyOf(recipient))
  }

  /** Returns whether a payer has lost something in a labelled attack on a UTC day, counted from 1970. */
  hasAttack(payer: Address, day: number): boolean {
    return this.#attacks.size > 0 && this.#attacks.has(keyOf(payer, day))
  }

  /** Returns the payments within a day from some time whose alerts are labelled benign. */
  dismissed(payer: Address, sinceSeconds: number, assets: Assets): (Amount & Pick<LabelledPayment, 'kind'>)[] {
    if (this.#dismissed.size === 0) return []
    const day = Math.floor(sinceSeconds / daySeconds)
    return [day, day + 1]
      .flatMap((one) => this.#dismissed.get(keyOf(payer, one)) ?? [])
      .filter(({ atSeconds }) => atSeconds >= sinceSeconds && atSeconds < sinceSeconds + daySeconds)
      .map(({ payment }) => ({ ...labelledAmount(payment, assets), kind: payment.kind }))
  }
}

function keyOf({ head, tail }: Address, day?: number): string {
  return `${head} ${tail} ${day}`
}
