import { isSimulatedLookAlike } from '@windlass/interfaces/traffic-config'
import { isSameAddress, shortAddress } from '../history/address.ts'
import { isForgeable } from '../history/trust.ts'
import { type Detector, harmOf, harmOfUsd, lossLevels } from './detector.ts'
import { findResemblance } from './resemblance.ts'

/** Wallets make so many payments that some resemblances are coincidences. */
const minSuspicion = 3.5

/**
 * Detects successful address poisoning: a wallet pays an address that resembles a known one. This is rare, while
 * attempts are so frequent on some chains that they raise no alerts.
 */
export const poisonedPayment: Detector = {
  name: 'poisoned-payment',
  nextStep: 'Tell the sender at once, and ask the exchanges that the money reaches to freeze it.',
  inspect(event, surroundings) {
    const { history, assets, isListed } = surroundings
    const { sender, movements, subject } = event
    for (const movement of movements) {
      const { from, to, amount } = movement
      // A Safe pays in the transactions of its signers.
      const isPayment = isSameAddress(from, sender) || isListed(from)
      if (amount === 0 || !isPayment || isForgeable(movement, from, { event, history, assets })) continue
      const found = findResemblance({ event, movement, surroundings, wallet: from, stranger: to, isPayment })
      if (found === undefined || found.suspicion < minSuspicion) continue
      const isSimulated = isSimulatedLookAlike(subject.transaction.to ?? '')
      const lossUsd = movement.token && assets.usdOf(movement)
      const harm = movement.token === undefined ? 1 + harmOf(history, amount) : harmOfUsd(lossUsd ?? lossLevels.theft)
      return {
        actor: from,
        suspicion: found.suspicion,
        harm: isSimulated ? 0 : Math.max(1, harm),
        lossUsd: assets.usdOf(movement),
        roles: { victim: from, 'look-alike': to, original: found.original, token: movement.token },
        movement,
        explain: (amountText) =>
          `${shortAddress(from)} sent ${amountText(movement)} to ${found.text}.${isSimulated ? ' The traffic program of this stack simulated this attack.' : ''}`,
      }
    }
    return undefined
  },
}
