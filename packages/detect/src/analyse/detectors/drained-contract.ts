import { isUnused } from '../history/account.ts'
import { type Address, addressZero, isSameAddress, parseHex, shortAddress } from '../history/address.ts'
import { callWordsOf } from '../history/call-words.ts'
import { execTransaction, isTokenCall } from '../history/calls.ts'
import { type ChainEvent, mayTrade, realBalanceOf } from '../history/chain-event.ts'
import type { Holdings } from '../history/holdings.ts'
import { type Change, isVoid, largestOf, netOf, type Party, partyIn } from '../history/ledger.ts'
import type { Movement } from '../history/movement.ts'
import { type Recipient, recipientsOf } from '../history/recipients.ts'
import { hashOf } from '../history/record-table.ts'
import {
  type Detector,
  type Evidence,
  harmOf,
  harmOfUsd,
  isSentByService,
  lossLevels,
  manyVictims,
  type Surroundings,
  sentBefore,
  weightOf,
} from './detector.ts'
import { inspectFurtherTheft } from './further-theft.ts'
import { inspectLostShare } from './lost-share.ts'
import { isFairPrice, unlessOrdinary } from './ordinary-business.ts'
import { inspectOwnProgram } from './own-program.ts'
import {
  maxCallsOfProgram,
  maxSentByStranger,
  maxSentByThrowaway,
  maxShareOfBalance,
  minTransfersOfExploit,
  partyText,
} from './profit.ts'
import { inspectProfit } from './unearned-profit.ts'
import { minutesText, percentText, recipientsText, shareText } from './words.ts'

/** Minimum number of addresses that paid into the contract. */
const minPayers = 3
/** Below 1, so that a theft in several parts is detected before the last one. */
const minShareOfBalance = 0.7
/** Minimum share if a throwaway address takes a fortune, and far more than the contract ever paid. */
const minShareOfFortune = 0.2
/** Minimum share within a day after the owner or the program changed. */
const minShareAfterChange = 0.5
/** Minimum ratio to the largest earlier withdrawal if the balance is not known. */
const unusualWithdrawal = 10
/** Minimum ratio if the recipient was known before, for a contract with at least as many payments. */
const excessPayout = 100
const minPayouts = 10
/** Tolerated difference between the amounts of repeated withdrawals. */
const tolerance = 0.02
const minCalls = 3
/** Withdrawing in a loop takes more gas than a withdrawal. */
const minGasOfLoop = 500_000n
/** From this loss on, a payment in tokens that may be forged does not explain it. */
const leastUsdOfForgery = lossLevels.fortune / 10

/** Detects that a contract pays out nearly everything, or far more than ever before, and gets nothing for it. */
export const drainedContract: Detector = {
  name: 'drained-contract',
  nextStep: 'Pause the contract if it can be paused, and tell its operators at once.',
  inspect(event, surroundings) {
    const { logs, internalTransfers, isFailed, isSenderAssumed } = event.subject.transaction
    if (isFailed) return undefined
    if (logs === undefined && internalTransfers === undefined && mayTrade(event))
      return repeatedCalls(event, surroundings)
    const vetted = (evidence: Evidence | undefined) => unlessOrdinary(evidence, event, surroundings)
    const found = [vetted(inspectProfit(event, surroundings))]
    let emptied: Evidence | undefined
    for (const party of event.ledger)
      if (isSenderAssumed || !isSameAddress(party.address, event.sender))
        for (const change of party.changes)
          if (change.amount < 0) {
            found.push(vetted(inspectLoss(party, change, event, surroundings)))
            emptied ??= vetted(inspectEmptied(party, change, event, surroundings))
          }
    const best = largestOf(found, (one) => (one === undefined ? 0 : weightOf(one) + Math.log10(1 + (one.lossUsd ?? 0))))
    // The rules above describe a theft in more detail.
    if ((best?.harm ?? 0) >= 2) return best
    return (
      inspectFurtherTheft(event, surroundings) ??
      vetted(inspectOwnProgram(event, surroundings)) ??
      largestOf([emptied, inspectLostShare(event, surroundings)], (one) => one?.harm ?? 0) ??
      best
    )
  },
}

