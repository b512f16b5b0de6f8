import type { Label } from '../../store/label.ts'
import { type Address, isSameAddress, parseAddress } from '../history/address.ts'
import type { Assets } from '../history/assets.ts'
import type { Movement } from '../history/movement.ts'
import { payerRoleOf } from './payments.ts'

/** A benign label covers this many times its amount a day. */
export const allowanceFactor = 3

type LabelledPayment = NonNullable<Label['transaction']['payments']>[number]

/** The payments that benign labels cover. */
export class Allowances {
  readonly #byPair = new Map<string, LabelledPayment[]>()

  add(payment: LabelledPayment): void {
    const from = parseAddress(payment.from)
    for (const key of [keyOf(from, parseAddress(payment.to)), keyOf(from)]) {
      const payments = this.#byPair.get(key) ?? []
      payments.push(payment)
      this.#byPair.set(key, payments)
    }
  }

  /** Returns the largest labelled amount of a payer in an asset; to any recipient if `to` is left out. */
  largest({ from, to, token }: Pick<Movement, 'from' | 'token'> & { readonly to?: Address }, assets: Assets): number {
    const unit = assets.named({ token, amount: 1 })
    let largest = 0
    for (const labelled of this.#byPair.get(keyOf(from, to)) ?? []) {
      if (!isSameAddress(token, labelled.token === null ? undefined : parseAddress(labelled.token))) continue
      // An amount without a name is in the smallest units. One with another name is of another chain's asset.
      if (labelled.name === null) largest = Math.max(largest, Number(labelled.amount))
      else if (labelled.name === unit.name) largest = Math.max(largest, Number(labelled.amount) / unit.units)
    }
    return largest
  }
}

/** Returns the payments of a labelled transaction. Up to 0.4.0, only its roles were stored, which may show a single one. */
export function labelledPayments(transaction: Label['transaction']): readonly LabelledPayment[] {
  const { detector, payments, addresses = [], amounts = [] } = transaction
  if (payments !== undefined) return payments
  const withRole = (wanted: string | undefined) =>
    addresses.flatMap(({ role, address }) => (role === wanted ? address : []))
  const [from] = withRole(payerRoleOf(detector))
  const [to, second] = ['recipient', 'look-alike', 'thief'].map(withRole).find(({ length }) => length > 0) ?? []
  const [amount] = amounts
  if (from === undefined || to === undefined || amount === undefined) return []
  const isClear = second === undefined && amounts.length === 1 && !`${from}${to}${amount.token}`.includes('…')
  return isClear ? [{ from, to, ...amount }] : []
}

function keyOf(from: Address, to?: Address): string {
  return `${from.head} ${from.tail} ${to?.head} ${to?.tail}`
}
