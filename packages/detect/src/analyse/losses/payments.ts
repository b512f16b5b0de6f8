import { type Address, addressZero, isSameAddress } from '../history/address.ts'
import type { ChainEvent } from '../history/chain-event.ts'
import { largestOf, netOf, partyIn } from '../history/ledger.ts'
import type { Movement } from '../history/movement.ts'
import { recipientsOf } from '../history/recipients.ts'

/** Amounts are doubles: a smaller share of a loss is an error of rounding. */
const roundingShare = 1e-9

/** The role of the address that loses money, for the rules that do not call it `victim`. An attempt has none. */
const payerRoles: ReadonlyMap<string | undefined, string | undefined> = new Map([
  ['known-attacker', 'sender'],
  ['collector', 'latest payer'],
  ['address-poisoning', undefined],
])

/** Returns the role of the address that loses money in the alerts of a rule. An alert without that role is about no loss. */
export function payerRoleOf(detector: string | undefined): string | undefined {
  return payerRoles.has(detector) ? payerRoles.get(detector) : 'victim'
}

/** Returns the net losses of an address in a transaction, by asset and final recipient. */
export function paymentsOf(from: Address, event: ChainEvent): Movement[] {
  const lost = partyIn(event.ledger, from)?.changes.filter(({ amount }) => amount < 0) ?? []
  return lost.flatMap(({ token, amount: net }) => {
    const payments = recipientsOf({ from, token }, event).map(
      ({ address: to, amount }): Movement => ({ from, to, token, amount: Math.min(amount, -net) }),
    )
    const rest = payments.reduce((left, { amount }) => left - amount, -net)
    if (rest <= roundingShare * -net) return payments
    // A recipient that unwraps or burns the tokens has no net gain.
    const others = event.movements.filter(
      (one) =>
        isSameAddress(one.from, from) &&
        isSameAddress(one.token, token) &&
        netOf(partyIn(event.ledger, one.to), token) <= 0,
    )
    return [
      ...payments,
      { from, to: largestOf(others, ({ amount }) => amount)?.to ?? addressZero, token, amount: rest },
    ]
  })
}
