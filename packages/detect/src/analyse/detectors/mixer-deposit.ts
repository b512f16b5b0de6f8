import { isService } from '../history/account.ts'
import { isSameAddress, shortAddress } from '../history/address.ts'
import { callWordsOf } from '../history/call-words.ts'
import { isTokenCall } from '../history/calls.ts'
import { type ChainEvent, isDust, isPurchase } from '../history/chain-event.ts'
import type { Movement } from '../history/movement.ts'
import type { Detector } from './detector.ts'

const minDeposits = 3
/** Minimum for other round amounts such as 0.5, which are also common prices. */
const minOtherDeposits = 8
const anyAmount = 1e6
const anyPowerOfTen = anyAmount + 1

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
    const equal = repeat(to, Math.round(Math.log10(amount) * 1_000)).count
    const round = repeat(to, anyAmount).count
    // A mixer is a contract and has many users. Wallets collect round amounts too, and services pay them.
    if (isService(history.accountOf(event.sender)) || history.accountOf(to).isWallet) return undefined
    const isPower = digit === 1
    // Some mixers accept several amounts. A deposit is a call with a commitment, not a plain payment.
    const mixed = isPower && event.selector !== '0x' ? repeat(to, anyPowerOfTen).count : 0
    const isEqual = equal >= (isPower ? minDeposits : minOtherDeposits) - 0.5
    if (!isEqual && mixed < minDeposits - 0.5) return undefined
    if (round < 0.8 * history.accountOf(to).received || isPurchase(event) || namesOthers(event)) return undefined
    const count = isEqual ? equal : mixed
    return {
      actor: to,
      suspicion: 1 + count / 2,
      roles: { depositor: event.sender, mixer: to },
      movement,
      explain: (amountText) =>
        isEqual
          ? `${shortAddress(to)} received ${Math.round(count)} equal deposits of ${amountText(movement)}, as a mixer does.`
          : `${shortAddress(to)} received ${Math.round(count)} deposits of round amounts such as ${amountText(movement)}, as a mixer does.`,
    }
  },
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

/** Amounts with one significant digit, with that digit. */
const roundAmounts: ReadonlyMap<number, number> = new Map(
  Array.from({ length: 100 }, (_, power) =>
    Array.from({ length: 9 }, (_, index): [number, number] => [Number(`${index + 1}e${power - 20}`), index + 1]),
  ).flat(),
)
