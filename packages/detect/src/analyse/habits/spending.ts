import { addressZero, isSameAddress } from '../history/address.ts'
import type { ChainEvent } from '../history/chain-event.ts'
import type { Movement } from '../history/movement.ts'
import { hidesRecipients, ownBalanceOf, type PartyContext, sumOf } from '../losses/own-payments.ts'
import { type AppliedLimit, type LimitContext, limitsOf, recordFactor } from './daily-limits.ts'
import { dollars, type OutflowKey, type Outflows } from './outflows.ts'
import { isExchange, type Trade } from './trades.ts'

/** Trades do not page while their day's total is below this share of the real balance. */
const tradeShare = 0.05

export interface SpendingContext extends LimitContext, PartyContext {
  /** A preview has no node to ask for a balance, and no earlier page hides a payment above a limit from it. */
  readonly isPreview?: boolean
}

/** What one own address pays of one asset in a transaction. */
export interface Spending extends Omit<Movement, 'to'> {
  readonly key: OutflowKey
  readonly unitUsd: number | undefined
  readonly payments: readonly Movement[]
  readonly trade: Trade
  readonly traded: number
  readonly earlierTraded: number
  /** Why it counts only towards a set limit: it is a sale or a small trade, or it moves non-fungible tokens. */
  readonly exemption: 'trade' | 'single units' | undefined
  readonly limits: readonly AppliedLimit[]
}

/** A payment, compared with what its recipient may get in a day. */
export interface Receipt extends Movement {
  readonly recipient: ReturnType<Outflows['addToRecipient']>
  /** Whether only a trace would show the real recipients. */
  readonly isUnknown: boolean
  /** What the recipient has got today beyond its allowance. */
  readonly excess: number
  /** The part of that excess which this payment has added. */
  readonly toNew: number
}

/** Reads the facts about the payments of one payer in one asset, and stores nothing. */
export function spendingOf(payments: Movement[], trade: Trade, event: ChainEvent, context: SpendingContext): Spending {
  const { outflows, assets, isPreview } = context
  const { from, token } = payments[0] as Movement
  const key = { payer: from, asset: token ?? addressZero, atSeconds: event.atSeconds }
  const amount = sumOf(payments)
  const unitUsd = assets.usdOf({ token, amount: 1 })
  const balance = ownBalanceOf(event, from, token) ?? (isPreview ? outflows.balanceOf(key) : undefined)
  const earlierTraded = outflows.lastDay(key).traded
  const traded = isExchange(payments, trade, event, context) ? amount : 0
  const isSmall = earlierTraded + traded < tradeShare * ((balance ?? 0) + earlierTraded)
  const areSingleUnits = token !== undefined && unitUsd === undefined && payments.every((one) => one.amount === 1)
  const exemption = traded > 0 && (isSmall || trade.isSale) ? 'trade' : areSingleUnits ? 'single units' : undefined
  const limits = limitsOf(key, balance, context)
  return { from, token, amount, key, unitUsd, payments, trade, traded, earlierTraded, exemption, limits }
}

/** Adds a spending to the totals of its recipients and of its payer. Returns its payments, those to new recipients first. */
export function addSpending(spending: Spending, event: ChainEvent, context: SpendingContext): Receipt[] {
  const { outflows, lessons, assets } = context
  const { key, unitUsd, amount: paid, payments, traded, exemption, limits } = spending
  const pooled = unitUsd === undefined ? key : { ...key, asset: dollars }
  const perUnit = unitUsd ?? 1
  const receipts = payments.map((payment): Receipt => {
    const { to, token, amount } = payment
    const recipient = outflows.addToRecipient(pooled, to, exemption ? 0 : perUnit * amount)
    const isDistrusted = lessons.tracks(to) || lessons.labelledDays.hasGainedInAttack(to)
    const learned = isDistrusted ? 0 : (recordFactor * recipient.highest) / perUnit
    const isUnknown = hidesRecipients(payment, event) || (token === undefined && isSameAddress(to, addressZero))
    const allowance = isUnknown ? 0 : Math.max(learned, lessons.allowanceOf(payment, assets))
    const excess = exemption ? 0 : Math.max(0, recipient.total / perUnit - allowance)
    return { ...payment, recipient, isUnknown, excess, toNew: Math.min(amount, excess) }
  })
  const toNew = receipts.reduce((sum, receipt) => sum + receipt.toNew, 0)
  outflows.addToHour(key, { paid, toNew, traded })
  // An asset with a limit of its own must not use up, or raise, the learned limit of the others.
  const isSetApart = pooled !== key && limits.some((limit) => limit.origin === 'set' && limit.key === key)
  const toAll = isSetApart ? 0 : perUnit * toNew
  if (pooled !== key) outflows.addToHour(pooled, { paid: perUnit * paid, toNew: toAll, traded: 0 })
  if (toAll > 0 && !payments.some(({ to }) => lessons.tracks(to)))
    outflows.addToDay(pooled, { toAll, toOne: perUnit * highestExcess(receipts) })
  return receipts.sort((one, other) => other.toNew - one.toNew || other.amount - one.amount)
}

export function highestExcess(receipts: readonly Receipt[]): number {
  return Math.max(...receipts.map(({ excess }) => excess))
}
