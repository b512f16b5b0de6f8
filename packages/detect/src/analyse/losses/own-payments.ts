import { type Address, addressZero, isSameAddress, parseAddress } from '../history/address.ts'
import type { Amount, Assets } from '../history/assets.ts'
import { balanceKey, type ChainEvent } from '../history/chain-event.ts'
import type { History } from '../history/history.ts'
import type { Holdings } from '../history/holdings.ts'
import { netOf, partyIn } from '../history/ledger.ts'
import type { Movement } from '../history/movement.ts'
import { isForgeable } from '../history/trust.ts'
import type { OwnAddresses } from '../own-addresses.ts'
import { paymentsOf } from './payments.ts'

/** Amounts are doubles: a smaller share of what moved is an error of rounding. */
const roundingShare = 1e-9

export interface PartyContext {
  readonly own: OwnAddresses
  readonly assets: Assets
  readonly history?: History | undefined
  readonly holdings?: Holdings | undefined
}

/** A net change of the holding of an own address. */
interface OwnChange extends Amount {
  readonly owner: Address
}

interface OwnPayments {
  /** By payer, asset and final recipient. Address zero stands for a burn, and for coins whose recipient no trace shows. */
  readonly payments: readonly Movement[]
  /** What the own addresses got back. */
  readonly returns: readonly Amount[]
  /** The losses that anyone could have logged, and that no real balance confirms. */
  readonly unconfirmed: readonly OwnChange[]
}

const nothing: OwnPayments = { payments: [], returns: [], unconfirmed: [] }

/**
 * Returns what the own addresses, taken as one party, pay to others in a transaction: their net loss of each asset, less
 * the value of what comes back with a price.
 */
export function ownPaymentsIn(event: ChainEvent, context: PartyContext): OwnPayments {
  const { own, assets } = context
  const changes = ownChangesIn(event, own)
  if (!changes.some(({ amount }) => amount < 0)) return nothing
  const unconfirmed = changes.filter((change) => change.amount < 0 && isUnconfirmed(change, event, context))
  const confirmed = changes.filter((change) => !unconfirmed.includes(change))
  const nets = [...Map.groupBy(confirmed, ({ token }) => `${token?.head} ${token?.tail}`).values()].flatMap((parts) => {
    const amount = sumOf(parts)
    const losers = parts.filter((part) => part.amount < 0)
    return Math.abs(amount) <= roundingShare * -sumOf(losers) ? [] : { token: parts[0]?.token, amount, losers }
  })
  const returns = nets.filter(({ amount }) => amount > 0).map(({ token, amount }) => ({ token, amount }))
  const losses = nets.filter(({ amount }) => amount < 0)
  const usdOf = (all: readonly Amount[]) => Math.abs(all.reduce((sum, one) => sum + (assets.usdOf(one) ?? 0), 0))
  const unpaidShare = 1 - usdOf(returns) / usdOf(losses)
  const payments = losses.flatMap((loss) => {
    const share = assets.usdOf(loss) === undefined ? 1 : unpaidShare
    if (share <= roundingShare) return []
    return divide(loss, event, own).map((payment) => ({ ...payment, amount: share * payment.amount }))
  })
  return { payments: payments.filter((payment) => !own.isInternal(payment)), returns, unconfirmed }
}

/** Returns the net changes of all own addresses, with the coins that only their balances show. */
export function ownChangesIn(event: ChainEvent, own: OwnAddresses): OwnChange[] {
  const changes: OwnChange[] = []
  if (own.listed.length === 0) return changes
  const unseen = (event.subject.readings?.unseenOwnCoins ?? []).map((one) => ({
    ...one,
    owner: parseAddress(one.owner),
  }))
  const owners = event.ledger.map(({ address }) => address).filter((address) => own.isListed(address))
  for (const { owner } of unseen) if (!owners.some((one) => isSameAddress(one, owner))) owners.push(owner)
  for (const owner of owners) {
    const seen = seenCoinsOf(owner, event)
    const coins = seen + sumOf(unseen.filter((one) => isSameAddress(one.owner, owner)))
    if (Math.abs(coins) > roundingShare * Math.abs(seen)) changes.push({ owner, token: undefined, amount: coins })
    for (const { token, amount } of partyIn(event.ledger, owner)?.changes ?? [])
      if (token !== undefined) changes.push({ owner, token, amount })
  }
  return changes
}

/** Returns the net gain of coins that a transaction shows. Only a trace would show those that unwrapping returns. */
export function seenCoinsOf(owner: Address, { ledger, wraps, subject }: ChainEvent): number {
  const unwrapped = subject.transaction.internalTransfers ? [] : wraps.filter(({ from }) => isSameAddress(from, owner))
  return netOf(partyIn(ledger, owner), undefined) + sumOf(unwrapped)
}

/** Returns what an own address held before a transaction, if a node has reported it. A token's balance must have fallen. */
export function ownBalanceOf({ subject }: ChainEvent, owner: Address, token: Address | undefined): number | undefined {
  return subject.readings?.ownBalances.get(balanceKey(owner, token))
}

/** Returns whether coins go to a contract that may pass them on to anyone, which only a trace would show. */
export function hidesRecipients({ to, token }: Movement, { selector, target, subject }: ChainEvent): boolean {
  const isCalled = selector !== '0x' && isSameAddress(to, target)
  return token === undefined && isCalled && subject.transaction.internalTransfers === undefined
}

function isUnconfirmed({ owner, token }: OwnChange, event: ChainEvent, context: PartyContext): boolean {
  const { own, assets, history, holdings } = context
  const isSentByOwn = !event.subject.transaction.isSenderAssumed && own.isListed(event.sender)
  if (token === undefined || isSentByOwn || !isForgeable({ token }, owner, { event, history, assets })) return false
  // The sender of a spam token can also take it back. A balance that such transfers explain confirms nothing.
  const arrived = holdings?.holdingOf(owner, token).balance ?? Infinity
  return (ownBalanceOf(event, owner, token) ?? 0) <= (1 + roundingShare) * arrived
}

/** Divides the party's net loss of an asset among the own addresses that lost, and the others who gained. */
function divide(loss: Amount & { losers: readonly OwnChange[] }, event: ChainEvent, own: OwnAddresses): Movement[] {
  const { token, losers } = loss
  const seen = losers
    .flatMap(({ owner }) => paymentsOf(owner, event))
    .filter((one) => isSameAddress(one.token, token) && !own.isListed(one.to))
  const rest = -loss.amount - sumOf(seen)
  if (Math.abs(rest) <= roundingShare * -loss.amount) return seen
  if (rest < 0) return seen.map((one) => ({ ...one, amount: (one.amount * -loss.amount) / sumOf(seen) }))
  const unseen = losers.map(({ owner, amount }) => ({
    from: owner,
    to: addressZero,
    token,
    amount: (rest * amount) / sumOf(losers),
  }))
  return [...seen, ...unseen]
}

export function sumOf(amounts: readonly { readonly amount: number }[]): number {
  return amounts.reduce((sum, { amount }) => sum + amount, 0)
}
