import { type ChainEvent, realBalanceOf } from '../../history/chain-event.ts'
import { isVoid } from '../../history/ledger.ts'
import { type Detector, type Evidence, lossLevels, type Surroundings, sentBefore } from '../detector.ts'
import { isBarelyKnownExchange } from './busy-wallet.ts'
import { inspectCoins } from './wallet-coins.ts'
import { inspectTokens } from './wallet-tokens.ts'

/** Detects a wallet with a history of smaller payments that sends nearly all its coins or tokens to a new address. */
export const drainedWallet: Detector = {
  name: 'drained-wallet',
  nextStep: 'Ask the owner whether this was intended; if not, move what is left to a new wallet.',
  inspect(event, surroundings) {
    const { movements, selector } = event
    const [movement] = movements
    if (movement === undefined || isVoid(event.sender)) return undefined
    if (movement.token === undefined && selector !== '0x') return undefined
    const evidence = (movement.token === undefined ? inspectCoins : inspectTokens)(event, movement, surroundings)
    return evidence && limitedForExchanges(evidence, event, surroundings)
  },
}

/** Limits the severity for an exchange or an issuer, whose few observed payments show neither its habits nor its balance. */
function limitedForExchanges(evidence: Evidence, event: ChainEvent, { history, hasOwnLoss }: Surroundings): Evidence {
  const { payments } = history.accountOf(event.sender)
  if (!isBarelyKnownExchange({ payments, earlierSent: sentBefore(event, history) }) || hasOwnLoss(event))
    return evidence
  const { harm = 0, lossUsd = 0, movement } = evidence
  const isBalanceKnown = realBalanceOf(event, event.sender, movement?.token) !== undefined
  if (lossUsd >= (isBalanceKnown ? 1 : 10) * lossLevels.fortune) return evidence
  return { ...evidence, harm: Math.min(harm, lossUsd < lossLevels.fortune ? 1 : 2) }
}
