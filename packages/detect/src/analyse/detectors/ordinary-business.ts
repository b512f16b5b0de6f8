import { transferTopics } from '../../read/transactions/transfer-topics.ts'
import { type Address, addressZero, fullAddress, isSameAddress } from '../history/address.ts'
import type { ChainEvent } from '../history/chain-event.ts'
import type { Holdings } from '../history/holdings.ts'
import { type Change, isVoid, netOf, onlyGains, type Party, partyIn } from '../history/ledger.ts'
import type { Movement } from '../history/movement.ts'
import { type Evidence, lossLevels, type Surroundings, sentBefore } from './detector.ts'
import { hasCreated, isCreatedBySender, minUnitsOfLoot } from './own-program.ts'
import {
  destroyedUsd,
  leastPriceShare,
  maxSentByStranger,
  maxSentByThrowaway,
  minTransfersOfExploit,
  profitOf,
} from './profit.ts'

/** A smaller share of what a contract holds of a token pays for nothing. */
const negligibleShare = 1e-6
/** New debt tokens include the interest that has accrued, so they may differ from the loan by this share. */
const debtTolerance = 0.1
/** The share of the collateral that a sender with few transactions must repay. */
const leastShareRepaidByStranger = 0.5

/** The net loss of one asset that a rule takes for a theft. */
interface Loss {
  readonly victim: Party
  readonly change: Change
  readonly recipient?: Address | undefined
}

/** Drops the evidence of a theft if the transaction is a trade, a loan, a redemption or a liquidation. */
export function unlessOrdinary(
  evidence: Evidence | undefined,
  event: ChainEvent,
  surroundings: Surroundings,
): Evidence | undefined {
  if (evidence === undefined || surroundings.hasOwnLoss(event)) return evidence
  const victim = partyIn(event.ledger, evidence.roles?.['victim'])
  const change = victim?.changes.find(
    ({ token, amount }) => amount < 0 && isSameAddress(token, evidence.movement?.token),
  )
  if (victim === undefined || change === undefined) return evidence
  if (surroundings.history.hasNewControl(victim.address, event)) return evidence
  const loss = { victim, change, recipient: evidence.roles?.['recipient'] }
  return isRepaid(loss, event, surroundings) || isPaidIndirectly(loss, event, surroundings) ? undefined : evidence
}

/** Returns whether an amount of another asset is large enough to be the price of a loss. */
export function isFairPrice({ token, amount, usd }: Change, { victim, change }: Loss, holdings: Holdings): boolean {
  if (isSameAddress(token, change.token)) return false
  if (usd !== undefined && change.usd !== undefined) return Math.abs(usd) >= leastPriceShare * -change.usd
  if (token === undefined) return true
  // A vault holds none of its own shares, so these are compared with their largest transfer.
  const shares = isSameAddress(token, victim.address) ? holdings.holdingOf(token, addressZero).largestSent : 0
  return Math.abs(amount) >= negligibleShare * Math.max(shares, holdings.holdingOf(victim.address, token).balance)
}

