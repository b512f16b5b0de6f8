import { answeringNodes, type ChainFacts } from '@windlass/facts/chain-facts'
import type { ChainGateSpec } from '@windlass/interfaces/gate-spec'

/** Names the option for a chain without peers, if no node has any or one does not count them. */
export function peersHint(facts: ChainFacts, { minPeers }: ChainGateSpec): string | undefined {
  const nodes = answeringNodes(facts)
  const hasNone = minPeers > 0 && nodes.length > 0 && nodes.every(({ status }) => status.peers.length === 0)
  if (!hasNone && !facts.nodes.some((node) => node.state === 'silent' && node.hidesPeers)) return undefined
  return 'if these nodes need no peers or do not count them, as on a rollup, pass --min-peers 0'
}
