import { shortAddress } from '../history/address.ts'
import type { ChainEvent } from '../history/chain-event.ts'
import { netOf, partyIn } from '../history/ledger.ts'
import { type Evidence, harmOfUsd, lossLevels, type Surroundings } from './detector.ts'

/** Detects that a robbed contract loses another token to the same thief, whatever is known about that balance. */
export function inspectFurtherTheft(event: ChainEvent, { thefts, assets }: Surroundings): Evidence | undefined {
  const { sender, movements, ledger, atSeconds } = event
  for (const movement of movements) {
    const { from: victim, to: recipient, token } = movement
    if (!thefts.isFurther({ victim, recipient, token, atSeconds })) continue
    const party = partyIn(ledger, victim)
    if (netOf(party, token) >= 0 || party?.changes.some(({ amount }) => amount > 0)) continue
    const lossUsd = assets.usdOf(movement)
    if (lossUsd !== undefined && lossUsd < lossLevels.theft) continue
    return {
      actor: sender,
      suspicion: 4,
      harm: lossUsd === undefined ? 2 : harmOfUsd(lossUsd),
      lossUsd,
      roles: { victim, thief: sender, recipient, token },
      movement,
      explain: (amountText) =>
        `${shortAddress(victim)} also lost ${amountText(movement)} to ${shortAddress(recipient)}, after an alert on its loss of another token to that address.`,
    }
  }
  return undefined
}
