import type { DailyLimit } from '@windlass/interfaces/daily-limit'
import { countedText, limitAmountText, limitText } from '@windlass/interfaces/limit-text'
import { lossLevels } from '../detectors/detector.ts'
import { ownerAmountText, recipientsText } from '../detectors/words.ts'
import { type Finding, modelKind } from '../finding.ts'
import { addressZero, isSameAddress, shortAddress } from '../history/address.ts'
import type { ChainEvent } from '../history/chain-event.ts'
import { isVoid, largestOf } from '../history/ledger.ts'
import type { Movement } from '../history/movement.ts'
import {
  hidesRecipients,
  ownBalanceOf,
  ownChangesIn,
  ownPaymentsIn,
  type PartyContext,
  sumOf,
} from '../losses/own-payments.ts'
import { dismissedSince, type Limit, type LimitContext, limitJson, limitsOf, recordFactor } from './daily-limits.ts'
import { daySeconds, dollars, hourSeconds } from './outflows.ts'
import { isExchange, type Trade, tradeOf } from './trades.ts'

/** Trades do not page while their day's total is below this share of the real balance. */
const tradeShare = 0.05
/** Below that of the other rules and the model, which explain the same loss better. */
const suspicion = 1.5
/** Sums of doubles miss a round limit by less than this share. */
const rounding = 1e-9

export interface OutflowContext extends LimitContext, PartyContext {
  /** A preview has no node to ask for a balance, and no earlier page hides a payment above a limit from it. */
  readonly isPreview?: boolean
  /** Receives each loss that nothing could judge. */
  readonly onUnjudged?: ((loss: Omit<Movement, 'to'>) => void) | undefined
}

export interface Outflow {
  /** The limit that a payment has crossed, or else the lowest one that applies to it. */
  readonly limit: DailyLimit
  /** Present if the payment pages. */
  readonly finding?: Finding
  /** Present if a trade that does not page is above the limit. */
  readonly notice?: Finding
  /** Must be called if any rule pages for the payment, so that the same total does not page again. */
  readonly markPaged: () => void
}

interface Crossing {
  readonly limit: Limit
  readonly total: number
  readonly trade: Trade
  /** Whether the payment counts towards the limit. If not, the total is that of trades. */
  readonly isCounted: boolean
  readonly earlierTraded: number
}

/** Adds what the own addresses pay in a transaction to their outflows, and compares those with their daily limits. */
export function unusualOutflow(event: ChainEvent, context: OutflowContext): Outflow | undefined {
  const { outflows, own, onUnjudged } = context
  const { payments, returns, unconfirmed } = ownPaymentsIn(event, context)
  const trade = tradeOf({ payments, returns }, event, context)
  const groups = Map.groupBy(payments, ({ from, token }) => `${from.head} ${from.tail} ${token?.tail}`)
  const judged = [...groups.values()].flatMap((group) => judge(group, trade, event, context) ?? [])
  for (const { owner: from, token, amount } of unconfirmed)
    if (event.subject.readings === undefined) onUnjudged?.({ from, token, amount })
  for (const { owner: payer, token, amount } of ownChangesIn(event, own)) {
    const key = { payer, asset: token ?? addressZero, atSeconds: event.atSeconds }
    const isKept = outflows.balanceOf(key) !== undefined || payments.some((one) => isSameAddress(one.token, token))
    const before = isKept ? (ownBalanceOf(event, payer, token) ?? outflows.balanceOf(key)) : undefined
    if (before !== undefined) outflows.setBalance(key, before + amount)
  }
  const worst = largestOf(judged, ({ finding, notice }) => (finding ? 3 + (finding.lossUsd ?? 0) : notice ? 2 : 1))
  const markAll = () => {
    for (const { markPaged } of judged) markPaged()
  }
  return worst && { ...worst, markPaged: markAll }
}

