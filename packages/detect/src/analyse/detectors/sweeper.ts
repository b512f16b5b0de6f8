import { isService } from '../history/account.ts'
import { isSameAddress, shortAddress } from '../history/address.ts'
import { isDust } from '../history/chain-event.ts'
import { type Detector, isToStranger, manyVictims } from './detector.ts'
import { minutesText } from './words.ts'

const minWallets = 4
/** Minimum age of emptied wallets that had sent nothing before. Single-use addresses are younger. */
const minAgeSeconds = 300
/** An address with more recipients is not a victim but a business that pays customers. */
const maxRecipients = 10

/** Detects sweepers: an address collects the complete balances of several wallets. */
export const sweeper: Detector = {
  name: 'sweeper',
  nextStep: 'Ask the owners of the wallets how their keys leaked, and move what is left.',
  inspect(event, surroundings) {
    const { history, holdings, repeat } = surroundings
    const { sender, movements, selector, atSeconds } = event
    const [movement] = movements
    if (movement === undefined || movements.length > 1 || !isSameAddress(movement.from, sender)) return undefined
    const { amount, to, token } = movement
    if (token === undefined && selector !== '0x') return undefined
    const isKnown = history.relationOf(sender, to) !== undefined && !isToStranger(movement, surroundings)
    if (isDust(movement, event) || isKnown) return undefined
    const wallet = history.accountOf(sender)
    // An address without other payments may be a deposit address of an exchange, which is emptied regularly.
    if (wallet.sent === 0 || (wallet.earlierSent === 0 && atSeconds - wallet.firstSeenAt < minAgeSeconds))
      return undefined
    if (isService(wallet) || wallet.recipients > maxRecipients || isSameAddress(sender, to)) return undefined
    const balance = token === undefined ? wallet.balance : holdings.holdingOf(sender, token).balance
    // Without an observed deposit, the wallet may hold more of the token.
    if (amount < 0.9 * balance || (token !== undefined && balance === 0)) return undefined
    const { count, startedAt } = repeat(to)
    if (count < minWallets - 0.5 || count < history.accountOf(to).received / 2) return undefined
    return {
      actor: to,
      suspicion: 1 + count / 2,
      harm: count >= manyVictims - 0.5 ? 2 : 1,
      roles: { victim: sender, thief: to, token },
      movement,
      explain: (amountText) =>
        `${shortAddress(to)} collected money from ${Math.round(count)} wallets within ${minutesText({ from: startedAt, to: atSeconds })}, last ${amountText(movement)} from ${shortAddress(sender)}.`,
    }
  },
}
