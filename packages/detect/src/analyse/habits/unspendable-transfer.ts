import { ownerAmountText } from '../detectors/words.ts'
import type { Finding } from '../finding.ts'
import { addressZero, isSameAddress, shortAddress } from '../history/address.ts'
import type { Assets } from '../history/assets.ts'
import type { ChainEvent } from '../history/chain-event.ts'

/** `transfer` and `transferFrom`. Other functions burn tokens, or return them to their contract, on purpose. */
const transferSelectors: ReadonlySet<string> = new Set(['0xa9059cbb', '0x23b872dd'])

/** Finds a direct transfer of a token to address zero or to the token's own contract. Only a prediction can prevent it. */
export function unspendableTransfer({ selector, target, movements }: ChainEvent, assets: Assets): Finding | undefined {
  if (target === undefined || !transferSelectors.has(selector)) return undefined
  const ofToken = movements.filter(({ token, amount }) => amount > 0 && isSameAddress(token, target))
  const isUnspendable = ({ to }: (typeof ofToken)[number]) =>
    isSameAddress(to, addressZero) || isSameAddress(to, target)
  const [movement] = ofToken
  // Some tokens burn or keep a fee of every transfer.
  if (movement === undefined || !ofToken.every(isUnspendable)) return undefined
  const { from, to, token } = movement
  const where = isSameAddress(to, target) ? "the token's own contract" : 'address zero'
  return {
    detector: 'unspendable-transfer',
    attackKind: undefined,
    actor: from,
    suspicion: 0,
    harm: 2,
    roles: { payer: from, token },
    movement,
    explain: () => `${shortAddress(from)} would lose ${ownerAmountText(movement, assets)} by sending it to ${where}.`,
  }
}
