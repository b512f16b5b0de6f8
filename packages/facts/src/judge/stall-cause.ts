import { blocksInWords } from '@windlass/interfaces/block-removal'
import { whyTooDifficult } from './block-pace.ts'
import { type AnsweringNode, answeringNodes } from './chain-facts.ts'
import { describeAwaitedSigners } from './clique-signers.ts'
import { whyNotJoined } from './outside-peers.ts'
import type { AskedChain } from './voting-power.ts'

/** Explains a stall from what Windlass's own nodes report; `undefined` if they report no cause. */
export function whyStalled(chain: AskedChain): string | undefined {
  const awaited = answeringNodes(chain.facts).flatMap((node) => whyAwaitsHead(node) ?? [])
  const production = awaited.length > 0 ? awaited : [describeAwaitedSigners(chain), whyTooDifficult(chain.facts)]
  const causes = [whyNotJoined(chain), ...production]
  return causes.filter((cause) => cause !== undefined).join('; ') || undefined
}

/** Says which of its former blocks a node waits for; `undefined` if it waits for none. */
export function whyAwaitsHead({ name, status: { height, details } }: AnsweringNode): string | undefined {
  if (details?.awaitedHeight === undefined) return undefined
  const lacking = blocksInWords(Math.min(height + 1, details.awaitedHeight), details.awaitedHeight)
  return `${name} produces no block until a peer has supplied ${lacking} of its former chain, or a better chain`
}
