import { isSameAddress, parseHex, shortAddress } from '../../history/address.ts'
import { callWordsOf } from '../../history/call-words.ts'
import { execTransaction } from '../../history/calls.ts'
import { type ChainEvent, mayTrade, realBalanceOf } from '../../history/chain-event.ts'
import { type Change, largestOf, netOf, type Party, partyIn } from '../../history/ledger.ts'
import { hashOf } from '../../history/record-table.ts'
import {
  type Detector,
  type Evidence,
  harmOfUsd,
  lossLevels,
  type Surroundings,
  sentBefore,
  weightOf,
} from '../detector.ts'
import { inspectLostShare } from '../lost-share.ts'
import { unlessOrdinary } from '../ordinary-business.ts'
import { inspectOwnProgram } from '../own-program.ts'
import { maxCallsOfProgram, maxSentByThrowaway } from '../profit.ts'
import { inspectProfit } from '../unearned-profit.ts'
import { minutesText, percentText } from '../words.ts'
import { minPayers, minShareOfBalance } from './contract-loss.ts'
import { inspectLoss } from './contract-theft.ts'
import { isPaidFor, mostHarmOf, otherRecipientsOf, payoutOf, recipientRole, recipientText } from './payout.ts'

const minCalls = 3
/** Withdrawing in a loop takes more gas than a withdrawal. */
const minGasOfLoop = 500_000n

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

/** Detects that a robbed contract loses another token to the same thief, whatever is known about that balance. */
function inspectFurtherTheft(event: ChainEvent, { thefts, assets }: Surroundings): Evidence | undefined {
  const { sender, movements, ledger, atSeconds } = event
  for (const movement of movements) {
    const { from: victim, to: recipient, token } = movement
    if (!thefts.isFurther({ victim, recipient, token, atSeconds })) continue
    const party = partyIn(ledger, victim)
    if (netOf(party, token) >= 0 || party?.changes.some(({ amount }) => amount > 0)) continue
    const lossUsd = assets.usdOf(movement)
    if (lossUsd !== undefined && lossUsd < lossLevels.theft) continue
    return {
      actor: sender,
      suspicion: 4,
      harm: lossUsd === undefined ? 2 : harmOfUsd(lossUsd),
      lossUsd,
      roles: { victim, thief: sender, recipient, token },
      movement,
      explain: (amountText) =>
        `${shortAddress(victim)} also lost ${amountText(movement)} to ${shortAddress(recipient)}, after an alert on its loss of another token to that address.`,
    }
  }
  return undefined
}
