import { type Address, addressKey, addressZero, isSameAddress } from '../history/address.ts'
import { sumOf } from '../history/assets.ts'
import type { ChainEvent } from '../history/chain-event.ts'
import type { Movement } from '../history/movement.ts'
import {
  hidesRecipients,
  isOwnAct,
  isUnwrappedForUnknown,
  ownBalanceOf,
  type PartyContext,
} from '../losses/own-movements.ts'
import type { OwnPayment, OwnPayments } from '../losses/own-payments.ts'
import {
  type AppliedLimit,
  belongsTo,
  hasRecord,
  isSharedFloor,
  type LimitContext,
  limitsOf,
  outflowKeyOf,
  recordFactor,
} from './daily-limits.ts'
import { dollars, type OutflowKey, type Outflows, pooledKey } from './outflows.ts'

/** Sales of a token without a price do not page while their day's total is below this share of the real balance. */
const tradeShare = 0.05
/** An exchange earns an allowance for this many of the assets that it returns. */
const maxReturnedAssets = 4
/** These lie beyond all addresses, so that the key of a pair is never that of a single recipient. */
const pairOffsets = { returned: 2 ** 49, via: 2 ** 50, overpaid: 2 ** 51 }

export interface SpendingContext extends LimitContext, PartyContext {
  /** A preview has no node to ask for a balance, and no earlier page hides a payment above a limit from it. */
  readonly isPreview?: boolean
}

/** What one own address pays of one asset in a transaction, in payments of one kind. */
export interface Spending extends Omit<Movement, 'to'> {
  readonly key: OutflowKey
  readonly unitUsd: number | undefined
  /** The real balance before it, with what arrives in the same transaction. */
  readonly balance: number | undefined
  readonly payments: readonly OwnPayment[]
  readonly traded: number
  readonly earlierTraded: number
  /** Why it counts only towards a set limit: it is a redemption or a small sale, or it moves single units without a cost. */
  readonly exemption: 'trade' | 'single units' | undefined
  readonly limits: readonly AppliedLimit[]
  /** Whether this is a preview for a payer with neither a record nor a set limit, whose day's total means nothing yet. */
  readonly isJudgedAlone: boolean
}

/** A payment, compared with what its recipient may get in a day. */
export interface Receipt extends OwnPayment {
  readonly recipient: ReturnType<Outflows['addToRecipient']>
  /** Whether only a trace would show the real recipients. */
  readonly isUnknown: boolean
  /** Whether an exchange has returned less than its earlier rate supports. */
  readonly isOverpaid: boolean
  /** What the recipient has got today beyond its allowance. */
  readonly excess: number
  /** The part of that excess which this payment has added. */
  readonly toNew: number
}

interface ReceiptContext extends SpendingContext {
  /** For each exchange of a transaction, the share that its return does not support. */
  readonly overpaidShares: ReadonlyMap<OwnPayment, number>
}

/** Reads the facts about the payments of a transaction, and stores nothing. */
export function spendingsOf(
  { payments, received }: OwnPayments,
  event: ChainEvent,
  context: SpendingContext,
): Spending[] {
  const { outflows, assets, isPreview = false } = context
  const groups = Map.groupBy(
    payments,
    ({ from, token, kind, unitUsd, isRedemption }) =>
      `${addressKey(from)} ${addressKey(token)} ${kind} ${unitUsd} ${isRedemption}`,
  )
  return Array.from(groups.values(), (group): Spending => {
    const { from, token, kind, unitUsd, isRedemption } = group[0] as OwnPayment
    const paying = { from, asset: token ?? addressZero, atSeconds: event.atSeconds, kind }
    const key = outflowKeyOf(paying, context)
    const amount = sumOf(group)
    const before =
      ownBalanceOf(event, from, token) ?? (isPreview ? outflows.balanceOf({ ...key, payer: from }) : undefined)
    const earlierTraded = outflows.lastDay({ ...key, kind: undefined }).traded
    const traded = kind !== undefined && isOwnAct({ from, token }, event, context) ? amount : 0
    // A loss whose value is known is judged by that value, and anyone can return a token of their own.
    const isSale = unitUsd === undefined && group.every(({ returns }) => returns?.some((one) => assets.usdOf(one)))
    const isSmallSale = isSale && earlierTraded + traded < tradeShare * ((before ?? 0) + earlierTraded)
    const areSingleUnits = token !== undefined && unitUsd === undefined && group.every((one) => one.amount === 1)
    const exemption =
      traded > 0 && (isSmallSale || isRedemption) ? 'trade' : areSingleUnits ? 'single units' : undefined
    // What arrives in the same transaction counts as if it had arrived just before.
    const arrived = sumOf(received.filter((one) => isSameAddress(one.token, token)))
    const balance = before === undefined ? undefined : before + arrived
    const limits = limitsOf(paying, { balance, unitUsd }, context)
    const { asset } = pooledKey(key, unitUsd)
    const isJudgedAlone =
      isPreview && limits.every(({ origin }) => origin !== 'set') && !hasRecord({ ...paying, asset }, context)
    return {
      from,
      token,
      amount,
      key,
      unitUsd,
      balance,
      payments: group,
      traded,
      earlierTraded,
      exemption,
      limits,
      isJudgedAlone,
    }
  })
}

