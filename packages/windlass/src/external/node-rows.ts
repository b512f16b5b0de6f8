import type { ChainFacts } from '@windlass/facts/chain-facts'
import { networkHeightOf } from '@windlass/facts/node-phase'
import type { ChainGateSpec } from '@windlass/interfaces/gate-spec'

/** The facts about a node that the table, `--json` and `/metrics` show. */
export interface NodeRow {
  readonly name: string
  readonly answers: boolean
  readonly height?: number
  readonly hash?: string
  readonly lagBlocks?: number
  readonly peers?: number | undefined
  /** The field is omitted for a chain without a reference. */
  readonly isDisputed?: boolean | undefined
  readonly power?: number | undefined
}

export function nodeRows(facts: ChainFacts, spec: ChainGateSpec): readonly NodeRow[] {
  const countsPeers = spec.custom === undefined || spec.custom.requests.peers !== undefined
  return facts.nodes.map((node) => {
    if (node.state === 'silent') return { name: node.name, answers: false }
    const { height, headHash, peers, custom } = node.status
    return {
      name: node.name,
      answers: true,
      height,
      hash: headHash,
      lagBlocks: Math.max(0, networkHeightOf(facts) - height),
      peers: countsPeers ? peers.length : undefined,
      isDisputed: spec.reference === undefined ? undefined : node.dispute !== undefined,
      power: custom?.power,
    }
  })
}
