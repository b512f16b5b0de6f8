import { type Address, isSameAddress, shortAddress } from '../../history/address.ts'
import { execTransaction } from '../../history/calls.ts'
import type { ChainEvent } from '../../history/chain-event.ts'
import type { Holdings } from '../../history/holdings.ts'
import { type Change, isVoid, netOf, type Party, partyIn } from '../../history/ledger.ts'
import type { Movement } from '../../history/movement.ts'
import {
  type Evidence,
  harmOf,
  harmOfUsd,
  lossLevels,
  manyVictims,
  type Surroundings,
  sentBefore,
} from '../detector.ts'
import { maxSentByStranger } from '../profit.ts'
import { shareText } from '../words.ts'
import { type ContractLoss, contractLossOf, minShareOfBalance } from './contract-loss.ts'
import { isPaidFor, mostHarmOf, otherRecipientsOf, recipientRole, recipientText } from './payout.ts'

/** Minimum share if a throwaway address takes a fortune, and far more than the contract ever paid. */
const minShareOfFortune = 0.2
/** Minimum share within a day after the owner or the program changed. */
const minShareAfterChange = 0.5
/** Minimum ratio to the largest earlier withdrawal if the balance is not known. */
const unusualWithdrawal = 10
/** Minimum ratio if the recipient was known before. */
const excessPayout = 100
/** From this loss on, a payment in tokens that may be forged does not explain it. */
const leastUsdOfForgery = lossLevels.fortune / 10

/** The signs of a theft, strongest first. The first that a loss shows describes it. */
const signs = [
  { name: 'excess', isShownBy: isExcessPayout },
  { name: 'emptied', isShownBy: isEmptied },
  { name: 'unusual', isShownBy: isUnusualPayout },
  { name: 'raid', isShownBy: isRaid },
] as const

type Sign = (typeof signs)[number]['name']

interface Theft extends ContractLoss {
  readonly sign: Sign
  /** Whether the contract was paid, but in tokens that are probably forged. */
  readonly hasForgedPayment: boolean
}

/** Compares the net loss of a contract in one asset with its balance and with its earlier payments. */
export function inspectLoss(
  party: Party,
  change: Change,
  event: ChainEvent,
  surroundings: Surroundings,
): Evidence | undefined {
  const loss = contractLossOf(party, change, event, surroundings)
  if (loss === undefined) return undefined
  const sign = signs.find(({ isShownBy }) => isShownBy(loss))?.name
  if (sign === undefined) return undefined
  // Bots trade all the time; they can only be paid too much.
  if (loss.sender === 'service' && sign !== 'excess') return undefined
  if (isOwnersWithdrawal(loss, sign, surroundings)) return undefined
  const isPaid = isPaidFor(party, change, event, surroundings)
  if (isPaid && !isPaymentForged(loss, sign, surroundings)) return undefined
  if (!loss.victim.hasNewControl && isInvested(loss.payout.to, event, surroundings)) return undefined
  // A payment that has not explained the loss by now is forged.
  return evidenceOf({ ...loss, sign, hasForgedPayment: isPaid }, event, surroundings)
}

/** Returns whether a contract with many payouts pays a hundred times the largest of them. */
function isExcessPayout({ payout, size }: ContractLoss): boolean {
  return size.hasUsualPayouts && payout.amount >= excessPayout * size.largestPayout
}

/** Returns whether most of a known balance leaves. */
function isEmptied(loss: ContractLoss): boolean {
  return takesShare(loss, loss.victim.hasNewControl ? minShareAfterChange : minShareOfBalance)
}

/** Returns whether a new address gets ten times the largest payout or, if there was none, the observed balance. */
function isUnusualPayout({ payout, victim, recipient, size }: ContractLoss): boolean {
  const usual = size.largestPayout > 0 ? size.largestPayout : size.observedBalance
  const isComparable = size.hasUsualPayouts || (!size.isCovered && (victim.hasPayers || victim.hasNewControl))
  return isComparable && recipient.isNew && usual > 0 && payout.amount >= unusualWithdrawal * usual
}

/** Returns whether a throwaway address has an outsider paid a fortune, which is a good part of the balance. */
function isRaid(loss: ContractLoss): boolean {
  const { sender, recipient, payout, size, change } = loss
  if (sender !== 'throwaway' || !recipient.isOutsider || -(change.usd ?? 0) < lossLevels.fortune) return false
  return payout.amount >= unusualWithdrawal * size.largestPayout && takesShare(loss, minShareOfFortune)
}

function takesShare({ size }: ContractLoss, minShare: number): boolean {
  const isBalanceKnown = size.isCovered || size.realBalance !== undefined
  return isBalanceKnown && size.share >= minShare
}

/**
 * Returns whether the only owner of a contract withdraws from it. That includes emptying it, unless an address that it
 * does not know gets a fortune, or much more than it used to pay.
 */
function isOwnersWithdrawal(loss: ContractLoss, sign: Sign, surroundings: Surroundings): boolean {
  const { victim, recipient, payout, size } = loss
  if (victim.kind === 'shared' || victim.hasNewControl) return false
  if (sign !== 'emptied' || recipient.isKnownToVictim) return true
  const isFortune = victim.kind === 'treasury' || harmOfCoins(payout, surroundings) > 0
  const isUnusual = size.largestPayout > 0 && payout.amount >= unusualWithdrawal * size.largestPayout
  return !isFortune && !isUnusual
}

/** Returns whether a throwaway address empties a contract of others' money, and pays in tokens that it may have made. */
function isPaymentForged(
  { party, change, victim, sender }: ContractLoss,
  sign: Sign,
  { holdings }: Surroundings,
): boolean {
  if (sender !== 'throwaway' || sign !== 'emptied' || !victim.hasPayers) return false
  return -(change.usd ?? 0) >= leastUsdOfForgery && isPaidInStrangeTokens(party, holdings)
}

