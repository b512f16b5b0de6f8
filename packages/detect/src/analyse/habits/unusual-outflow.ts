import type { DailyLimit } from '@windlass/interfaces/daily-limit'
import { countedText, limitAmountText, limitText } from '@windlass/interfaces/limit-text'
import { lossLevels } from '../detectors/detector.ts'
import { ruleNumbers } from '../detectors/rule-numbers.ts'
import { ownerAmountText, recipientsText } from '../detectors/words.ts'
import type { Finding } from '../finding.ts'
import { addressZero, isSameAddress, shortAddress } from '../history/address.ts'
import type { ChainEvent } from '../history/chain-event.ts'
import { isVoid, largestOf } from '../history/ledger.ts'
import type { Movement } from '../history/movement.ts'
import { hidesRecipients, isUnwrappedForUnknown, ownBalanceOf, ownChangesIn } from '../losses/own-movements.ts'
import type { OwnPayments } from '../losses/own-payments.ts'
import { dustShare } from '../losses/proceeds.ts'
import {
  type AppliedLimit,
  dismissedSince,
  isForOneRecipient,
  isSharedFloor,
  limitJson,
  withEmptying,
} from './daily-limits.ts'
import { daySeconds, hourSeconds } from './outflows.ts'
import {
  addSpending,
  highestExcess,
  type Receipt,
  type Spending,
  type SpendingContext,
  spendingsOf,
} from './spending.ts'

/** Below that of the other rules and the model, which explain the same loss better. */
const suspicion = 1.5
/** Sums of doubles miss a round limit by less than this share. */
const rounding = 1e-9
/** An alert explains this many of the limits that one transaction crosses. */
const maxExplained = 3

export interface OutflowContext extends SpendingContext {
  /** Receives each loss that nothing could judge. */
  readonly onUnjudged?: ((loss: Omit<Movement, 'to'>) => void) | undefined
}

export interface Outflow {
  /** The limit that a payment has crossed, or else the lowest one that applies to it. */
  readonly limit: DailyLimit
  /** Present if the payment pages. */
  readonly finding: Finding | undefined
  /** Present if a trade that does not page is above the limit. */
  readonly notice: Finding | undefined
  /** Must be called if any rule pages for the payment, so that the same total does not page again. */
  readonly markPaged: () => void
  /** Whether a preview has compared each payment alone with the limit, because the payer has no record yet. */
  readonly isJudgedAlone: boolean
}

type Spent = Spending & { readonly receipts: readonly Receipt[] }

/** A day's total that has reached a limit, in the unit of that limit. */
interface Crossing {
  readonly limit: AppliedLimit
  readonly total: number
  readonly cause: 'one recipient' | 'many payments' | 'exempt trades'
  /** Whether the limit has paged before within the day. */
  readonly isWorse: boolean
}

/** Adds what the own addresses pay in a transaction to their outflows, and compares those with their daily limits. */
export function unusualOutflow(paid: OwnPayments, event: ChainEvent, context: OutflowContext): Outflow | undefined {
  const { outflows, own, assets, onUnjudged } = context
  const { payments, unconfirmed } = paid
  const overpaidShares = outflows.rates.add(payments, assets, event.atSeconds)
  const judged = spendingsOf(paid, event, context).flatMap((spending) => {
    if (spending.limits.length === 0 && !spending.exemption) onUnjudged?.(spending)
    const receipts = addSpending(spending, event, { ...context, overpaidShares })
    return judge({ ...spending, receipts, limits: allLimitsOf(spending, receipts) }, event, context) ?? []
  })
  for (const { owner: from, token, amount } of unconfirmed)
    if (event.subject.readings === undefined || ownBalanceOf(event, from, token)) onUnjudged?.({ from, token, amount })
  for (const { owner: payer, token, amount } of ownChangesIn(event, own)) {
    const key = { payer, asset: token ?? addressZero, atSeconds: event.atSeconds }
    const stored = outflows.balanceOf(key)
    const before = ownBalanceOf(event, payer, token) ?? stored
    const isKept = stored !== undefined || payments.some((one) => isSameAddress(one.token, token))
    if (isKept && before !== undefined) outflows.setBalance(key, before + amount)
  }
  const [worst, ...others] = judged.sort((one, other) => weightOf(other) - weightOf(one))
  const markAll = () => {
    for (const { markPaged } of judged) markPaged()
  }
  const further = others.flatMap(({ finding }) => finding ?? [])
  return worst && { ...worst, finding: worst.finding && joined(worst.finding, further), markPaged: markAll }
}