/** Judges the payments of one payer in one asset. */
function judge(payments: Movement[], trade: Trade, event: ChainEvent, context: OutflowContext): Outflow | undefined {
  const { outflows, lessons, assets, isPreview } = context
  const { from, token } = payments[0] as Movement
  const paid = sumOf(payments)
  const unitUsd = assets.usdOf({ token, amount: 1 })
  const key = { payer: from, asset: token ?? addressZero, atSeconds: event.atSeconds }
  const pooled = unitUsd === undefined ? key : { ...key, asset: dollars }
  const unitSize = unitUsd ?? 1
  const balance = ownBalanceOf(event, from, token) ?? (isPreview ? outflows.balanceOf(key) : undefined)
  const before = outflows.lastDay(key)
  const limits = limitsOf(key, balance && balance + before.toNew, context)
  const traded = isExchange(payments, trade, event, context) ? paid : 0
  const isSmall = before.traded + traded < tradeShare * ((balance ?? 0) + before.traded)
  const isExemptTrade = traded > 0 && (isSmall || trade.isSale)
  // Non-fungible tokens move one by one.
  const isExempt = isExemptTrade || (token !== undefined && unitUsd === undefined && payments.every(isSingleUnit))

  const parts = payments.map((payment) => {
    const recipient = outflows.addToRecipient(pooled, payment.to, isExempt ? 0 : unitSize * payment.amount)
    const isDistrusted = lessons.tracks(payment.to) || lessons.labelledDays.hasGainedInAttack(payment.to)
    const learned = isDistrusted ? 0 : recordFactor * recipient.highest
    const isUnknown = hidesRecipients(payment, event) || (token === undefined && isSameAddress(payment.to, addressZero))
    const allowance = isUnknown ? 0 : Math.max(learned / unitSize, lessons.allowanceOf(payment, assets))
    const beyond = isExempt ? 0 : Math.max(0, recipient.total / unitSize - allowance)
    return { payment, recipient, isUnknown, beyond, amount: Math.min(payment.amount, beyond) }
  })
  const toNew = sumOf(parts)
  outflows.addToHour(key, { paid, toNew, traded })
  // An asset with a limit of its own must not use up, or raise, the learned limit of the others.
  const hasOwnLimit = limits.some((limit) => limit.origin === 'set' && limit.key === key)
  const pooledToNew = hasOwnLimit && pooled !== key ? 0 : unitSize * toNew
  if (pooled !== key) outflows.addToHour(pooled, { paid: unitSize * paid, toNew: pooledToNew, traded: 0 })
  const toOne = unitSize * Math.max(...parts.map(({ beyond }) => beyond))
  if (pooledToNew > 0 && !payments.some(({ to }) => lessons.tracks(to)))
    outflows.addToDay(pooled, { toAll: pooledToNew, toOne })
  if (limits.length === 0 && !isExempt) context.onUnjudged?.({ from, token, amount: paid })

  const crossed = limits.flatMap((limit) => {
    const isSet = limit.origin === 'set'
    const scale = limit.key.asset === dollars ? unitSize : 1
    const measure = isSet ? 'paid' : 'toNew'
    const firstHourSeconds = (Math.floor(key.atSeconds / hourSeconds) + 1) * hourSeconds - daySeconds
    const dismissed = isSet ? 0 : dismissedSince(firstHourSeconds, limit.key, context)
    const isForOne = limit.origin === 'recipient'
    const total = isForOne ? toOne : outflows.lastDay(limit.key)[measure] - dismissed
    const reaches = (size: number) => size > limit.size * (isSet ? 1 + rounding : 1 - rounding)
    if (!reaches(total) || (!isSet && toNew === 0)) return []
    const alone = parts
      .filter((part) => part.amount > 0 || isSet)
      .filter(({ payment, beyond }) => reaches(scale * (isSet ? payment.amount : beyond)))
    const pagedTotal = outflows.atLastPage(limit.key)[measure] - dismissed
    const isNews =
      (!isForOne && total >= 2 * pagedTotal * (1 - rounding)) ||
      alone.some(({ recipient }) => isPreview || !recipient.isPaged) ||
      alone.some(({ payment, isUnknown }) => isUnknown && reaches(scale * payment.amount)) ||
      (isSet && (isPreview || limit.size === 0))
    return { limit, total, isNews, alone, isWorse: pagedTotal > 0, usd: unitUsd && (total / scale) * unitUsd }
  })
  const page = crossed.find(({ isNews }) => isNews)
  const markPaged = () => {
    for (const { limit } of crossed)
      if (limit.origin !== 'recipient') outflows.markPaged(limit.key, outflows.lastDay(limit.key))
    for (const { recipient } of crossed.flatMap(({ alone }) => alone)) recipient.markPaged()
  }
  const shown = page ?? (isExemptTrade ? crossedByTrade(limits, { paid, earlier: before.traded, unitSize }) : undefined)
  if (shown === undefined) return limits[0] && { limit: limitJson(crossed[0]?.limit ?? limits[0], assets), markPaged }

  const named = parts.toSorted((one, other) => other.amount - one.amount || other.payment.amount - one.payment.amount)
  const { to } = (named[0] as (typeof named)[number]).payment
  const lossUsd = page?.alone.length === 0 ? page.usd : unitUsd && unitUsd * paid
  const finding: Finding = {
    detector: 'unusual-outflow',
    attackKind: modelKind,
    actor: from,
    suspicion,
    harm: page === undefined ? 0 : (lossUsd ?? 0) >= lossLevels.fortune ? 2 : 1,
    lossUsd,
    isWorse: page?.isWorse ?? false,
    isOverLimit: true,
    roles: {
      victim: from,
      [page?.alone.length === 0 ? 'latest recipient' : 'thief']: isVoid(to) ? undefined : to,
      token,
    },
    movement: { token, amount: paid },
    losses: payments,
    explain: () =>
      explain(
        named.map(({ payment }) => payment),
        { ...shown, trade, isCounted: page !== undefined, earlierTraded: before.traded },
        event,
        context,
      ),
  }
  return { limit: limitJson(shown.limit, assets), ...(page ? { finding } : { notice: finding }), markPaged }
}

