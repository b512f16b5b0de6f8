import { type Account, isUnused } from '../../history/account.ts'
import { addressZero, isSameAddress } from '../../history/address.ts'
import { isTokenCall } from '../../history/calls.ts'
import { type ChainEvent, realBalanceOf } from '../../history/chain-event.ts'
import type { Holdings } from '../../history/holdings.ts'
import type { Change, Party } from '../../history/ledger.ts'
import type { Movement } from '../../history/movement.ts'
import { hashOf } from '../../history/record-table.ts'
import { isSentByService, type Surroundings, sentBefore } from '../detector.ts'
import { maxSentByThrowaway, maxShareOfBalance } from '../profit.ts'
import { type Payout, payoutOf } from './payout.ts'

/** Minimum number of addresses that paid into the contract. */
export const minPayers = 3
/** Below 1, so that a theft in several parts is detected before the last one. */
export const minShareOfBalance = 0.7
/** Number of payments after which the usual amounts of a contract or a token are known. */
const minPayouts = 10
/** Tolerated difference between the amounts of repeated withdrawals. */
const tolerance = 0.02

/** The facts about the net loss of a contract in one asset. */
export interface ContractLoss {
  readonly party: Party
  readonly change: Change
  readonly payout: Payout
  readonly victim: Victim
  readonly recipient: RecipientFacts
  readonly size: Size
  /** By the number of transactions that the sender had sent. */
  readonly sender: 'throwaway' | 'established' | 'service'
}

interface Victim {
  readonly account: Account
  /** `shared`: several addresses use it. `treasury`: it has few users, and one of the largest holdings of a token. */
  readonly kind: 'shared' | 'treasury' | 'private'
  readonly users: number
  /** Whether several addresses have paid into it. */
  readonly hasPayers: boolean
  /** Whether its owner or program changed within a day. */
  readonly hasNewControl: boolean
}

interface RecipientFacts {
  /** Whether it has no past that counts. After a change of control, none does. */
  readonly isNew: boolean
  /** Whether the contract has dealt with it before. */
  readonly isKnownToVictim: boolean
  /** Whether it is new, and takes from the money of others without any earlier dealings with the contract. */
  readonly isOutsider: boolean
}

interface Size {
  /** The number of recent payouts of about this amount to other outsiders. */
  readonly copies: number
  /** This payout with its copies, and with what the recipient took before. */
  readonly total: number
  /** The share of `total` in the balance. */
  readonly share: number
  readonly observedBalance: number
  /** The balance that a node has reported, for an asset with a price. */
  readonly realBalance: number | undefined
  /** Whether the observed balance covers `total`. If not, the contract had funds before the detector started. */
  readonly isCovered: boolean
  readonly largestPayout: number
  /** Whether enough payouts were seen for the largest to be a measure. */
  readonly hasUsualPayouts: boolean
}

/**
 * Collects the facts about a loss, and counts it towards later copies. Returns `undefined` if the parties alone rule out
 * a theft.
 */
export function contractLossOf(
  party: Party,
  change: Change,
  event: ChainEvent,
  surroundings: Surroundings,
): ContractLoss | undefined {
  const { history } = surroundings
  const isCalled = isSameAddress(party.address, event.target)
  // A direct call of a token spends an approval, which `token-drain` judges.
  if (event.target !== undefined && !isCalled && isTokenCall(event.selector)) return undefined
  const account = history.accountOf(party.address)
  if (account.isWallet || account.firstSeenAt === 0) return undefined
  const payout = payoutOf(party, change, event)
  if (payout === undefined) return undefined
  const sender = senderOf(event, surroundings)
  const isToSender = isSameAddress(payout.to, event.sender)
  // Exchanges and bots have contracts pay their customers.
  if (sender === 'service' && !isToSender) return undefined
  const victim = victimOf(account, payout, event, surroundings)
  // Protocols move money between their own contracts.
  if (victim.kind === 'private' && !victim.hasNewControl && !isCalled) return undefined
  const recipient = recipientOf(payout, victim, surroundings)
  // A thief takes the money, or sends it to a new address.
  if (!isToSender && !isSameAddress(payout.to, event.target) && !recipient.isNew) return undefined
  const size = sizeOf({ change, payout, victim, recipient }, event, surroundings)
  return { party, change, payout, victim, recipient, size, sender }
}

