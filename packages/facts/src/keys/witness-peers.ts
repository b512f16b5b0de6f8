import { textOf } from '../ask/answer-values.ts'
import { askerOf } from '../ask/described-request.ts'
import type { Witness } from './foreign-votes.ts'

/** Names those of the CometBFT nodes that have a peer which is none of them. Nodes that only know each other are cut off. */
export async function withOutsidePeers(nodes: readonly Witness[]): Promise<readonly string[]> {
  const views = await Promise.all(
    nodes.map(async (node) => {
      const [[id], peers] = await Promise.all([
        askTexts(node, '/status', 'result.node_info.id'),
        askTexts(node, '/net_info', 'result.peers.*.node_info.id'),
      ])
      return { name: node.name, id, peers }
    }),
  )
  const ownIds = views.flatMap(({ id }) => id ?? [])
  // A node that does not answer may be one of the peers.
  const unknownNodes = nodes.length - ownIds.length
  return views
    .filter(({ peers }) => peers.filter((peer) => !ownIds.includes(peer)).length > unknownNodes)
    .map(({ name }) => name)
}

async function askTexts(node: Witness, get: string, path: string): Promise<readonly string[]> {
  const response = await askerOf(node)({ get })
  return response.state === 'silent' ? [] : response.values(path).flatMap((value) => textOf(value) || [])
}
