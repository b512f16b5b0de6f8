import { type Address, addressKey, addressZero, isSameAddress, parseAddress } from '../history/address.ts'
import { type Amount, type Assets, sumOf } from '../history/assets.ts'
import { balanceKey, type ChainEvent } from '../history/chain-event.ts'
import type { History } from '../history/history.ts'
import { isVoid, netOf, partyIn } from '../history/ledger.ts'
import type { Movement, Payment } from '../history/movement.ts'
import { hasActed, safeReceiptsIn } from '../history/safe-receipts.ts'
import { isForgeable } from '../history/trust.ts'
import type { OwnAddresses } from '../own-addresses.ts'
import type { Arrivals } from './arrivals.ts'
import { roundingShare } from './net-transfers.ts'

/** Interest makes a debt token's burn differ from its repayment by up to this share. */
const interestShare = 0.2
const weiPerCoin = 1e18

export interface PartyContext {
  readonly own: OwnAddresses
  readonly assets: Assets
  readonly history?: History | undefined
  readonly arrivals?: Arrivals | undefined
}

/** A net change of the holding of an own address. */
export interface OwnChange extends Amount {
  readonly owner: Address
}

interface OwnMovements {
  /** All real movements of a transaction. Address zero stands for the other side of coins that only a balance shows. */
  readonly movements: readonly Movement[]
  /** The recipients of repayments. */
  readonly lenders: readonly Address[]
  /** The losses that anyone could have logged. */
  readonly unconfirmed: readonly OwnChange[]
}

/** Returns what has really moved in a transaction; `undefined` if nothing leaves an own address. */
export function ownMovementsIn(event: ChainEvent, context: PartyContext): OwnMovements | undefined {
  const { own } = context
  if (own.listed.length === 0) return undefined
  const logged = [...event.movements, ...event.wraps, ...unloggedWrapsIn(event, context)].filter(
    ({ amount }) => amount > 0,
  )
  const all = [...logged, ...unloggedCoinsIn(event, context)]
  const sent = all.filter(({ from }) => own.isListed(from))
  if (sent.length === 0) return undefined
  const holdings = [...Map.groupBy(sent, ({ from, token }) => `${addressKey(from)} ${addressKey(token)}`).values()]
  const doubted = holdings.flatMap((movements) => {
    const { from: owner, token } = movements[0] as Movement
    const change = { owner, token, amount: netOf(partyIn(event.ledger, owner), token) }
    // The maker of a token also decides which balances it reports, so these confirm nothing.
    return token === undefined || isKnownToOwner(owner, token, event, context) ? [] : [{ change, movements }]
  })
  const repayments = repaymentsIn(logged, context)
  const unreal = new Set([...doubted.flatMap(({ movements }) => movements), ...repayments.map(({ debt }) => debt)])
  return {
    movements: all.filter((one) => !unreal.has(one)),
    lenders: repayments.map(({ lender }) => lender),
    unconfirmed: doubted.map(({ change }) => change).filter(({ amount }) => amount < 0),
  }
}

/** Returns the wrapped coins that own addresses get for what they send to the wrapper. An export of transfers has no row for them. */
function unloggedWrapsIn({ movements, wraps, subject }: ChainEvent, { own, assets }: PartyContext): Movement[] {
  const { logs, hasOnlyTransferLogs } = subject.transaction
  if (wraps.length > 0 || (logs !== undefined && !hasOnlyTransferLogs)) return []
  return movements
    .filter(
      ({ from, to, token }) => token === undefined && isSameAddress(to, assets.parsedWrapper) && own.isListed(from),
    )
    .map(({ from, to, amount }) => ({ from: addressZero, to: from, token: to, amount: amount * weiPerCoin }))
}

/** Returns the coins of own addresses that only a trace would show: those from unwrapping, and those that their balances reveal. */
function unloggedCoinsIn(event: ChainEvent, { own, assets }: PartyContext): Movement[] {
  const { transaction, readings } = event.subject
  const unwrapped = (transaction.internalTransfers ? [] : event.wraps)
    .filter(({ from }) => own.isListed(from))
    .map(({ from: to, amount }) => ({ from: assets.parsedWrapper, to, token: undefined, amount }))
  const unseen = (readings?.unseenOwnCoins ?? []).flatMap(({ owner, amount }): Movement | Movement[] => {
    const address = parseAddress(owner)
    if (amount < 0) return { from: address, to: addressZero, token: undefined, amount: -amount }
    // A Safe logs who paid it, but only its balance shows how much of that it has kept.
    const receipts = safeReceiptsIn(event, address).filter(
      (one) => one.amount > 0 && !own.isListed(one.from) && !isSameAddress(one.from, assets.parsedWrapper),
    )
    const keptShare = Math.min(1, amount / sumOf(receipts))
    if (receipts.length > 0) return receipts.map((one) => ({ ...one, amount: keptShare * one.amount }))
    // A contract that was called with coins returns the change.
    const call = event.movements.find((one) => !one.token && own.isListed(one.from) && !own.isListed(one.to))
    return { from: call?.to ?? addressZero, to: address, token: undefined, amount }
  })
  return [...unwrapped, ...unseen]
}

/** Finds the payments just before which a lender burns as many of its debt tokens. Such a burn is no loss. */
function repaymentsIn(movements: readonly Movement[], { own, assets, arrivals }: PartyContext) {
  return movements.flatMap((debt, index) => {
    const { from, to, token, amount } = debt
    const paid = movements[index + 1]
    if (paid === undefined || token === undefined || !isVoid(to) || !own.isListed(from)) return []
    const isMatch = own.isListed(paid.from) && Math.abs(paid.amount - amount) <= interestShare * paid.amount
    const isDebt = assets.usdOf(debt) === undefined && arrivals?.isAskedFor(from, token)
    return isMatch && isDebt && !isVoid(paid.to) ? [{ debt, lender: paid.to }] : []
  })
}

/** Returns whether an own address takes part directly, so that no stranger has merely used an approval. */
export function isOwnAct(
  { from, token }: Pick<Movement, 'from' | 'token'>,
  event: ChainEvent,
  { own }: PartyContext,
): boolean {
  const { sender, target } = event
  if (token === undefined || own.isListed(sender) || (target !== undefined && own.isListed(target))) return true
  return hasActed(from, event)
}

/** Returns whether a token is certainly no spam: it has a name, the party takes part in the transaction, or it once asked for it. */
export function isKnownToOwner(owner: Address, token: Address, event: ChainEvent, context: PartyContext): boolean {
  const { own, assets, history, arrivals } = context
  const isSentByOwn = !event.subject.transaction.isSenderAssumed && own.isListed(event.sender)
  if (isSentByOwn || arrivals?.isAskedFor(owner, token)) return true
  return !isForgeable({ token }, owner, { event, history, assets })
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

/** Returns what an own address held before a transaction, if a node has reported it. A token must really have left. */
export function ownBalanceOf({ subject }: ChainEvent, owner: Address, token: Address | undefined): number | undefined {
  return subject.readings?.ownBalances.get(balanceKey(owner, token))
}

/** Returns whether the proceeds of a payment were unwrapped, so that only a trace would show who got them. */
export function isUnwrappedForUnknown({ to, via }: Payment): boolean {
  return via !== undefined && isSameAddress(to, addressZero)
}

/** Returns whether coins go to a contract that may pass them on to anyone, which only a trace would show. */
export function hidesRecipients({ to, token }: Movement, { selector, target, subject }: ChainEvent): boolean {
  const isCalled = selector !== '0x' && isSameAddress(to, target)
  return token === undefined && isCalled && subject.transaction.internalTransfers === undefined
}