function senderOf(event: ChainEvent, { history }: Surroundings): ContractLoss['sender'] {
  if (isSentByService(event, history)) return 'service'
  return sentBefore(event, history) <= maxSentByThrowaway ? 'throwaway' : 'established'
}

function victimOf(account: Account, payout: Payout, event: ChainEvent, { history, holdings }: Surroundings): Victim {
  // Buyers pay into a pool through an exchange, so only what they received shows their number.
  const users = Math.max(account.senders, account.recipients)
  const isShared = users >= minPayers - 0.5
  return {
    account,
    kind: isShared ? 'shared' : isLargestHolding(payout, event, holdings) ? 'treasury' : 'private',
    users,
    hasPayers: account.senders >= minPayers - 0.5,
    hasNewControl: history.hasNewControl(payout.from, event),
  }
}

function recipientOf({ from, to }: Payout, victim: Victim, { history, isOwn }: Surroundings): RecipientFacts {
  const isKnownToVictim = history.relationOf(from, to) !== undefined
  // Anyone can make an address look used, so the user's contract must know it.
  const isNew = victim.hasNewControl || isUnused(history.accountOf(to)) || (isOwn(from) && !isKnownToVictim)
  return { isNew, isKnownToVictim, isOutsider: isNew && !isKnownToVictim && victim.hasPayers }
}

function sizeOf(
  { change, payout, victim, recipient }: Pick<ContractLoss, 'change' | 'payout' | 'victim' | 'recipient'>,
  event: ChainEvent,
  surroundings: Surroundings,
): Size {
  const { history, holdings, repeat } = surroundings
  const { from, to, token, amount } = payout
  const { balance, largestSent } =
    token === undefined
      ? { balance: victim.account.balance, largestSent: history.paidBefore(from, to).largest }
      : holdings.holdingOf(from, token)
  // If a call works for everybody, strangers copy it. Those who claim a gift do the same, but only one paid for it.
  const copies = recipient.isOutsider
    ? repeat(from, hashOf(token?.tail ?? 0, Math.round(10 * Math.log(amount)))).count - 1
    : 0
  const taken = amount * copies + takenBefore(payout, surroundings)
  const total = taken + amount
  // The last claim of an airdrop empties a contract too. `inspectLostShare` judges reported balances without a price.
  const realBalance = change.usd === undefined ? undefined : realBalanceOf(event, from, token)
  return {
    copies,
    total,
    share: total / (taken + (realBalance ?? balance)),
    observedBalance: balance,
    realBalance,
    isCovered: balance > 0 && total / (taken + balance) <= maxShareOfBalance,
    largestPayout: largestSent,
    hasUsualPayouts: victim.account.payments >= minPayouts && largestSent > 0,
  }
}

/** Returns whether as much of a token in use moves as ever, and not to the caller of its holder, as after vesting. */
function isLargestHolding({ from, to, token, amount }: Movement, event: ChainEvent, holdings: Holdings): boolean {
  if (token === undefined || (isSameAddress(from, event.target) && isSameAddress(to, event.sender))) return false
  const { balance: transfers, largestSent } = holdings.holdingOf(token, addressZero)
  // Non-fungible tokens all have the amount 1. Money that only passes through is no holding.
  const isHeld = amount > 1 && holdings.holdingOf(from, token).receivedAt < event.atSeconds
  return transfers >= minPayouts && amount >= minShareOfBalance * largestSent && isHeld
}

/** Returns what the recipient took in earlier transactions: equal amounts, or all it holds if no other paid it. */
function takenBefore({ from, to, token, amount }: Movement, { history, holdings }: Surroundings): number {
  const before = history.relationOf(from, to)
  if (before === undefined || before.paid === 0) return 0
  if (Math.abs(before.amount - amount) <= tolerance * amount) return amount * before.paid
  return token !== undefined && history.accountOf(to).senders < 1.5 ? holdings.holdingOf(to, token).balance : 0
}
