import { addressPoisoning } from './address-poisoning.ts'
import { collector } from './collector.ts'
import { contractTakeover } from './contract-takeover.ts'
import type { Detector } from './detector.ts'
import { drainedContract } from './drains/drained-contract.ts'
import { drainedWallet } from './drains/drained-wallet.ts'
import { tokenDrain } from './drains/token-drain.ts'
import { dusting } from './dusting.ts'
import { excessFee } from './excess-fee.ts'
import { excessMint } from './excess-mint.ts'
import { fanOut } from './fan-out.ts'
import { flashLoan } from './flash-loan.ts'
import { mixerDeposit } from './mixer-deposit.ts'
import { mixerWithdrawal } from './mixer-withdrawal.ts'
import { limitedOnPartialExports } from './partial-exports.ts'
import { poisonedPayment } from './poisoned-payment.ts'
import { sandwich } from './sandwich.ts'
import { sweeper } from './sweeper.ts'
import { washTrading } from './wash-trading.ts'

/** All detectors. If several match a transaction, the most suspicious evidence counts. */
export const detectors: readonly Detector[] = [
  addressPoisoning,
  drainedWallet,
  tokenDrain,
  sweeper,
  dusting,
  fanOut,
  mixerDeposit,
  washTrading,
  sandwich,
  limitedOnPartialExports(flashLoan),
  poisonedPayment,
  mixerWithdrawal,
  limitedOnPartialExports(drainedContract),
  contractTakeover,
  collector,
  excessMint,
  excessFee,
]
