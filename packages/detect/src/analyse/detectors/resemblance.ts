import { type Address, isSameAddress, shortAddresses } from '../history/address.ts'
import { type ChainEvent, isDust } from '../history/chain-event.ts'
import type { History } from '../history/history.ts'
import type { Movement } from '../history/movement.ts'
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
  readonly history: History
  readonly wallet: Address
  readonly stranger: Address
}): Resemblance | undefined {
  const { event, movement, history, wallet, stranger } = options
  const { recipients, senders } = history.accountOf(wallet)
  // Most recipients are new. This check is faster than the search.
  if (recipients + senders === 0 || history.relationOf(wallet, stranger) !== undefined) return undefined
  const known = history.lookAlikeOf(wallet, stranger)
  // An imitation is younger than the original.
  if (known === undefined || history.accountOf(stranger).earlierSent > history.accountOf(known.address).earlierSent)
    return undefined
  // Dust from a stranger is unusual, and so are transfers that the owner did not send.
  const isUsual =
    isSameAddress(movement.from, event.sender) && (isSameAddress(event.sender, wallet) || !isDust(movement, event))
  const suspicion = perDigit * known.digits - Math.log10(1 + recipients + senders) - (isUsual ? usualPayment : 0)
  if (suspicion < minSuspicion) return undefined
  const { paid, paidAt, firstAt } = known.relation
  const when = agoText({ from: paid > 0 ? paidAt : firstAt, to: event.atSeconds })
  const [like, original] = shortAddresses(stranger, known.address)
  const relation = paid > 0 ? 'which this wallet paid' : 'which paid this wallet'
  const text = `${like}, an address that resembles ${original}, ${relation} ${when}`
  return { suspicion, original: history.inFull(wallet, known.address), text }
}
