import type { AnyNodeStatus } from '@windlass/contract/node-status'
import type { ChainGateSpec } from '@windlass/target/gate-spec'
import { askVoters, type Voter } from './nodes/described-node.ts'
import type { NodeReport } from './nodes/node-report.ts'
import { sourceOf } from './nodes/node-source.ts'
import type { NodeContext } from './replica-call.ts'

/** Number of blocks below each head whose hashes are compared: more than the depth of ordinary proof-of-work forks. */
export const comparedDepthBlocks = 3

export type NodeFacts = { readonly ordinal: number; readonly name: string } & (
  | Extract<NodeReport, { state: 'silent' }>
  | (Extract<NodeReport, { state: 'answers' }> & {
      /** Canonical hashes of the node at the heights that were compared. */
      readonly hashes: Readonly<Record<number, string>>
      /** Compares the node with the reference node. It is omitted if they were not compared. */
      readonly reference?: { readonly lagBlocks: number; readonly isSameChain: boolean } | undefined
    })
)

export type AnsweringNode = Extract<NodeFacts, { state: 'answers' }>

/** The answers of all nodes of one chain at one time. Plain data: recorded in evidence, judged by the gates. */
export interface ChainFacts {
  readonly atMs: number
  readonly nodes: readonly NodeFacts[]
  /** The lowest head; omitted if no node answers. */
  readonly commonHeight?: number | undefined
  /** Says why the nodes were not compared with their reference node, in words. */
  readonly uncompared?: string | undefined
  /** The head of the reference node, also if no block could be compared with it. */
  readonly referenceHeight?: number | undefined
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
  const { replicas, spec } = options
  const source = sourceOf(spec)
  const asked = await Promise.all(
    replicas.map(async ({ ordinal, name }): Promise<NodeFacts> => {
      const report = await source.status({ ...options, ordinal, name })
      return report.state === 'silent' ? { ...report, ordinal, name } : { ...report, ordinal, name, hashes: {} }
    }),
  )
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
  const compared = await withReference(options, nodes)
  const commonHeight = heads.length > 0 ? Math.min(...heads) : undefined
  return { atMs: options.clock.nowMs(), ...compared, commonHeight, voters }
}

export function answeringNodes(facts: ChainFacts): AnsweringNode[] {
  return facts.nodes.filter((node) => node.state === 'answers')
}

/** Heights of a node's newest blocks, and of the block that it last refused, since other nodes may hold that block. */
function comparedHeights(status: AnyNodeStatus): number[] {
  const top = Array.from({ length: comparedDepthBlocks + 1 }, (_, depth) => status.height - depth)
  return [...top, ...(status.lastRefusal ? [status.lastRefusal.height] : [])].filter((height) => height >= 0)
}

/** Compares each node with the reference node, one block below the lower of both heads: newer ones may still compete. */
async function withReference(
  options: ChainFactsOptions,
  nodes: readonly NodeFacts[],
): Promise<Pick<ChainFacts, 'nodes' | 'uncompared' | 'referenceHeight'>> {
  const { reference, maxLagBlocks } = options.spec
  const { head: headOf, hashesAt } = sourceOf(options.spec)
  const statuses = nodes.flatMap((node) => (node.state === 'answers' ? node.status : []))
  if (reference === undefined || statuses.length === 0) return { nodes }
  const without = (reason: string) => ({ nodes, uncompared: `not compared with the reference node: ${reason}` })
  const other = { ...options, reference, ordinal: 0 }
  const answer = await headOf(other)
  if (answer.state === 'silent') return without(answer.reason)
  const { network, height: head } = answer
  if (statuses.every((status) => (status.chainId?.toString() ?? status.network) !== network))
    return without(`it follows the chain ${network}`)
  const behind = Math.max(...statuses.map(({ height }) => height)) - head
  if (behind > maxLagBlocks) return without(`it is ${behind} blocks behind`)
  const heightOf = ({ height }: AnyNodeStatus) =>
    Math.max(Math.min(height, head, options.spec.custom ? 1 : 0), Math.min(height, head) - 1)
  const theirs = await hashesAt(other, [...new Set(statuses.map(heightOf))])
  if (theirs.state === 'silent') return { ...without(theirs.reason), referenceHeight: head }
  if (statuses.some((status) => !theirs.hashes[heightOf(status)]))
    return { ...without('it lacks the compared blocks'), referenceHeight: head }
  const compared = nodes.map(async (node): Promise<NodeFacts> => {
    if (node.state === 'silent') return node
    const height = heightOf(node.status)
    const own = await hashesAt({ ...options, ordinal: node.ordinal }, [height])
    const hash = own.state === 'silent' ? undefined : own.hashes[height]
    const lagBlocks = Math.max(0, head - node.status.height)
    return { ...node, reference: hash ? { lagBlocks, isSameChain: hash === theirs.hashes[height] } : undefined }
  })
  return { nodes: await Promise.all(compared), referenceHeight: head }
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
