import { answeringNodes, type ChainFacts } from './chain-facts.ts'
import type { AskedChain } from './voting-power.ts'

/** Names the configured peers that belong to another chain; `undefined` if there are none. */
export function describeOtherChains(facts: ChainFacts): string | undefined {
  const sentences = answeringNodes(facts).flatMap(({ status }) =>
    (status.details?.otherChains ?? []).map(({ address, genesisHash, chainId }) =>
      genesisHash === status.genesisHash
        ? `the peer ${address} has another chain ID: ${chainId} instead of ${status.chainId}`
        : `the peer ${address} has another genesis: ${genesisHash} instead of ${status.genesisHash}`,
    ),
  )
  return sentences.length === 0 ? undefined : [...new Set(sentences)].join('; ')
}

/** Whether a node is connected to a peer that is none of the nodes that answer. */
export function hasOutsidePeer(facts: ChainFacts): boolean {
  const statuses = answeringNodes(facts).map(({ status }) => status)
  const ownIds = statuses.flatMap(({ addresses = [] }) => addresses.map((address) => address.split('/p2p/')[1]))
  return statuses.some(({ peers }) => peers.some(({ id }) => !ownIds.includes(id)))
}

/** Says why a stack is not part of the network that it should join; `undefined` if it is, or should join none. */
export function whyNotJoined({ facts, spec: { outsidePeers = [] } }: AskedChain): string | undefined {
  if (answeringNodes(facts).length === 0 || hasOutsidePeer(facts)) return undefined
  const unreached = `no node is connected to a peer outside this stack (${outsidePeers.join(', ')})`
  return describeOtherChains(facts) ?? (outsidePeers.length > 0 ? unreached : undefined)
}
