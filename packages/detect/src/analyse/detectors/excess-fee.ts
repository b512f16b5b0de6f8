import { shortAddress } from '../history/address.ts'
import { type Detector, harmOf } from './detector.ts'
import { coinsText } from './words.ts'

/** A fee above this share of all payments is a mistake, or blackmail with a stolen key. */
const maxShareOfLarger = 0.25
const leastFee = 0.05

/** Detects a fee that is larger than most payments, and no small part of the amount that it is paid for. */
export const excessFee: Detector = {
  name: 'excess-fee',
  nextStep: 'Stop the program that set the fee, and ask the producer of the block to return it.',
  inspect({ sender, paymentFee, subject }, { assets, history }) {
    // A call costs at least as much as a payment.
    const coins = Number(subject.transaction.valueWei) / 1e18
    if (paymentFee < leastFee || paymentFee < coins / 10 || history.shareOfLarger(paymentFee) > maxShareOfLarger)
      return undefined
    return {
      actor: sender,
      suspicion: 5,
      harm: 1 + harmOf(history, paymentFee),
      roles: { victim: sender },
      movement: { amount: paymentFee, token: undefined },
      explain: () =>
        `${shortAddress(sender)} paid a fee of at least ${coinsText(paymentFee, assets)} to send ${coinsText(coins, assets)}.`,
    }
  },
}
