import { isService, isUnused } from '../history/account.ts'
import { addressZero, isSameAddress, parseHex, shortAddress } from '../history/address.ts'
import { callWordsOf } from '../history/call-words.ts'
import { type ChainEvent, mayTrade } from '../history/chain-event.ts'
import type { Holdings } from '../history/holdings.ts'
import type { Movement } from '../history/movement.ts'
import { hashOf } from '../history/record-table.ts'
import { type Detector, type Evidence, harmOf, inspectEach, manyVictims, type Surroundings } from './detector.ts'
import { minutesText } from './words.ts'

/** Minimum number of addresses that paid into the contract. */
const minPayers = 3
/** Below 1, so that a theft in several parts is detected before the last one. */
const minShareOfBalance = 0.7
/** Amounts above the observed balance show that the balance is not known. */
const maxShareOfBalance = 1.05
/** Minimum ratio to the largest earlier withdrawal if the balance is not known. */
const unusualWithdrawal = 10
/** The same if the recipient was known before, for a contract with at least as many payments. */
const excessPayout = 100
const minPayouts = 10
/** Tolerated difference between the amounts of repeated withdrawals. */
const tolerance = 0.02
const minCalls = 3
/** A smaller share of what a contract holds of a token pays for nothing. */
const negligibleShare = 1e-6
/** Thieves use new addresses, bots old ones. */
const maxEarlierSent = 20
const maxCallsOfProgram = 30
/** Withdrawing in a loop takes more gas than a withdrawal. */
const minGasOfLoop = 500_000n

/** Detects that a contract pays out nearly everything, or far more than ever before, and gets nothing for it. */
export const drainedContract: Detector = {
  name: 'drained-contract',
  nextStep: 'Pause the contract if it can be paused, and tell its operators at once.',
  inspect(event, surroundings) {
    const isUnseen = event.subject.transaction.logs === undefined && mayTrade(event)
    return isUnseen ? repeatedCalls(event, surroundings) : inspectEach(event, surroundings, inspectPayout)
  },
}

