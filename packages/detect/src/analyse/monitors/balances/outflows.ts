import { lossLevels } from '../../detectors/detector.ts'
import { maxShareOfBalance } from '../../detectors/profit.ts'
import { amountText, ownerAmountText, percentText, recipientsText } from '../../detectors/words.ts'
import { fullAddress, shortAddress } from '../../history/address.ts'
import type { Amount, Assets } from '../../history/assets.ts'
import { largestOf, partyIn } from '../../history/ledger.ts'
import type { Recipient } from '../../history/recipients.ts'
import { isForgeable } from '../../history/trust.ts'
import { type Folding, keyOf, type RuleKey } from '../folding.ts'
import type { Seen } from '../match-details.ts'
import {
  type Balance,
  balanceBefore,
  type Destination,
  destinationOf,
  type Flow,
  flowsOf,
  type Watching,
} from './flows.ts'

const defaultOutflowShare = 0.2
const criticalOutflowShare = 0.5
/** Amounts are doubles: a smaller remainder of a balance is a rounding error. */
const emptiedShare = 1 - 1e-12
/** Prices are rough: a contract that gets this share of what it pays has probably traded. */
const tradedShare = 0.5
/** Without a price, a loss of a smaller share of the balance may be folded even if its recipient is new. */
const notableShare = 0.01
const unknownTokensRule = 1

/** A loss together with the recent ones in its asset. */
interface Drain {
  /** The recent net outflow, including this loss. */
  readonly outflow: number
  /** The share of `outflow` in the balance. */
  readonly share: number
  /** The highest severity that the knowledge of the balance supports. */
  readonly limit: SeverityLimit
}

/** A loss that the monitor reports. */
interface Outflow extends Drain {
  readonly flow: Flow
  readonly loss: Amount
  readonly balance: Balance
  readonly destination: Destination
}

/** Adds the gains and losses of a contract to its recent outflows, and returns the losses that reach the monitor's share. */
export function matchOutflows(watching: Watching, folding: Folding): Seen[] {
  const { watch, event } = watching
  const { outflowShare = defaultOutflowShare } = watch
  return flowsOf(watching).flatMap((flow) => {
    const loss = { token: flow.token, amount: -flow.amount }
    // A gain is a negative loss, and offsets recent outflows.
    if (flow.amount > 0) {
      folding.addOutflow(ruleKeyOf(loss, watching), event.atSeconds, loss.amount)
      return []
    }
    const balance = balanceBefore(loss, watching)
    const drain = (balance.source === 'observed' ? addObservedLoss : addLoss)(loss, balance, watching, folding)
    if (drain.share < outflowShare || drain.limit === 'none') return []
    return matchOf({ ...drain, flow, loss, balance, destination: destinationOf(flow, watching) }, watching)
  })
}

/** Adds a loss from a balance that the node was asked for. */
function addLoss(loss: Amount, balance: Balance, watching: Watching, folding: Folding): Drain {
  const outflow = folding.addOutflow(ruleKeyOf(loss, watching), watching.event.atSeconds, loss.amount)
  const share = shareOf(outflow, loss, balance)
  // A contract cannot lose more than it holds, but a token can log that it did.
  if (exceeds(loss, balance)) return { outflow, share, limit: 'none' }
  return { outflow, share, limit: balance.source === 'read' ? 'critical' : 'high' }
}

/** Adds a loss from an observed balance. The contract may hold more, and shows that by paying more. */
function addObservedLoss(loss: Amount, balance: Balance, watching: Watching, folding: Folding): Drain {
  const { atSeconds } = watching.event
  const { assets } = watching.known
  const key = ruleKeyOf(loss, watching)
  const overdraft = folding.addOverdraft(key, atSeconds, exceeds(loss, balance) ? loss.amount - balance.amount : 0)
  if (exceeds(loss, balance)) {
    const limit = limitOfOverdraft(loss, { balance: balance.amount, overdraft }, assets)
    // Only the observed balance counts towards the share of later payments.
    return { outflow: folding.addOutflow(key, atSeconds, limit === 'none' ? 0 : balance.amount), share: 1, limit }
  }
  const outflow = folding.addOutflow(key, atSeconds, loss.amount)
  const limit = limitOfObserved({ token: loss.token, amount: outflow }, overdraft, assets)
  return { outflow, share: shareOf(outflow, loss, balance), limit }
}

function ruleKeyOf({ token }: Amount, { watch }: Watching): RuleKey {
  return [watch.key, token?.tail ?? 0]
}

function exceeds(loss: Amount, balance: Balance): boolean {
  return loss.amount > maxShareOfBalance * balance.amount
}

/** Returns the share of the recent outflow in the sum of it and what remains after the loss. */
function shareOf(outflow: number, loss: Amount, balance: Balance): number {
  return outflow / (outflow + Math.max(0, balance.amount - loss.amount))
}

