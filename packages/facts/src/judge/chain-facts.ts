import type { ChainGateSpec } from '@windlass/interfaces/gate-spec'
import type { AnyNodeStatus, NodeDetails } from '@windlass/interfaces/node-status'
import { askVoters, type Voter } from '../ask/described-node.ts'
import type { NodeReport } from '../ask/node-report.ts'
import { sourceOf } from '../ask/node-source.ts'
import type { NodeContext } from '../ask/replica-call.ts'
import { type Comparison, compareWithReferences, type ReferenceFacts } from './references.ts'

/** Number of blocks below each head whose hashes are compared: more than the depth of ordinary proof-of-work forks. */
export const comparedDepthBlocks = 3

export type NodeFacts = { readonly ordinal: number; readonly name: string } & (
  | Extract<NodeReport, { state: 'silent' }>
  | (Extract<NodeReport, { state: 'answers' }> &
      Comparison & {
        /** Canonical hashes of the node at the heights that were compared. */
        readonly hashes: Readonly<Record<number, string>>
      })
)

export type AnsweringNode = Extract<NodeFacts, { state: 'answers' }>

/** The answers of all nodes of one chain at one time. Plain data: recorded in evidence, judged by the gates. */
export interface ChainFacts extends ReferenceFacts {
  readonly atMs: number
  readonly nodes: readonly NodeFacts[]
  /** The lowest head; omitted if no node answers. */
  readonly commonHeight?: number | undefined
  /** The validators of a chain with voting power. */
  readonly voters?: readonly Voter[] | undefined
}

interface ChainFactsOptions extends NodeContext {
  readonly component: string
  readonly spec: ChainGateSpec
  readonly replicas: readonly { readonly ordinal: number; readonly name: string }[]
  /** Time limit for each request, if it differs from the default. */
  readonly callMs?: number | undefined
}

/** Asks every node for its status and health, then all for their hashes at the same heights. */
export async function collectChainFacts(options: ChainFactsOptions): Promise<ChainFacts> {
  const { spec } = options
  const source = sourceOf(spec)
  const asked = await askStatuses(options)
  const heights = [...new Set(asked.flatMap((node) => (node.state === 'answers' ? comparedHeights(node.status) : [])))]
  const tips = asked.flatMap((node) =>
    node.state === 'answers' ? `${node.status.height} ${node.status.headHash}` : [],
  )
  // The same head proves the same chain. Windlass's own node may also have refused a block that the others hold.
  const isOneHead = !source.knowsReadiness && new Set(tips).size === 1
  const nodes = await Promise.all(
    asked.map(async (node): Promise<NodeFacts> => {
      if (node.state === 'silent') return node
      if (isOneHead) return { ...node, hashes: { [node.status.height]: node.status.headHash } }
      const { ordinal, name } = node
      // Some nodes answer a height that they do not have with their newest or oldest block.
      const held = spec.custom ? heights.filter((height) => height > 0 && height <= node.status.height) : heights
      const found = await source.hashesAt({ ...options, ordinal }, held)
      if (found.state !== 'silent') return { ...node, hashes: found.hashes }
      return {
        state: 'silent',
        ordinal,
        name,
        reason: `its ${spec.custom ? 'API' : 'JSON-RPC'} does not answer: ${found.reason}`,
      }
    }),
  )
  const heads = nodes.flatMap((node) => (node.state === 'answers' ? [node.status.height] : []))
  const bestHeight = Math.max(...heads)
  const best = nodes.find((node) => node.state === 'answers' && node.status.height === bestHeight)
  const voters = best && (await askVoters({ ...options, ordinal: best.ordinal }, bestHeight))
  const answering = nodes.filter((node) => node.state === 'answers')
  const { byOrdinal, ...references } = await compareWithReferences(options, answering)
  const compared = nodes.map((node) => ({ ...node, ...byOrdinal?.get(node.ordinal) }))
  const commonHeight = heads.length > 0 ? Math.min(...heads) : undefined
  return { atMs: options.clock.nowMs(), nodes: compared, ...references, commonHeight, voters }
}

