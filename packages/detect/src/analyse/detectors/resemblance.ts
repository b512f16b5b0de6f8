import { isService } from '../history/account.ts'
import { type Address, isSameAddress, shortAddresses } from '../history/address.ts'
import { type ChainEvent, isDust } from '../history/chain-event.ts'
import type { Movement } from '../history/movement.ts'
import type { Surroundings } from './detector.ts'
import { agoText } from './words.ts'

/** Suspicion for each common hex digit. */
const perDigit = Math.log10(16)
const minSuspicion = 3
/** Suspicion to subtract for ordinary payments, which are 100 times as common as dust. */
const usualPayment = 2

export interface Resemblance {
  readonly suspicion: number
  readonly original: Address
  /** Names both addresses and the wallet's history with the original. */
  readonly text: string
}

/** Finds an address known to the wallet that the stranger resembles more than by chance. */
export function findResemblance(options: {
  readonly event: ChainEvent
  readonly movement: Movement
  readonly surroundings: Surroundings
  readonly wallet: Address
  readonly stranger: Address
  /** Whether the wallet pays by its own will; by default, whether it sends the transaction. */
  readonly isPayment?: boolean
}): Resemblance | undefined {
  const { event, movement, surroundings, wallet, stranger, isPayment = isSameAddress(event.sender, wallet) } = options
  const { history, trust, assets, isOwn } = surroundings
  const { recipients, senders, payments } = history.accountOf(wallet)
  if (recipients + senders === 0) return undefined
  const relation = history.relationOf(wallet, stranger)
  if (relation !== undefined && !isPayment) return undefined
  const known = history.lookAlikeOf(wallet, stranger)
  if (known === undefined) return undefined
  if (relation !== undefined) {
    // The wallet knows both. The original is the one that it trusts, or else the one that it paid first.
    const isPaidFirst = known.relation.paid > 0 && known.relation.firstAt < relation.firstAt
    const isOriginal = isPaidFirst || trust.covers({ ...movement, to: known.address }, assets)
    if (!isOriginal || trust.covers(movement, assets)) return undefined
  }
  // An imitation is usually younger than the original, but a few transactions cost its owner little.
  const account = history.accountOf(stranger)
  const isConvincing = isPayment && known.relation.paid > 0 && (isOwn(wallet) || !isService(account))
  if (account.earlierSent > history.accountOf(known.address).earlierSent && !isConvincing) return undefined
  // Dust from a stranger is unusual, and so are transfers that the owner did not send.
  const isUsual =
    isSameAddress(movement.from, isPayment ? wallet : event.sender) && (isPayment || !isDust(movement, event))
  // The counts of peers decay within days, but any address that the wallet has ever paid can match by chance.
  const candidates = Math.max(recipients + senders, payments)
  const suspicion = perDigit * known.digits - Math.log10(1 + candidates) - (isUsual ? usualPayment : 0)
  if (suspicion < minSuspicion) return undefined
  const { paid, paidAt, firstAt } = known.relation
  const when = agoText({ from: paid > 0 ? paidAt : firstAt, to: event.atSeconds })
  const [like, original] = shortAddresses(stranger, known.address)
  const dealings = paid > 0 ? 'which this wallet paid' : 'which paid this wallet'
  const text = `${like}, an address that resembles ${original}, ${dealings} ${when}`
  return { suspicion, original: history.inFull(wallet, known.address), text }
}
