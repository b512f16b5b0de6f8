import type { ChainGateSpec } from '@windlass/interfaces/gate-spec'
import { z } from 'zod'
import type { AnsweringNode } from './chain-facts.ts'
import { type NodeView, phaseOf } from './node-phase.ts'

/** Records an earlier state of a node of a custom chain. */
export const nodeBaselineSchema = z.object({
  id: z.string().optional(),
  network: z.string().optional(),
  power: z.number().optional(),
  /** The voting power of all validators of its chain. */
  totalPower: z.number().optional(),
  /** Only the single node of a chain has this. Several nodes are each other's peers, and `minPeers` applies to them. */
  peers: z.number().optional(),
})

export type NodeBaseline = z.infer<typeof nodeBaselineSchema>

export function baselineOf({ status }: Pick<AnsweringNode, 'status'>, nodes: number): NodeBaseline {
  return { id: status.custom?.id, power: status.custom?.power, peers: nodes === 1 ? status.peers.length : undefined }
}

/** Returns the rules for a chain whose single node must keep peers if it had some. */
export function keepingPeers(spec: ChainGateSpec, before: readonly (NodeBaseline | undefined)[]): ChainGateSpec {
  const hadPeers = before.length === 1 && before[0]?.peers && spec.custom?.requests.peers
  return hadPeers ? { ...spec, minPeers: Math.max(1, spec.minPeers) } : spec
}

/** Says that a node had voting power and has none. A node that is behind only knows the validators of the past. */
export function whyPowerLost(
  node: AnsweringNode,
  before: NodeBaseline | undefined,
  view: NodeView,
  loss = 'has none now',
): string | undefined {
  const { id, power } = node.status.custom ?? {}
  if (!before?.power || power !== 0 || (id === before.id && phaseOf(node, view) !== 'following')) return undefined
  const key = id === before.id ? '' : `: its key is ${id} instead of ${before.id}`
  return `${node.name} had voting power ${before.power} and ${loss}${key}`
}

/** Maps the name of each node to its earlier state. */
export type NodeBaselines = Readonly<Record<string, NodeBaseline>>

/** A node before a release. A comparison with other nodes misses what a release does to all of them. */
export interface EarlierNode extends NodeBaseline {
  readonly height?: number | undefined
  /** The address with which a node of a Clique chain was a signer. */
  readonly signer?: string | undefined
  /** Hashes of blocks that no longer compete, by height. */
  readonly hashes: Readonly<Record<number, string>>
}

/** The state of each node before a release, by ordinal. */
export type EarlierNodes = ReadonlyMap<number, EarlierNode>
