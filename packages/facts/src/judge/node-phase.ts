import { spanText } from '@windlass/interfaces/duration-text'
import type { ChainGateSpec } from '@windlass/interfaces/gate-spec'
import { type AnsweringNode, answeringNodes, type ChainFacts, type NodeFacts } from './chain-facts.ts'
import { chainSpanMs } from './chain-times.ts'
import { bestHeightOf } from './same-hash.ts'

export type NodePhase =
  /** The node's process runs, but has not answered yet. It may be migrating its data. */
  | 'starting'
  /** The node does not answer, and is not known to be starting. */
  | 'down'
  /** The node fetches the chain, or a state snapshot, for the first time. */
  | 'first-sync'
  | 'catching-up'
  /** The node has the newest blocks of its network, which may have stalled. */
  | 'following'
  /** The node is at the height of an upgrade, which its network has not passed. */
  | 'halted'
  /** The node adds no blocks, although its network has newer ones. */
  | 'standing-still'

/** Holds what is known about a node besides its answers. Only the facts are required, so a node may be a mere address. */
export interface NodeView {
  readonly facts: ChainFacts
  readonly spec: ChainGateSpec
  /** Whether its height has risen or stood still, if the caller has watched for long enough to tell. */
  readonly motion?: 'advances' | 'still' | undefined
  /** Whether it had blocks before the present release. */
  readonly hadBlocks?: boolean | undefined
  /** Whether its process is in the first run of a revision that has not answered yet. */
  readonly isInFirstRun?: boolean | undefined
  /** The height of an upgrade; by default that of `spec`. */
  readonly haltHeight?: number | undefined
}

/** A node that lacks fewer blocks is not in a long sync. */
export const farBlocks = 64
/** The times of blocks, and the clocks of machines, are not wrong by this much. */
const oldHeadMs = 3 * 3_600_000

/** Tells the phase of a node. Gates, `health`, `diagnose` and the watcher all judge a node by it. */
export function phaseOf(node: NodeFacts, view: NodeView): NodePhase {
  const { facts, spec, motion, hadBlocks, isInFirstRun, haltHeight = spec.custom?.halt?.height } = view
  if (node.state === 'silent') return isInFirstRun && !node.isWrong ? 'starting' : 'down'
  const { height, custom, beacon } = node.status
  const missing = Math.max(missingOf(node, facts), networkHeightOf(facts) - height)
  const isFar = missing >= farBlocks || beacon?.isUnverified
  const isNew = custom !== undefined && !hadBlocks
  // A node fetches headers or state for hours, in which its head is block 0 and no number has to fall.
  if (height === 0 && isFar && (isNew || (beacon && node.notReady.length === 0))) return 'first-sync'
  const isBehind = missing > spec.maxLagBlocks
  // A program stops before or after the block at that height.
  const isAtHalt = haltHeight !== undefined && height >= haltHeight - 1 && networkHeightOf(facts) <= haltHeight
  if (isAtHalt) return 'halted'
  if (isBehind && motion === 'still') return 'standing-still'
  const replays = motion === 'advances' && hasOldHead(node, view)
  if (isNew && (isFar || replays)) return 'first-sync'
  return isBehind || replays ? 'catching-up' : 'following'
}

/** Every node is compared with this height, and finding it compares all nodes. */
const networkHeights = new WeakMap<ChainFacts, number>()

/** The highest head of the nodes and their reference node. */
export function networkHeightOf(facts: ChainFacts): number {
  const height = networkHeights.get(facts) ?? Math.max(bestHeightOf(answeringNodes(facts)), facts.referenceHeight ?? 0)
  networkHeights.set(facts, height)
  return height
}

/** Returns how far a node is from its network, in blocks; for a consensus client of Ethereum, in slots. */
export function missingOf({ status: { beacon, custom, height } }: AnsweringNode, facts: ChainFacts): number {
  // Not every custom chain knows what it lacks.
  if (custom) return Math.max(custom.missingBlocks, networkHeightOf(facts) - height)
  return Math.max(beacon?.distanceSlots ?? 0, beacon?.missingBlocks ?? 0)
}

/** Without a reference node, only the age of its blocks may show that a node of a custom chain is behind. */
export function hasOldHead({ status }: AnsweringNode, { facts, spec }: NodeView): boolean {
  // The first block may have the time of the genesis.
  if (!status.custom || !status.headTimestampSeconds || status.height < farBlocks) return false
  const ageMs = facts.atMs - status.headTimestampSeconds * 1000
  return facts.referenceHeight === undefined && ageMs > oldHeadMs + chainSpanMs('stall', spec)
}

export function describeOldHead({ name, status }: AnsweringNode, { atMs }: ChainFacts): string {
  const age = spanText(atMs - (status.headTimestampSeconds ?? 0) * 1000)
  return `${name} syncs: it adds blocks, but its newest one is ${age} old`
}
