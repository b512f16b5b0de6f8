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
import { allOwnAddresses, type DayOutflow, type Outflows, type PayerOutflows } from './outflows.ts'
import { paidAmount } from './payments.ts'

/** The limits are this many times a busy day. */
const limitFactor = 5
/** A payment above the limit is learned as this many times a busy day's, so that only recurring ones raise the limit much. */
const growthFactor = 2
/** The limits without any history: in dollars, or in whole tokens if a named asset has no price. */
const initialLimits: DayOutflow = { toOne: 25_000, total: 250_000 }
/** The other own addresses raise the initial limits in dollars by at most this factor. */
const maxSharedFactor = 10
/** A payer with a short history may pay strangers less than this share of its balance in a day. */
const balanceShare = 0.5
/** Below that of the other rules and the model, which explain the same loss better. */
const suspicion = 1.5

interface OutflowContext {
  readonly outflows: Outflows
  readonly own: OwnAddresses
  readonly lessons: Lessons
  readonly surroundings: Surroundings
}

/**
 * Adds the payments of listed addresses to their outflows. Returns a finding if one stranger, or all strangers together, get
 * far more in a day than usual. Must be called before the transaction is added to the history.
 */
export function unusualOutflow(event: ChainEvent, context: OutflowContext): Finding | undefined {
  const { own, lessons, surroundings } = context
  const { history, assets } = surroundings
  const findings: Finding[] = []
  for (const movement of event.movements) {
    const { from, to, token } = movement
    if (!own.isListed(from) || own.isInternal(movement)) continue
    // `known-attacker` reports these payments, and they must raise no limit.
    if (lessons.tracks(to)) continue
    const amount = paidAmount(movement, event)
    if (amount <= 0 || isForgeable(movement, from, { event, history, assets })) continue
    if (assets.usdOf(movement) === undefined && isTradeOrCollectible(movement, event)) continue
    const finding = inspectPayment({ from, to, token, amount }, event, context)
    if (finding !== undefined) findings.push(finding)
  }
  return largestOf(findings, ({ lossUsd = 1 }) => lossUsd)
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
  const unpriced = usd === undefined ? (token ?? addressZero) : undefined
  const key = { payer: from, unpriced, atSeconds: event.atSeconds }
  const { received, trusted } = outflows.addToRecipient(key, to, size)
  if (received <= Math.max(trusted, unitSize * lessons.allowanceOf(payment, assets))) return undefined

  const ofPayer = outflows.of(key)
  const { today, isKnown } = ofPayer
  const fallback = isKnown
    ? undefined
    : fallbackLimits(payment, outflows.of({ ...key, payer: allOwnAddresses }), context)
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
  outflows.addToPayer(key, { total, toOne: Math.min(counted, total), reportedTotal, isOverdrawn })
  if (!isMuchForOne && !isLargeShare && !isMuchInAll) return undefined

  const isAboutOne = isMuchForOne || isLargeShare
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
      const limit = isKnown ? 'the limit learned from its history' : 'the limit while its history is short'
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

/** Returns the limits of a payer with a short history: those of the busiest own addresses, or else the initial ones. */
function fallbackLimits(payment: Movement, shared: PayerOutflows, { surroundings }: OutflowContext): DayOutflow {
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