function inspectPayout(movement: Movement, event: ChainEvent, surroundings: Surroundings): Evidence | undefined {
  const { history, holdings, repeat } = surroundings
  const { sender, target } = event
  const { from: contract, to, token } = movement
  if (movement.amount === 0 || isSameAddress(contract, sender)) return undefined
  const isCalled = isSameAddress(contract, target)
  if (target !== undefined && !isCalled && !mayTrade(event)) return undefined
  // Bots trade all the time; they can only be paid too much.
  const isBusy = isService(history.accountOf(sender))
  if (isBusy && !isSameAddress(to, sender)) return undefined
  const account = history.accountOf(contract)
  if (account.isWallet) return undefined
  // Buyers pay into a pool through an exchange, so only what they received shows their number.
  const users = Math.max(account.senders, account.recipients)
  const isShared = users >= minPayers - 0.5
  const isChanged = history.hasNewControl(contract, event)
  const isTreasury = !isShared && isLargestHolding(movement, event, holdings)
  if (!isShared && !isChanged && !isCalled && !isTreasury) return undefined
  const isTaker = isSameAddress(to, sender) || isSameAddress(to, target)
  const isNewAddress = isChanged || isUnused(history.accountOf(to))
  if (!isTaker && !isNewAddress) return undefined
  const amount = isTaker ? netAmountOf(movement, event) : movement.amount
  if (amount <= 0) return undefined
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
  const share = (taken + amount) / (taken + balance)
  // A contract that pays more than it was seen to receive had a balance before the detector started.
  const isBalanceKnown = balance > 0 && share <= maxShareOfBalance
  const hasPayouts = account.payments >= minPayouts && largestSent > 0
  const isExcess = hasPayouts && amount >= excessPayout * largestSent
  const usual = largestSent > 0 ? largestSent : balance
  const isComparable = hasPayouts || (!isBalanceKnown && (hasPayers || isChanged))
  const isUnusual = isComparable && isNewAddress && usual > 0 && amount >= unusualWithdrawal * usual
  const isEmptied = !isExcess && isBalanceKnown && share >= minShareOfBalance
  if (!isExcess && (isBusy || !(isEmptied || isUnusual))) return undefined
  const coinHarm = token === undefined ? harmOf(history, amount) : 0
  // The wallet of one owner is emptied on purpose, too: it takes a fortune, or much more than it used to pay.
  const isFortune = isTreasury || coinHarm > 0 || (largestSent > 0 && amount >= unusualWithdrawal * largestSent)
  if (!isShared && !isChanged && !(isEmptied && isFortune && before === undefined)) return undefined
  if (isPaidFor({ ...movement, amount }, event, surroundings)) return undefined
  return {
    actor: copies > 0.5 ? contract : sender,
    suspicion: 4,
    harm: 1 + Math.max(coinHarm, Number(isShared || isTreasury) + Number(isChanged || users >= manyVictims - 0.5)),
    roles: { victim: contract, thief: sender, recipient: to, token },
    movement: { amount, token },
    explain(amountText) {
      const [loot, place] = [amountText({ amount, token }), shortAddress(contract)]
      const what = isEmptied
        ? `${copies > 0.5 ? `and ${Math.round(copies)} others ` : ''}took ${loot} out of ${place}, ${Math.round(100 * Math.min(1, share))} % of what it held`
        : `took ${loot} out of ${place}, over ${isExcess ? excessPayout : unusualWithdrawal} times as many as anyone before`
      return `${shortAddress(sender)} ${what}${isShared ? `; ${Math.round(users)} addresses use it` : ''}${isChanged ? '; its owner or program changed within a day' : ''}.`
    },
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

/** Returns all that a transaction moves in this way, less what the contract gets of the same token, as for a loan. */
function netAmountOf({ from, to, token }: Movement, { movements }: ChainEvent): number {
  let sum = 0
  for (const one of movements) {
    if (!isSameAddress(one.token, token)) continue
    if (isSameAddress(one.to, from)) sum -= one.amount
    else if (isSameAddress(one.from, from) && isSameAddress(one.to, to)) sum += one.amount
  }
  return sum
}

/** Returns what the recipient took in earlier transactions: equal amounts, or all it holds if no other paid it. */
function takenBefore({ from, to, token, amount }: Movement, { history, holdings }: Surroundings): number {
  const before = history.relationOf(from, to)
  if (before === undefined || before.paid === 0) return 0
  if (Math.abs(before.amount - amount) <= tolerance * amount) return amount * before.paid
  return token !== undefined && history.accountOf(to).senders < 1.5 ? holdings.holdingOf(to, token).balance : 0
}

/** Returns whether the contract gets something in return, or had got it from the sender. */
function isPaidFor({ from, token, amount }: Movement, event: ChainEvent, { history, holdings }: Surroundings): boolean {
  const returned = event.movements.filter((one) => isSameAddress(one.to, from))
  if (returned.length === 0) return (history.relationOf(event.sender, from)?.amount ?? 0) > amount / 2
  return returned.some((one) => {
    if (isSameAddress(one.token, token)) return one.amount > amount
    // Shares in a pool are tokens of the pool itself.
    if (isSameAddress(one.token, from)) return false
    return one.token === undefined || one.amount >= negligibleShare * holdings.holdingOf(from, one.token).balance
  })
}

/** Without logs, payments by contracts are invisible, but not the repeated calls that they take. */
function repeatedCalls(event: ChainEvent, { history, repeat }: Surroundings): Evidence | undefined {
  const { sender, target, subject, atSeconds } = event
  const { valueWei, gas, input = '0x' } = subject.transaction
  if (target === undefined || valueWei > 0n || gas < minGasOfLoop) return undefined
  if (history.accountOf(sender).earlierSent > maxEarlierSent) return undefined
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
