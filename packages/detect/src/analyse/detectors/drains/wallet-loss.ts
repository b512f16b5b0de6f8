import { isUnused } from '../../history/account.ts'
import type { ChainEvent } from '../../history/chain-event.ts'
import type { Movement } from '../../history/movement.ts'
import { isToStranger, type Surroundings } from '../detector.ts'
import { unseenAddress } from '../words.ts'

/** Below 1, so that a theft in several parts is detected before the last one. */
export const minShareOfBalance = 0.7
/** Minimum ratio of the loss to the largest earlier payment. */
export const unusualLoss = 5
/** Minimum ratio to the largest earlier payment for the first part of a loss in several parts. */
export const unusualPart = 2
/** Funds that leave sooner only pass through. */
export const minPauseSeconds = 300
/** A regular recipient has got this many payments, the first of them this long ago. */
const regular = { payments: 3, seconds: 3 * 86_400 }

/** The recipients that may be thieves, with the words for them. */
export const suspectRecipients = {
  new: unseenAddress,
  untrusted: 'an address that it has not trusted with such an amount',
} as const

export type SuspectRecipient = keyof typeof suspectRecipients

/** Returns why the recipient of a payment may be a thief, if it may. */
export function suspectRecipientOf(
  payment: Movement,
  event: ChainEvent,
  surroundings: Surroundings,
): SuspectRecipient | undefined {
  if (isNewRecipient(payment, event, surroundings)) return 'new'
  return isToStranger(payment, surroundings) ? 'untrusted' : undefined
}

/** Returns whether a recipient looks unused, and is no regular one of a listed wallet, such as its custodian. */
function isNewRecipient(
  { from, to }: Movement,
  { atSeconds }: ChainEvent,
  { history, isListed }: Surroundings,
): boolean {
  if (!isUnused(history.accountOf(to))) return false
  const relation = isListed(from) ? history.relationOf(from, to) : undefined
  return relation === undefined || relation.paid < regular.payments || atSeconds - relation.firstAt < regular.seconds
}