/** Asks every node for its status and health, without comparing their hashes. */
export function askStatuses(options: ChainFactsOptions): Promise<readonly NodeFacts[]> {
  return Promise.all(
    options.replicas.map(async ({ ordinal, name }): Promise<NodeFacts> => {
      const report = await sourceOf(options.spec).status({ ...options, ordinal, name })
      return report.state === 'silent' ? { ...report, ordinal, name } : { ...report, ordinal, name, hashes: {} }
    }),
  )
}

export function answeringNodes(facts: Pick<ChainFacts, 'nodes'>): AnsweringNode[] {
  return facts.nodes.filter((node) => node.state === 'answers')
}

/** Returns the status of the node with the highest head. */
export function newestStatus(facts: Pick<ChainFacts, 'nodes'>): AnyNodeStatus | undefined {
  return answeringNodes(facts).toSorted((a, b) => b.status.height - a.status.height)[0]?.status
}

/** Returns the details of the highest node that has any. Only Windlass's own node does. */
export function newestDetails(facts: ChainFacts): NodeDetails | undefined {
  return newestStatus({ ...facts, nodes: answeringNodes(facts).filter(({ status }) => status.details) })?.details
}

/** Heights of a node's newest blocks, and of the block that it last refused, since other nodes may hold that block. */
function comparedHeights(status: AnyNodeStatus): number[] {
  const top = Array.from({ length: comparedDepthBlocks + 1 }, (_, depth) => status.height - depth)
  return [...top, ...(status.lastRefusal ? [status.lastRefusal.height] : [])].filter((height) => height >= 0)
}

/** State that a gate has derived from the facts since it started. Plain data, updated by `followChain`. */
export interface ChainProgress {
  readonly latest: ChainFacts
  /**
   * The clock of all other times. It stands still while nothing is observed: this machine was suspended, its clock was
   * changed, or the target did not answer. Nodes are not at fault for that.
   */
  readonly watchedMs: number
  /** Highest head when the first node answered, and now. */
  readonly firstBestHeight: number | undefined
  readonly bestHeight: number | undefined
  /** Time when the best head last rose; if it never did, when the first node answered. */
  readonly bestAdvancedAtMs: number
  /** Time since which a node has continuously refused a block that others hold. */
  readonly conflictSinceMs: number | undefined
  /** Nodes that answered at least once. */
  readonly nodes: ReadonlyMap<number, NodeProgress>
  /** Time since which a node has continuously not answered, by ordinal. */
  readonly silentSinceMs: ReadonlyMap<number, number>
}

export interface NodeProgress {
  readonly height: number
  /** Slots since the head of its consensus client; 0 if it has none. */
  readonly distanceSlots: number
  /** Time when the node's head last rose; if it never did, when the node first answered. */
  readonly advancedAtMs: number
  /** Time since which its network has had a newer block and its own head has not risen. */
  readonly behindSinceMs: number | undefined
  /** Whether its head was seen to rise. */
  readonly hasRisen: boolean
  /** Best head of the network at that time, that of the reference node included. */
  readonly bestHeightThen: number
  /** Height at which the node was first seen close to the best head and on the same chain as the others. */
  readonly inStepHeight: number | undefined
  /** Records how far an Ethereum node was from its network when it was first seen far behind, and when. */
  readonly syncFrom: { readonly atMs: number; readonly missing: number } | undefined
  /** Time since which the node has continuously had too few peers. */
  readonly lonelySinceMs: number | undefined
  /** Time since which the node has continuously had peers but other hashes than most nodes. */
  readonly divergingSinceMs: number | undefined
}

/** Whether every node that answers says that most of its peers follow a chain that it refuses. Their network may well advance. */
export function isOutvoted(facts: ChainFacts): boolean {
  const nodes = answeringNodes(facts)
  return nodes.length > 0 && nodes.every(({ status }) => status.outvoted)
}