/** Compares the net loss of a contract in one token with its balance and with its earlier payments. */
function inspectLoss(
  party: Party,
  change: Change,
  event: ChainEvent,
  surroundings: Surroundings,
): Evidence | undefined {
  const { history, holdings, repeat } = surroundings
  const { sender, target } = event
  const { address: contract } = party
  const { token } = change
  const isCalled = isSameAddress(contract, target)
  if (target !== undefined && !isCalled && isTokenCall(event.selector)) return undefined
  const account = history.accountOf(contract)
  if (account.isWallet || account.firstSeenAt === 0) return undefined
  const movement = payoutOf(party, change, event)
  if (movement === undefined) return undefined
  const { to, amount } = movement
  // Bots trade all the time; they can only be paid too much.
  const isBusy = isSentByService(event, history)
  if (isBusy && !isSameAddress(to, sender)) return undefined
  // Buyers pay into a pool through an exchange, so only what they received shows their number.
  const users = Math.max(account.senders, account.recipients)
  const isShared = users >= minPayers - 0.5
  const isChanged = history.hasNewControl(contract, event)
  const isTreasury = !isShared && isLargestHolding(movement, event, holdings)
  if (!isShared && !isChanged && !isCalled && !isTreasury) return undefined
  const isTaker = isSameAddress(to, sender) || isSameAddress(to, target)
  // Anyone can make an address look used, so the user's contract must know it.
  const isOwnFirstPayout = surroundings.isOwn(contract) && history.relationOf(contract, to) === undefined
  const isNewAddress = isChanged || isUnused(history.accountOf(to)) || isOwnFirstPayout
  if (!isTaker && !isNewAddress) return undefined
  const { balance, largestSent } =
    token === undefined
      ? { balance: account.balance, largestSent: history.paidBefore(contract, to).largest }
      : holdings.holdingOf(contract, token)
  const before = history.relationOf(contract, to)
  const hasPayers = account.senders >= minPayers - 0.5
  // If a call works for everybody, strangers copy it. Those who claim a gift do the same, but only one paid for it.
  const isCopied = before === undefined && isNewAddress && hasPayers
  const copies = isCopied ? repeat(contract, hashOf(token?.tail ?? 0, Math.round(10 * Math.log(amount)))).count - 1 : 0
  const taken = amount * copies + takenBefore(movement, surroundings)
  // The last claim of an airdrop empties a contract too. `inspectLostShare` judges reported balances without a price.
  const realBalance = change.usd === undefined ? undefined : realBalanceOf(event, contract, token)
  const share = (taken + amount) / (taken + (realBalance ?? balance))
  // A contract that pays more than it was seen to receive had a balance before the detector started.
  const isObserved = balance > 0 && (taken + amount) / (taken + balance) <= maxShareOfBalance
  const isBalanceKnown = isObserved || realBalance !== undefined
  const hasPayouts = account.payments >= minPayouts && largestSent > 0
  const isExcess = hasPayouts && amount >= excessPayout * largestSent
  const usual = largestSent > 0 ? largestSent : balance
  const isComparable = hasPayouts || (!isObserved && (hasPayers || isChanged))
  const isUnusual = isComparable && isNewAddress && usual > 0 && amount >= unusualWithdrawal * usual
  const isEmptied = !isExcess && isBalanceKnown && share >= (isChanged ? minShareAfterChange : minShareOfBalance)
  const isThrowaway = sentBefore(event, history) <= maxSentByThrowaway
  const isFirstPayout = isThrowaway && isCopied && amount >= unusualWithdrawal * largestSent
  const isRaided =
    isFirstPayout && isBalanceKnown && share >= minShareOfFortune && -(change.usd ?? 0) >= lossLevels.fortune
  const isSuspect = isExcess || isEmptied || isUnusual
  if (!isExcess && (isBusy || !(isSuspect || isRaided))) return undefined
  const coinHarm = token === undefined ? harmOf(history, amount) : 0
  // The wallet of one owner is emptied on purpose, too: it takes a fortune, or much more than it used to pay.
  const isFortune = isTreasury || coinHarm > 0 || (largestSent > 0 && amount >= unusualWithdrawal * largestSent)
  if (!isShared && !isChanged && !(isEmptied && isFortune && before === undefined)) return undefined
  const isPaid = isPaidFor(party, change, event, surroundings)
  const mayBeForged = isThrowaway && isEmptied && hasPayers && -(change.usd ?? 0) >= leastUsdOfForgery
  if (isPaid && !(mayBeForged && isPaidInStrangeTokens(party, holdings))) return undefined
  if (!isChanged && isInvested(to, event, surroundings)) return undefined
  const hasManyVictims = isChanged || users >= manyVictims - 0.5
  const lossUsd =
    token === undefined || change.usd === undefined ? undefined : (-change.usd * (taken + amount)) / amount
  const byVictims = 1 + Math.max(coinHarm, Number(isShared || isTreasury) + Number(hasManyVictims))
  const harm = lossUsd === undefined ? byVictims : Math.min(harmOfUsd(lossUsd, hasManyVictims), byVictims + 1)
  // A bridge or an exchange holds many tokens, and often pays out most of a minor one.
  const heldUsd = holdings.dollarsOf(contract)
  const isMinor = !isChanged && heldUsd >= lossLevels.large && Math.max(party.lostUsd, lossUsd ?? 0) < heldUsd / 4
  const mostHarm = !isMinor || (copies > 1.5 && lossUsd !== undefined) ? 3 : isEmptied && !hasPayouts ? 2 : 1
  // Owners empty their Safe on purpose. A thief with their keys sends from a new address.
  const isSigned = isCalled && !isChanged && event.selector === execTransaction
  const { isSenderAssumed } = event.subject.transaction
  const harmByEvidence = isSigned ? 1 + Number(isThrowaway) : isPaid || !isSuspect ? 2 : 3
  return {
    actor: copies > 0.5 ? contract : sender,
    suspicion: 4,
    harm: Math.min(harm, mostHarm, harmByEvidence, mostHarmOf(movement, event, surroundings)),
    lossUsd: lossUsd ?? (change.usd && -change.usd),
    roles: { victim: contract, thief: isSenderAssumed ? undefined : sender, [recipientRole(movement)]: to, token },
    otherRecipients: otherRecipientsOf(movement, event),
    movement: { amount, token },
    explain(amountText) {
      const size =
        isEmptied || !isSuspect
          ? `${copies > 0.5 ? `with ${Math.round(copies)} more of that size ` : ''}${shareText(share, realBalance)}`
          : `over ${isExcess ? excessPayout : unusualWithdrawal} times as much as it had paid or been seen to hold`
      return `${shortAddress(contract)} lost ${amountText({ amount, token })}, ${size}, ${recipientText(movement, event)}${isPaid ? ', for far more tokens without a price than it had dealt in' : ''}${isShared ? `; ${Math.round(users)} addresses use it` : ''}${isChanged ? '; its owner or program changed within a day' : ''}.`
    },
  }
}

