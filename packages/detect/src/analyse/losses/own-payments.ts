import { type Address, addressKey, addressZero, isSameAddress } from '../history/address.ts'
import { type Amount, type Assets, sumOf } from '../history/assets.ts'
import type { ChainEvent } from '../history/chain-event.ts'
import { isVoid } from '../history/ledger.ts'
import type { Movement, Payment } from '../history/movement.ts'
import type { OwnAddresses } from '../own-addresses.ts'
import { onwardIn } from './hidden-links.ts'
import { isBurnt, type NetTransfer, netTransfersOf, roundingShare } from './net-transfers.ts'
import { type OwnChange, ownMovementsIn, type PartyContext } from './own-movements.ts'
import { creditsOf, dustShare, type Proceeds, proceedsBy } from './proceeds.ts'

export interface OwnPayment extends Payment {
  /** The dollars of a smallest unit or a coin: its price, or else what the party has paid for it, where that is known. */
  readonly unitUsd: number | undefined
  /** Whether a token without a price was burnt for assets that have one. */
  readonly isRedemption?: boolean
}

export interface OwnPayments {
  /** By payer, asset and final recipient. Address zero stands for a burn, and for coins whose recipient no trace shows. */
  readonly payments: readonly OwnPayment[]
  /** All that others gave the own addresses in the same transaction. */
  readonly received: readonly Amount[]
  /** The losses that anyone could have logged. */
  readonly unconfirmed: readonly OwnChange[]
}

const nothing: OwnPayments = { payments: [], received: [], unconfirmed: [] }

/**
 * Returns what the own addresses, taken as one party, pay in a transaction: what each recipient keeps of the money that left
 * them, less the priced value that it gave them.
 */
export function ownPaymentsIn(event: ChainEvent, context: PartyContext): OwnPayments {
  const { own, assets, arrivals } = context
  const moved = ownMovementsIn(event, context)
  if (moved === undefined) return nothing
  const transfers = netTransfersOf(moved.movements, own)
  const onward = onwardIn(transfers, event, moved.lenders)
  const paid = transfers
    .filter(({ from }) => from.isOwn)
    .map((transfer) => {
      const { token, amount } = transfer
      // A position is burnt once it is empty.
      const cost = token && !isBurnt(transfer) ? arrivals?.costOfUnitsSent(token, event) : undefined
      const unitUsd = assets.usdOf({ token, amount: 1 }) ?? cost ?? priceOfReissue(transfer, moved.movements, assets)
      return { transfer, unitUsd, usd: (unitUsd ?? 0) * amount }
    })
  const valued = paid.filter(({ usd }) => usd > 0)
  const credits = creditsOf(valued, onward, assets)
  const proceedsOf = proceedsBy(onward, assets)
  const payersOf = payersBy(moved.movements, own)
  const payments = paid.flatMap(({ transfer, unitUsd }) => {
    const parts = partsOf({ transfer, unitUsd, creditUsd: credits.get(transfer) ?? 0 }, proceedsOf(transfer), assets)
    return payersOf(transfer).flatMap(({ from, share }) =>
      parts.map((part) => ({ ...part, from, amount: share * part.amount })),
    )
  })
  return {
    payments: merged(payments.filter(({ from, to, via = to }) => !own.isInternal({ from, to: via }))),
    received: transfers.filter(({ to }) => to.isOwn),
    unconfirmed: moved.unconfirmed,
  }
}

/**
 * Returns the price of shares that the party redeems while a deposit buys the same shares for another address. The money of
 * the two cancels out, so only the shares show that payment.
 */
function priceOfReissue(transfer: NetTransfer, movements: readonly Movement[], assets: Assets): number | undefined {
  if (!isVoid(transfer.firstRecipient)) return undefined
  const index = movements.findIndex(
    ({ from, to, token }) =>
      isVoid(from) && isSameAddress(to, transfer.to.address) && isSameAddress(token, transfer.token),
  )
  const [deposit, mint] = [movements[index - 1], movements[index]]
  const usd = deposit && assets.usdOf(deposit)
  return usd && mint && usd / mint.amount
}

