import { addressZero, isSameAddress, shortAddress } from '../history/address.ts'
import type { Detector } from './detector.ts'

/** Minimum number of earlier transfers, which show the usual amounts. */
const minTransfers = 10
const minRatio = 100
/** The same for tokens that somebody sends and cannot have, because a contract miscalculated. */
const minRatioOfSent = 1e9
const leastSent = 1e30

/** Detects that far more of a token in use is created or sent than anyone ever moved, as with a stolen key or a bug. */
export const excessMint: Detector = {
  name: 'excess-mint',
  nextStep: 'Ask the issuer; if the tokens are forged, stop trades and loans against them.',
  inspect({ movements, sender }, { holdings }) {
    for (const { from, token, amount } of movements) {
      const isCreated = isSameAddress(from, addressZero)
      if (token === undefined || (amount < leastSent && !isCreated)) continue
      const { balance: transfers, largestSent: largest } = holdings.holdingOf(token, addressZero)
      if (transfers < minTransfers || amount < (isCreated ? minRatio : minRatioOfSent) * largest) continue
      return {
        actor: sender,
        suspicion: 1 + Math.log10(amount / largest),
        harm: 2,
        roles: { thief: sender, token },
        movement: { amount, token },
        explain: (amountText) =>
          `${shortAddress(sender)} ${isCreated ? 'created' : 'moved'} ${amountText({ amount, token })}, over ${(10 ** Math.floor(Math.log10(amount / largest))).toLocaleString('en')} times as many as anyone had moved at once.`,
      }
    }
    return undefined
  },
}