/** Detects, from the balance that a node tells, that a throwaway address empties a contract of which little was seen. */
function inspectEmptied(
  party: Party,
  change: Change,
  event: ChainEvent,
  surroundings: Surroundings,
): Evidence | undefined {
  const { history } = surroundings
  const { sender, target, selector } = event
  const { address: contract } = party
  const { token, usd = 0 } = change
  const share = -change.amount / (realBalanceOf(event, contract, token) ?? Infinity)
  if (share < minShareOfBalance || -usd < lossLevels.fortune / 10) return undefined
  if (sentBefore(event, history) > maxSentByThrowaway || selector === execTransaction) return undefined
  if (history.accountOf(contract).isWallet || history.relationOf(sender, contract) !== undefined) return undefined
  const movement = payoutOf(party, change, event)
  if (movement === undefined || isPaidFor(party, change, event, surroundings)) return undefined
  const { to } = movement
  if (!isSameAddress(to, sender) && !isSameAddress(to, target)) return undefined
  return {
    actor: sender,
    suspicion: 3,
    // The owner of a vesting contract does the same, so this must not page.
    harm: Math.min(2, mostHarmOf(movement, event, surroundings)),
    lossUsd: -usd,
    roles: { victim: contract, thief: sender, [recipientRole(movement)]: to, token },
    otherRecipients: otherRecipientsOf(movement, event),
    movement,
    explain: (amountText) =>
      `${shortAddress(contract)} lost ${amountText(movement)}, ${percentText(share)} of its balance, ${recipientText(movement, event)}; the sender had hardly been used, and gave nothing of that value.`,
  }
}

interface Payout extends Movement {
  /** Whether nothing shows the recipient. The coins may even have stayed in the contract. */
  readonly isGuessed?: boolean
}

/** Limits a payout with a guessed recipient to a suspicion, unless the user's money is at stake. */
function mostHarmOf({ isGuessed }: Payout, event: ChainEvent, { hasOwnLoss }: Surroundings): number {
  return isGuessed && !hasOwnLoss(event) ? 1 : 3
}

function recipientRole({ isGuessed }: Payout): string {
  return isGuessed ? 'guessed recipient' : 'recipient'
}

/** Returns the addresses that got a part of a payout, unless it passed through the main recipient. */
function otherRecipientsOf(payout: Payout, event: ChainEvent): Recipient[] {
  const movements = event.movements.filter(({ to }) => !isSameAddress(to, payout.to))
  return recipientsOf(payout, { ...event, movements })
}