/** Adds a spending to the totals of its recipients and of its payer. Returns its payments, those to new recipients first. */
export function addSpending(spending: Spending, event: ChainEvent, context: ReceiptContext): Receipt[] {
  const { outflows, lessons } = context
  const { key, unitUsd, amount: paid, payments, traded, limits } = spending
  const pooled = pooledKey(key, unitUsd)
  const perUnit = unitUsd ?? 1
  outflows.waiting.notePayment(key.atSeconds)
  const receipts = payments.map((payment) => addToRecipient(payment, spending, event, context))
  const toNew = receipts.reduce((sum, receipt) => sum + receipt.toNew, 0)
  outflows.addPayments(key, { paid, toNew, traded })
  // An asset with a limit of its own must not use up, or raise, the learned limit of the others.
  const isSetApart = pooled !== key && limits.some((limit) => limit.origin === 'set' && limit.key.asset !== dollars)
  const toAll = isSetApart ? 0 : perUnit * toNew
  if (pooled !== key) outflows.addPayments(pooled, { paid: perUnit * paid, toNew: toAll, traded: 0 })
  for (const limit of limits) {
    if (limit.origin === 'set') outflows.unpaged.add(limit.key, limit.perUnit * paid)
    if (isSharedFloor(limit)) outflows.addPayments(limit.key, { paid: perUnit * paid, toNew: toAll, traded: 0 })
  }
  // Any thief can return a token of its own, so an exchange of unknown value must raise no limit but that of its counterparty.
  // Unwrapped proceeds may have come back unseen, so they too may be an exchange.
  const setsRecord =
    key.kind !== 'exchange' && !payments.some((one) => lessons.tracks(one.to) || isUnwrappedForUnknown(one))
  const hasAttack = (day: number) => lessons.labelledDays.hasAttack(belongsTo(key, context), day)
  if (toAll > 0 && setsRecord) outflows.addToDay(pooled, { toAll, toOne: perUnit * highestExcess(receipts) }, hasAttack)
  return receipts.sort((one, other) => other.toNew - one.toNew || other.amount - one.amount)
}

function addToRecipient(payment: OwnPayment, spending: Spending, event: ChainEvent, context: ReceiptContext): Receipt {
  const { outflows, lessons, assets } = context
  const { key, unitUsd, exemption } = spending
  const { to, token, amount, via, returns } = payment
  const pooled = pooledKey(key, unitUsd)
  const perUnit = unitUsd ?? 1
  const overpaid = amount * (context.overpaidShares.get(payment) ?? 0)
  const size = exemption ? 0 : perUnit * (amount - overpaid)
  const isDistrusted = [to, via].some(
    (one) => one && (lessons.tracks(one) || lessons.labelledDays.hasGainedInAttack(one)),
  )
  const isUnseenCoins = token === undefined && isSameAddress(to, addressZero)
  const isUnknown = isUnseenCoins || hidesRecipients(payment, event) || isUnwrappedForUnknown(payment)
  const earnedBy = ({ highest }: Receipt['recipient']) => (isDistrusted ? 0 : recordFactor * highest)
  const labelled = isUnknown ? 0 : perUnit * lessons.allowanceOf(payment, assets)

  // Anyone can log that proceeds went to a known recipient, so these have an allowance for each route.
  const plain = outflows.addToRecipient(pooled, via ? pairOf(to, via, pairOffsets.via) : to, returns ? 0 : size)
  const plainAllowance = isUnknown ? 0 : earnedBy(plain)
  const ofExchanges = (returns ?? []).slice(0, maxReturnedAssets).map(({ token: returned = addressZero }) => {
    const recipient = outflows.addToRecipient(pooled, pairOf(to, returned, pairOffsets.returned), size)
    // What a recipient may get for nothing, it may also get in an exchange.
    return { recipient, allowance: Math.max(earnedBy(recipient), plainAllowance - plain.total) }
  })
  const [best = { recipient: plain, allowance: plainAllowance }] = ofExchanges.sort(
    (one, other) => other.allowance - other.recipient.total - (one.allowance - one.recipient.total),
  )
  const excess = exemption ? 0 : Math.max(0, best.recipient.total - Math.max(best.allowance, labelled)) / perUnit
  const toNew = Math.min(amount - overpaid, excess)
  const receipt = { ...payment, recipient: best.recipient, isUnknown, isOverpaid: false, excess, toNew }
  if (overpaid === 0) return receipt

  // Anyone can take a gift out of a pool, so no earlier exchange, label of one or exemption covers the overpaid part.
  const gifts = outflows.addToRecipient(pooled, pairOf(to, addressZero, pairOffsets.overpaid), perUnit * overpaid)
  const ofGifts = Math.max(0, gifts.total - Math.max(0, plainAllowance - plain.total)) / perUnit
  return {
    ...receipt,
    recipient: ofGifts > excess ? gifts : best.recipient,
    isOverpaid: true,
    excess: excess + ofGifts,
    toNew: toNew + Math.min(overpaid, ofGifts),
  }
}

function pairOf(one: Address, other: Address, offset: number): Address {
  return { head: one.head + other.head, tail: one.tail + other.tail + offset }
}

export function highestExcess(receipts: readonly Receipt[]): number {
  return Math.max(...receipts.map(({ excess }) => excess))
}
