import { type Address, addressKey, isSameAddress } from './address.ts'
import type { ChainEvent } from './chain-event.ts'
import { isVoid, netOf } from './ledger.ts'
import type { Movement } from './movement.ts'

export interface Recipient {
  readonly address: Address
  /** The net gain, which may include what others paid. */
  readonly amount: number
}

/** Returns the addresses that gained from a payer's transfers of one asset, directly or through others, largest first. */
export function recipientsOf(
  { from, token }: Pick<Movement, 'from' | 'token'>,
  { movements, ledger }: ChainEvent,
): Recipient[] {
  const transfers = movements.filter((one) => isSameAddress(one.token, token) && one.amount > 0 && !isVoid(one.to))
  const byPayer = Map.groupBy(transfers, (one) => addressKey(one.from))
  const reached = new Set([addressKey(from)])
  // The loop also visits the addresses that it adds.
  for (const payer of reached) for (const { to } of byPayer.get(payer) ?? []) reached.add(addressKey(to))
  return ledger
    .map((party) => ({ address: party.address, amount: netOf(party, token) }))
    .filter(({ address, amount }) => amount > 0 && reached.has(addressKey(address)))
    .sort((one, other) => other.amount - one.amount)
}