/** What a recipient has got earlier in the day belongs to the balance that it empties, so that parts change nothing. */
function allLimitsOf({ limits, key, balance, unitUsd }: Spending, receipts: readonly Receipt[]): AppliedLimit[] {
  const { excess, toNew } = largestOf(receipts, (receipt) => receipt.excess) ?? { excess: 0, toNew: 0 }
  return withEmptying(limits, key, { balance: balance && balance + excess - toNew, unitUsd })
}

/** Orders the results of one transaction. A plain payment comes before a larger exchange, whose counterparty is rarely the thief. */
function weightOf({ finding, notice }: Outflow): number {
  if (finding === undefined) return notice ? 1 : 0
  const isPlain = finding.losses?.every(({ kind }) => kind === undefined)
  return 2 + (finding.lossUsd ?? 0) * (isPlain ? 1 : dustShare)
}

/** Adds the other findings of a transaction to its worst, so that ordinary business in a batch keeps no payment out of the alert. */
function joined(worst: Finding, further: readonly Finding[]): Finding {
  const all = [worst, ...further]
  return {
    ...worst,
    harm: Math.max(...all.map(({ harm = 0 }) => harm)),
    losses: all.flatMap(({ losses = [] }) => losses),
    explain: (amountText) =>
      all
        .slice(0, maxExplained)
        .map((one) => one.explain(amountText))
        .join(' '),
  }
}

/** Pages for the lowest limit whose crossing is news. Otherwise, an exempt trade above a limit gets a notice. */
function judge(spent: Spent, event: ChainEvent, context: OutflowContext): Outflow | undefined {
  const crossed = spent.limits.flatMap(
    (limit) =>
      (spent.isJudgedAlone ? crossedAlone(limit, spent.receipts) : crossedByPayments(limit, spent.receipts, context)) ??
      [],
  )
  const page = crossed.find(({ isNews }) => isNews)
  const byTrades = crossedByTrades(spent)
  const limit = (page ?? byTrades ?? crossed[0])?.limit ?? spent.limits[0]
  const markPaged = () => {
    for (const { limit, alone } of crossed) {
      if (!isForOneRecipient(limit)) context.outflows.markPaged(limit.key)
      if (limit.origin === 'set') context.outflows.unpaged.markPaged(limit.key)
      for (const { recipient } of alone) recipient.markPaged()
    }
  }
  const finding = page && findingOf(page, spent, event, context)
  const notice = byTrades && findingOf(byTrades, spent, event, context)
  return (
    limit && { limit: limitJson(limit, context.assets), finding, notice, markPaged, isJudgedAlone: spent.isJudgedAlone }
  )
}

/** Returns the same as {@link crossedByPayments} for the largest single payment, whatever else the day has seen. */
function crossedAlone(limit: AppliedLimit, receipts: readonly Receipt[]): ReturnType<typeof crossedByPayments> {
  const total = limit.perUnit * (receipts[0]?.toNew ?? 0)
  if (total <= limit.size * (1 - rounding)) return undefined
  return { limit, total, cause: 'one recipient', isWorse: false, alone: [], isNews: true }
}

/** Returns how payments cross a limit, which of them do so alone, and whether that is news after the earlier pages. */
function crossedByPayments(limit: AppliedLimit, receipts: readonly Receipt[], context: OutflowContext) {
  const isSet = limit.origin === 'set'
  if (!isSet && receipts.every(({ toNew }) => toNew === 0)) return undefined
  const reaches = (size: number) => size > limit.size * (isSet ? 1 + rounding : 1 - rounding)
  const { total: counted, pagedTotal } = usageOf(limit, receipts, context)
  const unpaged = isSet ? context.outflows.unpaged.lastDay(limit.key) : 0
  const total = Math.max(counted, unpaged)
  if (!reaches(total)) return undefined
  const alone = receipts.filter(({ amount, excess }) => reaches(limit.perUnit * (isSet ? amount : excess)))
  const hasDoubled = !isForOneRecipient(limit) && total >= 2 * pagedTotal * (1 - rounding)
  const hasUnpagedRecipient = alone.some(
    ({ recipient, isUnknown, amount }) => !recipient.isPaged || (isUnknown && reaches(limit.perUnit * amount)),
  )
  const isNews = context.isPreview || hasDoubled || hasUnpagedRecipient || (isSet && reaches(unpaged))
  const cause: Crossing['cause'] = alone.length > 0 ? 'one recipient' : 'many payments'
  return { limit, total, cause, isWorse: pagedTotal > 0, alone, isNews }
}