/** Returns whether all that a contract got has no price, and is far more of that token than it ever held or paid. */
function isPaidInStrangeTokens({ address, changes }: Party, holdings: Holdings): boolean {
  const received = changes.filter(({ amount }) => amount > 0)
  const isStrange = ({ token, amount, usd }: Change) => {
    if (token === undefined || usd !== undefined || isSameAddress(token, address)) return false
    const { balance, largestSent } = holdings.holdingOf(address, token)
    return amount >= unusualWithdrawal * Math.max(balance, largestSent)
  }
  return received.length > 0 && received.every(isStrange)
}

/** Returns whether a keeper has a strategy invest money: the strategy gets new shares, and neither keeps any money. */
function isInvested(recipient: Address, event: ChainEvent, { history }: Surroundings): boolean {
  const { sender, ledger, movements, wraps } = event
  if (sentBefore(event, history) <= maxSentByStranger || wraps.length > 0) return false
  const strategy = partyIn(ledger, recipient)
  if (strategy === undefined || strategy.gainedUsd > 0 || partyIn(ledger, sender) !== undefined) return false
  return movements.some(
    ({ from, to, token }) => isVoid(from) && isSameAddress(to, recipient) && netOf(strategy, token) > 0,
  )
}

function evidenceOf(theft: Theft, event: ChainEvent, surroundings: Surroundings): Evidence {
  const { payout, change, size } = theft
  const { from: contract, to, token, amount } = payout
  const thief = event.subject.transaction.isSenderAssumed ? undefined : event.sender
  const harm = Math.min(
    harmOfLoss(theft, surroundings),
    mostHarmToHoldings(theft, surroundings),
    mostHarmOfEvidence(theft, event),
    mostHarmOf(payout, event, surroundings),
  )
  return {
    actor: size.copies > 0.5 ? contract : event.sender,
    suspicion: 4,
    harm,
    lossUsd: stolenTokensUsd(theft) ?? (change.usd && -change.usd),
    roles: { victim: contract, thief, [recipientRole(payout)]: to, token },
    otherRecipients: otherRecipientsOf(payout, event),
    movement: { amount, token },
    explain: (amountText) =>
      `${shortAddress(contract)} lost ${amountText({ amount, token })}, ${sizeText(theft)}, ${recipientText(payout, event)}${circumstancesText(theft)}.`,
  }
}

/** Returns the value of all parts of a theft; `undefined` for coins and for tokens without a price. */
function stolenTokensUsd({ change, payout, size }: ContractLoss): number | undefined {
  return payout.token === undefined || change.usd === undefined ? undefined : (-change.usd * size.total) / payout.amount
}

function harmOfCoins({ token, amount }: Movement, { history }: Surroundings): number {
  return token === undefined ? harmOf(history, amount) : 0
}

function hasManyVictims({ victim }: ContractLoss): boolean {
  return victim.hasNewControl || victim.users >= manyVictims - 0.5
}

/** Returns the damage by the number of victims. The value of tokens may lower it, or raise it by one level. */
function harmOfLoss(loss: ContractLoss, surroundings: Surroundings): number {
  const breadth = Number(loss.victim.kind !== 'private') + Number(hasManyVictims(loss))
  const harm = 1 + Math.max(harmOfCoins(loss.payout, surroundings), breadth)
  const usd = stolenTokensUsd(loss)
  return usd === undefined ? harm : Math.min(harmOfUsd(usd, hasManyVictims(loss)), harm + 1)
}

/** Limits the damage if a minor asset leaves. A bridge or an exchange holds many tokens, and often pays out most of one. */
function mostHarmToHoldings(theft: Theft, { holdings }: Surroundings): number {
  const { party, victim, size, sign } = theft
  const heldUsd = holdings.dollarsOf(party.address)
  const usd = stolenTokensUsd(theft)
  const isMinor = heldUsd >= lossLevels.large && Math.max(party.lostUsd, usd ?? 0) < heldUsd / 4
  const isCopied = size.copies > 1.5 && usd !== undefined
  if (!isMinor || victim.hasNewControl || isCopied) return 3
  return sign === 'emptied' && !size.hasUsualPayouts ? 2 : 1
}

/** Limits the damage if the evidence leaves room for doubt. */
function mostHarmOfEvidence({ party, victim, sender, sign, hasForgedPayment }: Theft, event: ChainEvent): number {
  const isSigned = isSameAddress(party.address, event.target) && event.selector === execTransaction
  // Owners empty their Safe on purpose. A thief with their keys sends from a new address.
  if (isSigned && !victim.hasNewControl) return sender === 'throwaway' ? 2 : 1
  return hasForgedPayment || sign === 'raid' ? 2 : 3
}

function sizeText({ sign, size }: Theft): string {
  if (sign === 'excess' || sign === 'unusual')
    return `over ${sign === 'excess' ? excessPayout : unusualWithdrawal} times as much as it had paid or been seen to hold`
  const copies = size.copies > 0.5 ? `with ${Math.round(size.copies)} more of that size ` : ''
  return `${copies}${shareText(size.share, size.realBalance)}`
}

function circumstancesText({ victim, hasForgedPayment }: Theft): string {
  return [
    hasForgedPayment ? ', for far more tokens without a price than it had dealt in' : '',
    victim.kind === 'shared' ? `; ${Math.round(victim.users)} addresses use it` : '',
    victim.hasNewControl ? '; its owner or program changed within a day' : '',
  ].join('')
}