interface Paid {
  readonly transfer: NetTransfer
  readonly unitUsd: number | undefined
  /** The priced value that its recipient gave. */
  readonly creditUsd: number
}

/** Divides what is left of a transfer into an exchange, for the party's share of the proceeds, and a plain payment. */
function partsOf(paid: Paid, proceeds: Proceeds, assets: Assets): Omit<OwnPayment, 'from'>[] {
  const { transfer, unitUsd, creditUsd } = paid
  const { token, amount } = transfer
  const { ownShare, returns, diverted } = proceeds
  const to = recipientOf(transfer, assets)
  const unpaid = amount - (unitUsd === undefined ? 0 : creditUsd / unitUsd)
  const givenAway = Math.min(unpaid, amount * (1 - ownShare))
  const isDust = (usd: number | undefined, ofAmount: number) =>
    usd !== undefined && usd < dustShare * ofAmount * (unitUsd ?? 0)

  const kept = diverted && !isDust(assets.usdOf(diverted), givenAway) ? diverted : transfer
  // A router that unwraps coins passes them on. With a trace, those coins would be the transfer that is kept.
  const isUnwrapped = isBurnt(kept) && isSameAddress(kept.token, assets.parsedWrapper)
  const gainer = isUnwrapped ? addressZero : recipientOf(kept, assets)
  const gift = { to: gainer, token, amount: givenAway, unitUsd, via: isSameAddress(gainer, to) ? undefined : to }
  const rest = { to, token, amount: unpaid - givenAway, unitUsd }
  const isReturnPriced = returns.every((one) => assets.usdOf(one) !== undefined)
  const isSwap = unitUsd !== undefined && isReturnPriced
  const exchange = {
    ...rest,
    kind: isSwap ? ('swap' as const) : ('exchange' as const),
    returns,
    isRedemption: unitUsd === undefined && isBurnt(transfer) && returns.some((one) => assets.usdOf(one)),
  }
  const parts = [gift, isSwap && isDust(creditUsd, amount * ownShare) ? rest : exchange]
  return parts.filter((part) => part.amount > roundingShare * amount)
}

/** Returns who keeps a transfer. If it was burnt or wrapped, that is the address to which it was sent. */
function recipientOf(transfer: NetTransfer, { parsedWrapper }: Assets): Address {
  const { to, firstRecipient } = transfer
  return isBurnt(transfer) || isSameAddress(to.address, parsedWrapper) ? firstRecipient : to.address
}

/** Returns a function that divides a transfer among the own addresses whose money it was, since one may pass on that of another. */
function payersBy(movements: readonly Movement[], own: OwnAddresses) {
  const sent = movements.filter(({ from }) => own.isListed(from))
  const internal = sent.filter(({ to }) => own.isListed(to))
  return ({ from: { address: last }, token }: NetTransfer): { readonly from: Address; readonly share: number }[] => {
    const arriving = (address: Address) =>
      internal.filter((one) => isSameAddress(one.to, address) && isSameAddress(one.token, token))
    const payers = new Map([[addressKey(last), last]])
    // The loop also visits the addresses that it adds.
    for (const payer of payers.values()) for (const { from } of arriving(payer)) payers.set(addressKey(from), from)
    if (payers.size === 1) return [{ from: last, share: 1 }]
    const supplies = [...payers.values()].flatMap((from) => {
      const leaving = sent.filter((one) => isSameAddress(one.from, from) && isSameAddress(one.token, token))
      const amount = sumOf(leaving) - sumOf(arriving(from))
      return amount > roundingShare * sumOf(leaving) ? [{ from, amount }] : []
    })
    if (supplies.length === 0) return [{ from: last, share: 1 }]
    return supplies.map(({ from, amount }) => ({ from, share: amount / sumOf(supplies) }))
  }
}

/** Adds up the payments that differ only in their amounts. */
function merged(payments: readonly OwnPayment[]): OwnPayment[] {
  const keyOf = ({ from, to, token, via, kind }: OwnPayment) => `${[from, to, token, via].map(addressKey)} ${kind}`
  return Array.from(Map.groupBy(payments, keyOf).values(), (same) => ({
    ...(same[0] as OwnPayment),
    amount: sumOf(same),
  }))
}
