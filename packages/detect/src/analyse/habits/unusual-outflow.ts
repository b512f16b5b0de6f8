import { lossLevels, manyVictims, type Surroundings } from '../detectors/detector.ts'
import { maxShareOfBalance } from '../detectors/profit.ts'
import { shareText } from '../detectors/words.ts'
import { type Finding, modelKind } from '../finding.ts'
import { addressZero, shortAddress } from '../history/address.ts'
import { type ChainEvent, realBalanceOf } from '../history/chain-event.ts'
import { largestOf, partyIn } from '../history/ledger.ts'
import type { Movement } from '../history/movement.ts'
import { isForgeable } from '../history/trust.ts'
import type { Lessons } from '../lessons.ts'
import type { OwnAddresses } from '../own-addresses.ts'
import { minPayments } from './habits.ts'
import { allOwnAddresses, type DayOutflow, type OutflowKey, type Outflows, type PayerOutflows } from './outflows.ts'
import { paidAmount } from './payments.ts'

/** The limits are this many times a busy day. */
const limitFactor = 5
/** A day is learned as at most this many times a busy day, so that only recurring ones raise the limits much. */
const growthFactor = 2
/** The limits without any history: in dollars, or in whole tokens if a named asset has no price. */
const initialLimits: DayOutflow = { toOne: 25_000, total: 250_000 }
/** The limits of a cold wallet in dollars. What the other wallets pay strangers says nothing about it. */
const coldLimits: DayOutflow = { toOne: lossLevels.large, total: lossLevels.large }
/** For this long after the start of a history, the regular recipients of a wallet look like strangers too. */
const warmUpSeconds = 7 * 86_400
/** The other own addresses raise the initial limits in dollars by at most this factor. */
const maxSharedFactor = 10
/** A payer with a short history may pay strangers less than this share of its balance in a day. */
const balanceShare = 0.5
/** Below that of the other rules and the model, which explain the same loss better. */
const suspicion = 1.5

export interface OutflowContext {
  readonly outflows: Outflows
  readonly own: OwnAddresses
  readonly lessons: Lessons
  readonly surroundings: Surroundings
  /** Whether the transaction is from an export that seeds the history, which raises no alerts. */
  readonly isSeeding?: boolean
}

/**
 * Adds the payments of listed addresses to their outflows. Returns a finding if one stranger, or all strangers together, get
 * far more in a day than usual. Must be called before the transaction is added to the history.
 */
export function unusualOutflow(event: ChainEvent, context: OutflowContext): Finding | undefined {
  const { outflows, own, lessons, surroundings } = context
  const { history, assets } = surroundings
  const findings: Finding[] = []
  for (const movement of event.movements) {
    const { from, to, token } = movement
    if (!own.isListed(from)) continue
    if (own.isInternal(movement)) {
      if (assets.usdOf(movement)) outflows.countDestination(keyOf(movement, event, context), 'own')
      continue
    }
    // `known-attacker` reports these payments, and they must raise no limit.
    if (lessons.tracks(to)) continue
    const amount = paidAmount(movement, event)
    if (amount <= 0 || isForgeable(movement, from, { event, history, assets })) continue
    if (assets.usdOf(movement) === undefined && isTradeOrCollectible(movement, event)) continue
    const finding = inspectPayment({ from, to, token, amount }, event, context)
    if (finding === undefined) outflows.countDestination(keyOf(movement, event, context), 'other')
    else findings.push(finding)
  }
  return largestOf(findings, ({ lossUsd = 1 }) => lossUsd)
}

/** Withholds trust from the recipients of the losses for which any rule pages, unless a benign label covers them. */
export function distrustRecipients({ harm, losses = [] }: Finding, event: ChainEvent, context: OutflowContext): void {
  const { outflows, own, lessons, surroundings } = context
  if (!harm) return
  for (const loss of losses) {
    if (!own.isListed(loss.from) || loss.amount <= lessons.allowanceOf(loss, surroundings.assets)) continue
    if (isForgeable(loss, loss.from, { ...surroundings, event })) continue
    const key = keyOf(loss, event, context)
    if (!isWarmingUp(key, context)) outflows.withholdTrust(key, loss.to)
  }
}

