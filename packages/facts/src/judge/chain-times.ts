import type { ChainGateSpec } from '@windlass/interfaces/gate-spec'
import { answeringNodes, type ChainProgress } from './chain-facts.ts'
import type { GateState } from './gate-state.ts'

/** Time limits of the chain gate: each is a number of block times plus a fixed time, for fast chains on slow hosts. */
const spans = {
  /** Time a node may take to start and answer. */
  silence: { floorMs: 60_000, blocks: 0 },
  /** Time without a block on any node after which the network counts as stalled: proof of work has long gaps. */
  stall: { floorMs: 20_000, blocks: 10 },
  /** Time in which a node that answers must find its peers, counted from when enough others answer. */
  peering: { floorMs: 12_000, blocks: 4 },
  /** Time a node may keep other hashes than most nodes while it has peers: a reorganisation is quicker. */
  reorganise: { floorMs: 4_000, blocks: 2 },
  /**
   * Time a node may refuse a block that others hold: a node whose old rules were just restored needs a moment to sync.
   */
  conflict: { floorMs: 1_000, blocks: 1 },
  /** Time a node may stand still while the others advance. */
  standstill: { floorMs: 12_000, blocks: 8 },
  /** Time without a block after which a chain at its halt height has stopped. */
  halt: { floorMs: 3_000, blocks: 4 },
} as const

export function chainSpanMs(span: keyof typeof spans, spec: ChainGateSpec): number {
  const { floorMs, blocks } = spans[span]
  const isForBlocks = span === 'stall' || span === 'halt'
  return floorMs + blocks * (isForBlocks ? spec.blockTimeSeconds : paceSeconds(spec)) * 1000
}

/** The block time for what needs no new block: a node of a slow chain finds peers and catches up as quickly as others. */
export function paceSeconds({ blockTimeSeconds, custom }: ChainGateSpec): number {
  return custom ? Math.min(blockTimeSeconds, 15) : blockTimeSeconds
}

/** Interval at which the nodes are queried. */
export function sampleIntervalMs(spec: ChainGateSpec): number {
  return Math.min(2_000, Math.max(250, spec.blockTimeSeconds * 250))
}

/** The gate waits for an upgrade that is at most this many blocks ahead when the gate starts. */
export const upgradeHorizonBlocks = 20
/** Blocks that each node must have beyond the upgrade. */
const blocksBeyond = 2

/**
 * Passes once no change of rules is near or all nodes have passed it: a node with different rules forks only at that
 * height.
 */
export function judgeUpgrades(progress: ChainProgress, spec: ChainGateSpec, subjects: readonly number[]): GateState {
  const judged = answeringNodes(progress.latest).filter((node) => subjects.includes(node.ordinal))
  const first = progress.firstBestHeight
  if (first === undefined) return { state: 'unknown', reason: 'no node answers' }
  if (judged.length === 0) return { state: 'waiting', reason: 'the judged nodes do not answer' }
  const lowest = Math.min(...judged.map((node) => node.status.height))
  const halt = spec.custom?.halt?.height
  if (halt !== undefined && lowest <= halt)
    return {
      state: 'waiting',
      reason: `blocks must follow the halt at height ${halt}; the lowest node is at ${lowest}`,
    }
  const next = spec.upgradeHeights.find(
    (height) => height <= first + upgradeHorizonBlocks && lowest < height + blocksBeyond,
  )
  if (next === undefined) return { state: 'pass', reason: 'no rule change is close' }
  return {
    state: 'waiting',
    reason: `rules change at height ${next}, which all nodes must pass; the lowest is at ${lowest}`,
  }
}