function recipientText(payout: Payout, event: ChainEvent): string {
  const { to, isGuessed } = payout
  const recipients = [to, ...otherRecipientsOf(payout, event).map(({ address }) => address)]
  return isGuessed
    ? `by unwrapping; the recipient ${shortAddress(to)} is a guess, because only a trace shows whether the coins left`
    : `to ${recipientsText(recipients.map((address) => partyText(address, event)))}`
}

/** Returns a net loss as one payment to its main recipient; `undefined` if the tokens were destroyed or wrapped. */
function payoutOf({ address: from }: Party, { token, amount }: Change, event: ChainEvent): Payout | undefined {
  const paid = [...event.movements, ...event.wraps].filter(
    (one) => isSameAddress(one.from, from) && isSameAddress(one.token, token),
  )
  const largest = largestOf(paid, (one) => one.amount)
  if (largest === undefined) return undefined
  if (!isVoid(largest.to)) return { from, to: largest.to, token, amount: -amount }
  // Without a trace, the coins for unwrapped ether are taken to go to the caller.
  const isUnwrapped = event.wraps.includes(largest)
  const { internalTransfers } = event.subject.transaction
  if (!isUnwrapped) return undefined
  if (internalTransfers === undefined) return { from, to: event.sender, token, amount: -amount, isGuessed: true }
  const coins = event.movements.filter((one) => one.token === undefined && isSameAddress(one.from, from))
  const to = largestOf(coins, (one) => one.amount)?.to
  return to && { from, to, token, amount: -amount }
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

/** Returns whether the contract gets something in return, or the sender gives something or had paid in before. */
function isPaidFor(contract: Party, loss: Change, event: ChainEvent, { history, holdings }: Surroundings): boolean {
  const isFair = (payment: Change) => isFairPrice(payment, { victim: contract, change: loss }, holdings)
  // Shares in a pool are tokens of the pool itself.
  if (contract.changes.some((one) => one.amount > 0 && !isSameAddress(one.token, contract.address) && isFair(one)))
    return true
  const sender = partyIn(event.ledger, event.sender)
  if (sender?.changes.some((one) => one.amount < 0 && isFair(one))) return true
  // A borrower gets a token that records the debt.
  const isDebt = ({ from, to, token }: Movement) =>
    isVoid(from) && isSameAddress(to, event.sender) && netOf(sender, token) > 0
  if (event.movements.length < minTransfersOfExploit && event.movements.some(isDebt)) return true
  const isRepaid = event.movements.some((one) => isSameAddress(one.to, contract.address))
  return !isRepaid && (history.relationOf(event.sender, contract.address)?.amount ?? 0) > -loss.amount / 2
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

/** Without logs, payments by contracts are invisible, but not the repeated calls that they take. */
function repeatedCalls(event: ChainEvent, { history, repeat }: Surroundings): Evidence | undefined {
  const { sender, target, subject, atSeconds } = event
  const { valueWei, gas, input = '0x' } = subject.transaction
  if (target === undefined || valueWei > 0n || gas < minGasOfLoop) return undefined
  if (history.accountOf(sender).earlierSent > maxSentByThrowaway) return undefined
  // The thief may use a program, which gets the address of the contract.
  const isProgram = history.accountOf(target).calls <= maxCallsOfProgram
  const named = isProgram ? callWordsOf(input).addresses : []
  const contract = [target, ...named].find((address) => {
    const { isWallet, senders, balance } = history.accountOf(address)
    return !isWallet && balance > 0 && senders >= minPayers - 0.5
  })
  if (contract === undefined) return undefined
  // Trades differ in their amounts and deadlines.
  const { count, startedAt } = repeat(sender, hashOfInput(input))
  if (count < minCalls - 0.5) return undefined
  const { senders } = history.accountOf(contract)
  return {
    actor: sender,
    suspicion: 1.5 + count / 2,
    harm: 1,
    roles: { victim: contract, thief: sender },
    explain: () =>
      `${shortAddress(sender)} called ${shortAddress(contract)}, which holds money of ${Math.round(senders)} others, ${Math.round(count)} times in the same way and with much gas within ${minutesText({ from: startedAt, to: atSeconds })}.`,
  }
}

function hashOfInput(input: string): number {
  let hash = 0
  for (let at = 2; at < input.length; at += 12)
    hash = hashOf(hash, parseHex(input, at, Math.min(input.length, at + 12)))
  return hash
}