function keyOf(payment: Movement, { atSeconds }: ChainEvent, { surroundings }: OutflowContext): OutflowKey {
  const hasPrice = surroundings.assets.usdOf(payment) !== undefined
  return { payer: payment.from, unpriced: hasPrice ? undefined : (payment.token ?? addressZero), atSeconds }
}

/** Returns whether a payer's business is still being learned, so that even payments above its limits earn trust. */
function isWarmingUp(key: OutflowKey, { outflows, surroundings, isSeeding }: OutflowContext): boolean {
  if (isSeeding) return true
  if (surroundings.trust.ageSeconds(key.atSeconds) >= warmUpSeconds) return false
  const { isKnown, isCold } = outflows.of(key)
  return !isKnown && !isCold
}

/** Without a price, anything in return may be a fair trade. Non-fungible tokens move one by one. */
function isTradeOrCollectible({ from, token, amount }: Movement, { ledger }: ChainEvent): boolean {
  return (token !== undefined && amount === 1) || partyIn(ledger, from)?.changes.some((one) => one.amount > 0) === true
}

function inspectPayment(payment: Movement, event: ChainEvent, context: OutflowContext): Finding | undefined {
  const { outflows, lessons, surroundings } = context
  const { assets, history } = surroundings
  const { from, to, token, amount } = payment
  const usd = assets.usdOf(payment)
  const size = usd ?? amount
  const unitSize = size / amount
  const key = keyOf(payment, event, context)
  const { received, trusted } = outflows.addToRecipient(key, to, size)
  const isAllowed = received <= unitSize * lessons.allowanceOf(payment, assets)
  if (isAllowed || context.isSeeding) outflows.grantTrust(key, to)
  if (isAllowed || received <= trusted) return undefined

  const ofPayer = outflows.of(key)
  const { today, isKnown } = ofPayer
  const fallback = isKnown ? undefined : fallbackLimits(payment, key, context)
  const minSize = usd === undefined ? 0 : lossLevels.large
  const limits = limitsOf(ofPayer, fallback, minSize)

  const realBalance = realBalanceOf(event, from, token)
  const balance = realBalance ?? observedBalance(payment, surroundings)
  const isOverdrawn = today.isOverdrawn || amount > maxShareOfBalance * balance
  // The deposits of many customers say nothing about what a wallet held before.
  const isBalanceKnown = realBalance !== undefined || (!isOverdrawn && history.accountOf(from).senders < manyVictims)
  const judgesShare = !isKnown && isBalanceKnown
  const isLargeShare = judgesShare && size >= minSize && amount >= balanceShare * balance
  const held = Math.max(unitSize * balance, usd === undefined ? 0 : observedUsd(payment, surroundings))
  const shareLimit = judgesShare ? Math.max(minSize, balanceShare * (held + today.total)) : Infinity
  const totalLimit = Math.min(limits.total, shareLimit)

  const isMuchForOne = received >= limits.toOne
  const counted = isMuchForOne ? (growthFactor * limits.toOne) / limitFactor : received
  const total = today.total + Math.min(size, counted)
  // A flood is reported whenever it doubles, so that the honest payments in between raise no alert.
  const isMuchInAll = total >= Math.max(totalLimit, 2 * today.reportedTotal)
  const reportedTotal = isMuchInAll ? total : 0
  const isAboutOne = isMuchForOne || isLargeShare
  const isLearned = (!isAboutOne && total < totalLimit) || isWarmingUp(key, context)
  if (isLearned) outflows.grantTrust(key, to)
  else outflows.withholdTrust(key, to)
  const ceilingOf = (limit: number) => (isKnown && !context.isSeeding ? (growthFactor * limit) / limitFactor : Infinity)
  const learned = (value: number, limit: number) => (isLearned ? Math.min(value, ceilingOf(limit)) : 0)
  outflows.addToPayer(key, {
    total,
    learnedTotal: learned(today.learnedTotal + Math.min(size, counted), limits.total),
    toOne: learned(Math.min(counted, total), limits.toOne),
    reportedTotal,
    isOverdrawn,
  })
  if (!isAboutOne && !isMuchInAll) return undefined

  const lossUsd = usd && (isAboutOne ? received : total)
  return {
    detector: 'unusual-outflow',
    attackKind: modelKind,
    actor: from,
    suspicion,
    harm: (lossUsd ?? 0) >= lossLevels.fortune ? 2 : 1,
    lossUsd,
    roles: { victim: from, [isAboutOne ? 'thief' : 'latest recipient']: to, token },
    movement: payment,
    explain(amountText) {
      const text = (value: number) =>
        usd === undefined ? amountText({ token, amount: value }) : `${Math.round(value).toLocaleString('en')} dollars`
      const sent = `${shortAddress(from)} sent ${amountText(payment)} to ${shortAddress(to)}`
      const limit = isKnown
        ? 'the limit learned from its history'
        : 'the limit for a wallet with few payments to strangers'
      const untrusted = `${sent}, an address that it has not trusted with such an amount`
      if (isLargeShare) return `${untrusted}: ${shareText(amount / balance, realBalance)}.`
      if (isMuchForOne) return `${untrusted}: ${text(received)} within a day, and ${limit} is ${text(limits.toOne)}.`
      return `${sent}, the latest of ${today.payments + 1} payments to new or barely known recipients within a day: at least ${text(total)} in all, and ${limit} is ${text(totalLimit)}.`
    },
  }
}

