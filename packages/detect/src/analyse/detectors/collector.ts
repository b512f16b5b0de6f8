import { shortAddress } from '../history/address.ts'
import { isDust, isPurchase } from '../history/chain-event.ts'
import { type Detector, harmOf } from './detector.ts'
import { minutesText, unseenAddress } from './words.ts'

const minPayers = 5
const manyPayers = 8
/** An exchange collects many deposits at once, so only one payment of each block counts. */
const minBlocks = 5
/**
 * Minimum number of payments that the address would have received before its first one, at the present rate. An address
 * with fewer may only be new to the detector.
 */
const minMissed = 20
/** Programs send all payments with the same gas price. */
const maxShareOfPrice = 0.8
/** At the start, every address is new to the detector. */
const minSilenceSeconds = 1_800
/** After a shorter silence, the alert is only a suspicion until a node confirms that the address is new. */
const convincingSilenceSeconds = 3 * minSilenceSeconds

/** Detects that many wallets pay a new address, as victims of a fraud or of blackmail do. */
export const collector: Detector = {
  name: 'collector',
  nextStep: 'Look up who announced the address; if it is a fraud, warn before others pay.',
  inspect(event, { history, observedSeconds, repeat }) {
    const { movements, sender, atSeconds } = event
    const [movement] = movements
    if (movement === undefined || movement.token !== undefined || isDust(movement, event)) return undefined
    // A contract that logs its payments sells or keeps something.
    if (event.subject.transaction.logs?.length) return undefined
    const { to } = movement
    const { senders, balance, firstSeenAt, seenAt } = history.accountOf(to)
    const seconds = atSeconds - firstSeenAt
    const silence = observedSeconds() - seconds
    if (firstSeenAt === 0 || seenAt === atSeconds || silence < minSilenceSeconds) return undefined
    if (history.relationOf(sender, to) !== undefined || isPurchase(event)) return undefined
    const payers = senders + 1
    // The address was still unknown at its first payment, which is not counted.
    const later = repeat(to).count
    const atPrice = repeat(to, Number(event.subject.transaction.gasPriceWei)).count
    if (later + 1 < minBlocks - 0.5 || payers < minPayers - 0.5) return undefined
    if (atPrice > maxShareOfPrice * later || (later * silence) / seconds < minMissed) return undefined
    const harm = payers >= manyPayers && harmOf(history, balance + movement.amount) > 0 ? 2 : 1
    return {
      actor: to,
      suspicion: Math.min(5, 1 + payers / 4),
      harm: silence >= convincingSilenceSeconds ? harm : 1,
      assumedNew: { address: to, harm },
      roles: { 'latest payer': sender, recipient: to },
      movement,
      explain: () =>
        `${shortAddress(to)}, ${unseenAddress}, was paid by ${Math.round(payers)} wallets within ${minutesText({ from: firstSeenAt, to: atSeconds })}, last by ${shortAddress(sender)}.`,
    }
  },
}