/** Recognises the payments that neither the sender makes nor the victim keeps. */
function isPaidIndirectly(loss: Loss, event: ChainEvent, surroundings: Surroundings): boolean {
  const { history, holdings, assets } = surroundings
  const { sender, target, ledger, movements, wraps } = event
  const { from, internalTransfers } = event.subject.transaction
  const sent = sentBefore(event, history)
  // The contract of an exploit can stage any payment. It may have been deployed with another key.
  if (isCreatedBySender(event, sent)) return false
  const { isByProgram, isStranger } = profitOf(event, surroundings)
  if (isByProgram && isStranger && (sent <= maxSentByThrowaway || movements.length >= minTransfersOfExploit))
    return false
  const isSendersContract = (address: Address | undefined) =>
    address !== undefined && hasCreated(from, fullAddress(address), sent)
  const isPayment = (payment: Change) =>
    isFairPrice(payment, loss, holdings) && !isDust(payment, event) && !isSendersContract(payment.token)
  const isPaymentOf = (movement: Movement) => isPayment({ ...movement, usd: assets.usdOf(movement) })

  const accounts = [sender, target, loss.recipient]
    .flatMap((address) => partyIn(ledger, address) ?? [])
    .filter((party) => party !== loss.victim && !isSendersContract(party.address))
  // A called contract that hands the sender a second asset is another victim.
  const isSpent = ({ token, amount }: Change) => amount < 0 && accounts.every((party) => netOf(party, token) <= 0)
  const buyers = accounts.filter(({ address }) => movements.some(({ to }) => isSameAddress(to, address)))
  if (buyers.some(({ changes }) => changes.some((one) => isSpent(one) && isPayment(one)))) return true

  const isDebt = (minted: Movement) =>
    isVoid(minted.from) &&
    assets.usdOf(minted) === undefined &&
    accounts.some((party) => netOf(party, minted.token) >= minted.amount / 2) &&
    (movements.length < minTransfersOfExploit || Math.abs(minted.amount / -loss.change.amount - 1) <= debtTolerance)
  // A withdrawal queue destroys shares that it holds, but an exploit can make a pool destroy its tokens too.
  const holders = isByProgram ? ledger.filter((party) => party !== loss.victim) : ledger
  const isRedeemed = ({ to, token, amount }: Movement) =>
    isVoid(to) && holders.some((party) => netOf(party, token) < 0 && -netOf(party, token) <= 2 * amount)
  if (movements.some((one) => (isDebt(one) || isRedeemed(one)) && isPaymentOf(one))) return true

  // Without a trace, the proceeds of a sale vanish from the ledger when they are unwrapped.
  const isProceeds = (wrap: Movement) =>
    isSameAddress(wrap.from, loss.victim.address) && netOf(loss.victim, wrap.token) > -wrap.amount / 2
  return internalTransfers === undefined && wraps.some((wrap) => isProceeds(wrap) && isPaymentOf(wrap))
}

/** Returns whether a payment is a few units of a fungible token. The transfer of a non-fungible one has a fourth topic. */
function isDust({ token, amount, usd }: Change, { subject }: ChainEvent): boolean {
  if (token === undefined || usd !== undefined || Math.abs(amount) >= minUnitsOfLoot) return false
  const contract = fullAddress(token)
  return !subject.transaction.logs?.some(
    ({ address, topics }) => address === contract && topics[0] === transferTopics.transfer && topics.length === 4,
  )
}

/** Returns whether a loss is collateral whose debt is repaid, also to another contract of the lender. */
function isRepaid({ victim, change }: Loss, event: ChainEvent, { history, assets }: Surroundings): boolean {
  const { sender, target, ledger, movements } = event
  const sent = sentBefore(event, history)
  if (sent <= maxSentByThrowaway) return false
  const loggers = new Set(event.subject.transaction.logs?.map(({ address }) => address))
  const releasedAt = movements.findIndex(
    ({ from, token }) => isSameAddress(from, victim.address) && isSameAddress(token, change.token),
  )
  const isCaller = (address: Address) => isSameAddress(address, sender) || isSameAddress(address, target)
  const repayments = movements.filter(({ from, to, token, amount }, index) => {
    if (token === undefined || isSameAddress(token, change.token) || !isCaller(from) || isCaller(to)) return false
    const lender = partyIn(ledger, to)
    if (lender === undefined || !onlyGains(lender) || netOf(lender, token) < amount / 2) return false
    // A thief's second address is paid after the theft, and records nothing.
    return index < releasedAt || loggers.has(fullAddress(to))
  })
  const repaidUsd = repayments.reduce(
    (sum, one) => sum + (assets.usdOf(one) ?? 0),
    Math.max(0, destroyedUsd(event, assets)),
  )
  if (change.usd === undefined) return sent > maxSentByStranger && repaidUsd >= lossLevels.theft
  return repaidUsd >= (sent > maxSentByStranger ? leastPriceShare : leastShareRepaidByStranger) * victim.lostUsd
}
