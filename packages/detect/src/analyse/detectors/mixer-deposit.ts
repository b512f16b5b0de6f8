import { isService } from '../history/account.ts'
import { isSameAddress, shortAddress } from '../history/address.ts'
import { callWordsOf } from '../history/call-words.ts'
import { isTokenCall } from '../history/calls.ts'
import { type ChainEvent, isDust, isPurchase } from '../history/chain-event.ts'
import type { Movement } from '../history/movement.ts'
import type { Detector } from './detector.ts'

/** Minimum number of deposits whose amount is a power of ten. */
const minDeposits = 3
/** Minimum for other round amounts such as 0.5, which are also common prices. */
const minOtherDeposits = 8
/** Round amounts make up at least this share of the payments that a mixer receives. */
const minRoundShare = 0.8

/**
 * The keys of a recipient's counters. Each round amount has its own key, between -20,000 and 80,000, and the two totals have
 * arbitrary keys outside that range. The keys are part of the stored state, so they must not change.
 */
const counterKeys = {
  ofAmount: (amount: number) => Math.round(Math.log10(amount) * 1_000),
  allRoundAmounts: 1_000_000,
  allPowersOfTen: 1_000_001,
} as const

/** Detects deposits to a mixer: an address receives equal round amounts, which hides their owners. */
export const mixerDeposit: Detector = {
  name: 'mixer-deposit',
  nextStep: 'Trace where the deposits come from before they are mixed.',
  inspect(event, { history, repeat }) {
    const { movements } = event
    const [movement] = movements
    if (movement === undefined || isDust(movement, event) || !isDeposit(movement, event)) return undefined
    const { amount, to } = movement
    const digit = roundAmounts.get(amount)
    if (digit === undefined) return undefined
    const equalCount = repeat(to, counterKeys.ofAmount(amount)).count
    const roundCount = repeat(to, counterKeys.allRoundAmounts).count
    // A mixer is a contract and has many users. Wallets collect round amounts too, and services pay them.
    if (isService(history.accountOf(event.sender)) || history.accountOf(to).isWallet) return undefined
    const isPowerOfTen = digit === 1
    // Some mixers accept several amounts. A deposit is a call with a commitment, not a plain payment.
    const powerCount = isPowerOfTen && event.selector !== '0x' ? repeat(to, counterKeys.allPowersOfTen).count : 0
    const hasEqualDeposits = reaches(equalCount, isPowerOfTen ? minDeposits : minOtherDeposits)
    if (!hasEqualDeposits && !reaches(powerCount, minDeposits)) return undefined
    if (roundCount < minRoundShare * history.accountOf(to).received) return undefined
    if (isPurchase(event) || namesOthers(event)) return undefined
    const count = hasEqualDeposits ? equalCount : powerCount
    return {
      actor: to,
      suspicion: 1 + count / 2,
      roles: { depositor: event.sender, mixer: to },
      movement,
      explain: (amountText) =>
        hasEqualDeposits
          ? `${shortAddress(to)} received ${Math.round(count)} equal deposits of ${amountText(movement)}, as a mixer does.`
          : `${shortAddress(to)} received ${Math.round(count)} deposits of round amounts such as ${amountText(movement)}, as a mixer does.`,
    }
  },
}

/** Compares a count after rounding it. Counts decay over time, so three recent deposits count as slightly less than 3. */
function reaches(count: number, minimum: number): boolean {
  return Math.round(count) >= minimum
}

/**
 * Returns whether a movement may be a deposit. Tokens must go to a contract: between wallets, round amounts are common.
 */
function isDeposit({ token, to }: Movement, { selector, target, movements }: ChainEvent): boolean {
  if (token === undefined) return true
  return movements.length === 1 && !isTokenCall(selector) && isSameAddress(to, target)
}

/** Returns whether a call names tokens and recipients, like a trade. A deposit names the pool at most. */
function namesOthers({ selector, subject }: ChainEvent): boolean {
  return selector !== '0x' && callWordsOf(subject.transaction.input ?? '0x').addresses.length > 1
}

/** Maps each amount with one significant digit, from 1e-20 to 9e79, to that digit. */
const roundAmounts: ReadonlyMap<number, number> = new Map(
  Array.from({ length: 100 }, (_, power) =>
    Array.from({ length: 9 }, (_, index): [number, number] => [Number(`${index + 1}e${power - 20}`), index + 1]),
  ).flat(),
)
