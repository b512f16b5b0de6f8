import type { Label } from '../../store/label.ts'
import { type Address, addressZero, isSameAddress, parseAddress } from '../history/address.ts'
import type { Amount, Assets } from '../history/assets.ts'
import type { Payment } from '../history/movement.ts'

/** A benign label covers this many times its amount a day. */
export const allowanceFactor = 3

export type LabelledPayment = NonNullable<Label['transaction']['payments']>[number]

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
  largest(payment: Omit<Payment, 'to' | 'amount'> & { readonly to?: Address }, assets: Assets): number {
    const { from, to, token } = payment
    // Every payment asks, and the key is slow to build.
    if (this.#byPair.size === 0) return 0
    const amounts = (this.#byPair.get(keyOf(from, to)) ?? [])
      .filter((labelled) => to === undefined || hasSameTerms(labelled, payment))
      .map((labelled) => labelledAmount(labelled, assets))
    return amounts.reduce(
      (largest, one) => (isSameAddress(one.token, token) ? Math.max(largest, one.amount) : largest),
      0,
    )
  }
}

/** Returns whether a payment takes the same route as a labelled one, and returns one of its assets if that was an exchange. */
function hasSameTerms(labelled: LabelledPayment, { via, returns = [] }: Pick<Payment, 'via' | 'returns'>): boolean {
  const isReturned = (address: string | null) =>
    returns.some(({ token }) => isSameAddress(token, optionalAddress(address)))
  return (
    isSameAddress(optionalAddress(labelled.via), via) &&
    (labelled.returns?.some(({ token }) => isReturned(token)) ?? true)
  )
}

function optionalAddress(text: string | null | undefined): Address | undefined {
  return typeof text === 'string' ? parseAddress(text) : undefined
}

/** Reads a stored amount. One without a name is in the smallest units; one with another name is of another chain, and 0. */
export function labelledAmount({ token: address, name, amount }: LabelledPayment, assets: Assets): Amount {
  const token = optionalAddress(address)
  if (name === null) return { token, amount: Number(amount) }
  return { token, amount: assets.isNamed(token, name) ? Number(amount) / assets.named({ token, amount: 1 }).units : 0 }
}

/** Returns whether a stored payment is of coins whose recipients only a trace would show. */
export function hasUnknownRecipients({ to, token, via }: LabelledPayment): boolean {
  return (token === null || via !== undefined) && isSameAddress(parseAddress(to), addressZero)
}

function keyOf(from: Address, to?: Address): string {
  return `${from.head} ${from.tail} ${to?.head} ${to?.tail}`
}