/** Returns the lowest learned limit that a trade reaches alone, or that the day's trades reach with it. */
function crossedByTrade(
  limits: readonly Limit[],
  { paid, earlier, unitSize }: Readonly<Record<'paid' | 'earlier' | 'unitSize', number>>,
): Pick<Crossing, 'limit' | 'total'> | undefined {
  return limits.flatMap((limit) => {
    const scale = limit.key.asset === dollars ? unitSize : 1
    const total = scale * (earlier + paid)
    const isNews = scale * paid >= limit.size || scale * earlier < limit.size
    return limit.origin !== 'set' && total >= limit.size && isNews ? { limit, total } : []
  })[0]
}

function isSingleUnit({ amount }: Movement): boolean {
  return amount === 1
}

function explain(
  payments: readonly Movement[],
  { limit, total, trade, isCounted, earlierTraded }: Crossing,
  event: ChainEvent,
  { assets }: OutflowContext,
): string {
  const { from, token } = payments[0] as Movement
  const nowhere = token === undefined ? 'recipients that only a trace shows' : 'nobody, by a burn'
  const names = payments.map(({ to }) => (isSameAddress(to, addressZero) ? nowhere : shortAddress(to)))
  const amount = ownerAmountText({ token, amount: sumOf(payments) }, assets)
  const got = recipientsText(trade.returns.map((one) => ownerAmountText(one, assets)))
  const isHidden = payments.some((payment) => hidesRecipients(payment, event))
  const hidden = isHidden ? ', whose onward payments are unknown without callTraces' : ''
  const to = `${recipientsText(names)}${hidden}`
  const what = got
    ? `lost ${amount} to ${to}${isHidden ? ',' : ''} in a trade that returned ${got}`
    : `sent ${amount} to ${to}`
  const counted = isHidden && limit.origin === 'recipient' ? 'through that contract' : `to ${countedText(limit)}`
  const sum = `${limitAmountText(limitJson({ ...limit, size: total }, assets))} ${isCounted ? counted : 'in trades'}`
  const earlier =
    isCounted && earlierTraded > 0
      ? ` Its earlier trades within that day took ${ownerAmountText({ token, amount: earlierTraded }, assets)}.`
      : ''
  return `${shortAddress(from)} ${what}. That makes ${sum} within a day, and its daily limit is ${limitText(limitJson(limit, assets))}.${earlier}`
}