/** Returns the outflows of a day from which a payer's payments are reported. */
function limitsOf({ busyDay, today }: PayerOutflows, fallback: DayOutflow | undefined, minSize: number): DayOutflow {
  // A busy wallet without an export learns the size of its payments on its first day.
  const learnedToday = fallback !== undefined && today.payments >= minPayments ? today.toOne : 0
  const toOne = Math.max(minSize, fallback?.toOne ?? 0, limitFactor * Math.max(busyDay.toOne, learnedToday))
  return { toOne, total: Math.max(toOne, fallback?.total ?? 0, limitFactor * busyDay.total) }
}

/** Returns the limits of a payer with a short history: those of a cold wallet, of the busiest own addresses, or the initial ones. */
function fallbackLimits(payment: Movement, key: OutflowKey, { outflows, surroundings }: OutflowContext): DayOutflow {
  if (outflows.of(key).isCold) return coldLimits
  const shared = outflows.of({ ...key, payer: allOwnAddresses })
  const hasPrice = surroundings.assets.usdOf(payment) !== undefined
  const { name, units } = surroundings.assets.named(payment)
  const limitOf = (kind: keyof DayOutflow) => {
    const initial = initialLimits[kind]
    if (shared.isKnown)
      return Math.min(limitFactor * shared.busyDay[kind], hasPrice ? maxSharedFactor * initial : Infinity)
    if (hasPrice) return initial
    return name === null ? Infinity : (initial * payment.amount) / units
  }
  return { toOne: limitOf('toOne'), total: limitOf('total') }
}

function observedBalance({ from, token }: Movement, { history, holdings }: Surroundings): number {
  return (token === undefined ? history.accountOf(from) : holdings.holdingOf(from, token)).balance
}

/** Returns the observed value of all assets of a payer that have a price. */
function observedUsd({ from }: Movement, { history, holdings, assets }: Surroundings): number {
  return holdings.dollarsOf(from) + (assets.usdOf({ token: undefined, amount: history.accountOf(from).balance }) ?? 0)
}