function matchOf(match: Outflow, watching: Watching): Seen {
  const { flow, loss, balance, destination, outflow, share, limit } = match
  const { assets } = watching.known
  const isCritical = limit === 'critical' && share >= criticalOutflowShare && !isTraded(loss, watching)
  const sizes = {
    amount: loss.amount,
    outflow,
    share,
    critical: Number(isCritical),
    emptied: Number(share >= emptiedShare),
  }
  const isKnownAsset = watching.watch.tokens !== undefined || assets.named(loss).name !== null
  const isSeen = flow.unseenWhen === undefined
  return {
    // Anyone can log transfers of ever new tokens, so the unknown ones share one rate.
    rule: isKnownAsset ? ruleKeyOf(loss, watching)[1] : unknownTokensRule,
    sizes: new Map(Object.entries(sizes)),
    lossRoute: lossRouteOf(match, watching),
    weight: assets.usdOf(loss) ?? Math.min(1, loss.amount / balance.amount),
    severity: isCritical ? 'critical' : 'high',
    text: outflowText(match, watching),
    roles: { recipient: isSeen ? destination.main : undefined, token: loss.token },
    otherRecipients: isSeen ? destination.gainers.slice(1) : undefined,
    movement: loss,
  }
}

/** Returns whether the contract gets a fair value for all that it loses in the transaction. */
function isTraded(loss: Amount, { watch, event, known }: Watching): boolean {
  const { gainedUsd = 0, lostUsd = 0 } = partyIn(event.ledger, watch.contract) ?? {}
  return gainedUsd > tradedShare * Math.max(lostUsd, known.assets.usdOf(loss) ?? Infinity)
}

/** Identifies the asset and the recipients of a real loss of some value. */
function lossRouteOf(
  { flow, loss, balance, destination }: Outflow,
  { watch, event, known }: Watching,
): number | undefined {
  const { history, assets } = known
  const usd = assets.usdOf(loss)
  const isNotable = usd === undefined ? loss.amount >= notableShare * balance.amount : usd >= lossLevels.theft
  if (!isNotable || flow.paid.some((one) => isForgeable(one, watch.contract, { event, history, assets })))
    return undefined
  const route = [loss.token, destination.main, ...destination.gainers.map(({ address }) => address)]
  return keyOf(route.map((one) => one && fullAddress(one)).join())
}

function outflowText(match: Outflow, { watch, event, known: { assets } }: Watching): string {
  const { flow, loss, balance, destination, outflow, share } = match
  const place = flow.unseenWhen ?? destinationText(destination, loss, assets)
  const received = largestOf(partyIn(event.ledger, watch.contract)?.changes ?? [], ({ usd = 0 }) => usd)
  const inReturn = received ? `, and got ${amountText(received, assets)}` : ''
  const isCertain = balance.source === 'read' || balance.source === 'observed'
  const inAll =
    isCertain && outflow > 1.01 * loss.amount ? `; with the payments of the last hour, ${percentText(share)}` : ''
  return `lost ${ownerAmountText(loss, assets)}, ${portionText(loss, balance)}, ${place}${inReturn}${inAll}`
}

function portionText(loss: Amount, balance: Balance): string {
  if (balance.source === 'missing') return 'of a balance that the node did not return'
  const portion = exceeds(loss, balance) ? 'more than' : `${percentText(loss.amount / balance.amount)} of`
  return `${portion} its ${balance.source === 'read' ? '' : `${balance.source} `}balance`
}

function destinationText({ main, gainers }: Destination, loss: Amount, assets: Assets): string {
  if (main === undefined) return 'by burning or unwrapping'
  return `to ${gainers.length > 1 ? splitText(gainers, loss, assets) : shortAddress(main)}`
}

/** Names the recipients of a loss, with their parts unless they also gained from other payers. */
function splitText(recipients: readonly Recipient[], loss: Amount, assets: Assets): string {
  const hasOtherPayers = recipients.reduce((sum, { amount }) => sum + amount, 0) > 1.001 * loss.amount
  const partText = (amount: number) => (hasOtherPayers ? '' : ` (${ownerAmountText({ ...loss, amount }, assets)})`)
  return recipientsText(recipients.map(({ address, amount }) => `${shortAddress(address)}${partText(amount)}`))
}

type SeverityLimit = 'none' | 'high' | 'critical'

/** A payment from unseen funds is routine unless it is this many times the sum of the earlier ones. */
const unusualOverdraft = 5

/**
 * Returns the highest severity of an outflow from an observed balance. The real balance may be far larger, so the share
 * alone proves no drain.
 *
 * @param overdraft The sum that the contract has paid from funds whose arrival the detector did not see.
 */
function limitOfObserved(outflow: Amount, overdraft: number, assets: Assets): SeverityLimit {
  const usd = assets.usdOf(outflow)
  const hasHeldMore = overdraft > outflow.amount
  if (usd === undefined) return hasHeldMore ? 'high' : 'critical'
  if (usd >= lossLevels.large) return 'critical'
  return hasHeldMore && usd < lossLevels.theft ? 'none' : 'high'
}

/** Returns the highest severity of a payment above the observed balance. `overdraft` includes the excess of this payment. */
function limitOfOverdraft(
  payment: Amount,
  { balance, overdraft }: { readonly balance: number; readonly overdraft: number },
  assets: Assets,
): SeverityLimit {
  const earlier = overdraft - (payment.amount - balance)
  const hasHistory = balance > 0 || earlier > 0
  if (!hasHistory || payment.amount < unusualOverdraft * earlier) return 'none'
  const limit = balance > 0 ? limitOfObserved({ token: payment.token, amount: balance }, overdraft, assets) : 'none'
  return limit === 'none' && (assets.usdOf(payment) ?? 0) >= lossLevels.fortune / 10 ? 'high' : limit
}