/** Returns the total that a limit counts, now and at its latest page. */
function usageOf(limit: AppliedLimit, receipts: readonly Receipt[], context: OutflowContext) {
  const { key, origin, perUnit } = limit
  const now = context.outflows.lastDay(key)
  const atPage = context.outflows.atLastPage(key)
  if (origin === 'set') return { total: now.paid, pagedTotal: atPage.paid }
  const firstHourSeconds = (Math.floor(key.atSeconds / hourSeconds) + 1) * hourSeconds - daySeconds
  const dismissed = dismissedSince(firstHourSeconds, key, context)
  const total = isForOneRecipient(limit) ? perUnit * highestExcess(receipts) : now.toNew - dismissed
  return { total, pagedTotal: atPage.toNew - dismissed }
}

/** Returns the lowest learned limit that an exempt trade reaches alone, or that the day's trades first reach with it. */
function crossedByTrades({ exemption, limits, traded, earlierTraded }: Spending): Crossing | undefined {
  if (exemption !== 'trade') return undefined
  const total = earlierTraded + traded
  const limit = limits.find(({ origin, size, perUnit }) => {
    const reaches = (amount: number) => perUnit * amount >= size
    return origin !== 'set' && (reaches(traded) || (reaches(total) && !reaches(earlierTraded)))
  })
  return limit && { limit, total: limit.perUnit * total, cause: 'exempt trades', isWorse: false }
}

function findingOf(crossing: Crossing, spent: Spent, event: ChainEvent, context: OutflowContext): Finding {
  const { limit, total, cause, isWorse } = crossing
  const { from, token, amount, unitUsd } = spent
  const { to } = spent.receipts[0] as Receipt
  const isInParts = cause === 'many payments'
  const lossUsd = unitUsd && unitUsd * (isInParts ? total / limit.perUnit : amount)
  return {
    detector: 'unusual-outflow',
    attackKind: ruleNumbers.model,
    actor: from,
    suspicion,
    harm: cause === 'exempt trades' ? 0 : (lossUsd ?? 0) >= lossLevels.fortune ? 2 : 1,
    lossUsd,
    isWorse,
    isOverLimit: true,
    roles: { victim: from, [isInParts ? 'latest recipient' : 'thief']: isVoid(to) ? undefined : to, token },
    movement: { token, amount },
    losses: spent.payments,
    explain: () => explain(crossing, spent, event, context),
  }
}

function explain(
  { limit, total, cause }: Crossing,
  spent: Spent,
  event: ChainEvent,
  { assets, own }: OutflowContext,
): string {
  const { from, token, receipts, earlierTraded, isJudgedAlone } = spent
  const isCounted = cause !== 'exempt trades'
  const nowhere = token === undefined ? 'recipients that only a trace shows' : 'the burn address'
  const names = receipts.map((receipt) => {
    const { to, via } = receipt
    const unnamed = isUnwrappedForUnknown(receipt) ? 'recipients that are unknown without callTraces' : nowhere
    const name = isSameAddress(to, addressZero) ? unnamed : shortAddress(to)
    if (via === undefined) return name
    return `${name} (as the proceeds of ${isVoid(via) ? 'a redemption or trade' : `a trade with ${shortAddress(via)}`})`
  })
  const amount = ownerAmountText(spent, assets)
  const got = recipientsText([
    ...new Set(receipts.flatMap(({ returns = [] }) => returns.map((one) => ownerAmountText(one, assets)))),
  ])
  const isHidden = receipts.some((receipt) => hidesRecipients(receipt, event))
  const hidden = isHidden ? ', whose onward payments are unknown without callTraces' : ''
  const to = `${recipientsText(names)}${hidden}`
  const shortfall = receipts.some(({ isOverpaid }) => isOverpaid) ? ', less than at its earlier rate' : ''
  const what = got
    ? `lost ${amount} to ${to}${isHidden ? ',' : ''} in a trade that returned ${got}${shortfall}`
    : `sent ${amount} to ${to}`
  const counted = isHidden && isForOneRecipient(limit) ? 'through that contract' : `to ${countedText(limit)}`
  const sum = `${limitAmountText(limitJson({ ...limit, size: total }, assets))} ${isCounted && (limit.origin === 'set' || !got) ? counted : 'in trades'}`
  const limitWords = limitText(limitJson(limit, assets))
  if (isJudgedAlone && isCounted)
    return `${shortAddress(from)} ${what}. It has no record yet, so each payment alone is compared with ${limitWords}.`
  const earlier =
    isCounted && earlierTraded > 0
      ? ` Its earlier trades within that day took ${ownerAmountText({ token, amount: earlierTraded }, assets)}.`
      : ''
  const shared = isSharedFloor(limit) && own.entries.length > 1 ? ' Your addresses without a record share it.' : ''
  return `${shortAddress(from)} ${what}. That makes ${sum} within a day, and its daily limit is ${limitWords}.${shared}${earlier}`
}
