import { whyTooDifficult } from './block-pace.ts'
import { describeAwaitedSigners } from './clique-signers.ts'
import { whyNotJoined } from './outside-peers.ts'
import type { AskedChain } from './voting-power.ts'

/** Explains a stall from what Windlass's own nodes report; `undefined` if they report no cause. */
export function whyStalled(chain: AskedChain): string | undefined {
  const causes = [whyNotJoined(chain), describeAwaitedSigners(chain), whyTooDifficult(chain.facts)]
  return causes.filter((cause) => cause !== undefined).join('; ') || undefined
}
