import { isSameAddress, shortAddress } from '../../history/address.ts'
import type { ChainEvent } from '../../history/chain-event.ts'
import { type Change, isVoid, largestOf, netOf, type Party, partyIn } from '../../history/ledger.ts'
import type { Movement } from '../../history/movement.ts'
import { type Recipient, recipientsOf } from '../../history/recipients.ts'
import type { Surroundings } from '../detector.ts'
import { isFairPrice } from '../ordinary-business.ts'
import { minTransfersOfExploit, partyText } from '../profit.ts'
import { recipientsText } from '../words.ts'

/** The net loss of a contract in one asset, as one payment to its main recipient. */
export interface Payout extends Movement {
  /** Whether nothing shows the recipient. The coins may even have stayed in the contract. */
  readonly isGuessed?: boolean
}

/** Limits a payout with a guessed recipient to a suspicion, unless the user's money is at stake. */
export function mostHarmOf({ isGuessed }: Payout, event: ChainEvent, { hasOwnLoss }: Surroundings): number {
  return isGuessed && !hasOwnLoss(event) ? 1 : 3
}

export function recipientRole({ isGuessed }: Payout): string {
  return isGuessed ? 'guessed recipient' : 'recipient'
}

/** Returns the addresses that got a part of a payout, unless it passed through the main recipient. */
export function otherRecipientsOf(payout: Payout, event: ChainEvent): Recipient[] {
  const movements = event.movements.filter(({ to }) => !isSameAddress(to, payout.to))
  return recipientsOf(payout, { ...event, movements })
}

export function recipientText(payout: Payout, event: ChainEvent): string {
  const { to, isGuessed } = payout
  const recipients = [to, ...otherRecipientsOf(payout, event).map(({ address }) => address)]
  return isGuessed
    ? `by unwrapping; the recipient ${shortAddress(to)} is a guess, because only a trace shows whether the coins left`
    : `to ${recipientsText(recipients.map((address) => partyText(address, event)))}`
}

/** Returns a net loss as one payment to its main recipient; `undefined` if the tokens were destroyed or wrapped. */
export function payoutOf({ address: from }: Party, { token, amount }: Change, event: ChainEvent): Payout | undefined {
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

/** Returns whether the contract gets something in return, or the sender gives something or had paid in before. */
export function isPaidFor(
  contract: Party,
  loss: Change,
  event: ChainEvent,
  { history, holdings }: Surroundings,
): boolean {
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
