import type { ChainGateSpec } from '@windlass/interfaces/gate-spec'
import {
  type AnsweringNode,
  answeringNodes,
  type ChainFacts,
  type ChainProgress,
  type NodeProgress,
} from './chain-facts.ts'
import { findRuleConflict, seeksStrangers } from './chain-problems.ts'
import { chainSpanMs } from './chain-times.ts'
import { missingOf, type NodeView, networkHeightOf } from './node-phase.ts'
import { bestHeightOf, compareChains } from './same-hash.ts'

/** Longest time between two snapshots that counts completely: nodes that do not answer delay the next one. */
const maxGapMs = 15_000

/** A node that was silent for this long may have restarted. A shorter silence is only a late answer. */
const restartMs = 10_000

/** A smaller distance also falls and rises with empty slots. */
const replaySlots = 8

/** Updates the progress with the facts of one more snapshot. */
export function followChain(options: {
  readonly before: ChainProgress | undefined
  readonly facts: ChainFacts
  readonly spec: ChainGateSpec
}): ChainProgress {
  const { before, facts, spec } = options
  const nowMs = before ? before.watchedMs + Math.min(maxGapMs, facts.atMs - before.latest.atMs) : 0
  const answering = answeringNodes(facts)
  const silent = facts.nodes.filter((node) => node.state === 'silent')
  const bestHeight = answering.length > 0 ? bestHeightOf(answering) : before?.bestHeight
  const rose = before?.bestHeight === undefined || (bestHeight ?? 0) > before.bestHeight
  const nodes = new Map(before?.nodes)
  for (const node of answering) {
    const known = before?.nodes.get(node.ordinal)
    const isBack = nowMs - (before?.silentSinceMs.get(node.ordinal) ?? nowMs) >= restartMs
    nodes.set(node.ordinal, followNode({ known, isBack, node, facts, spec, nowMs, bestHeight: bestHeight ?? 0 }))
  }
  return {
    latest: facts,
    watchedMs: nowMs,
    firstBestHeight: before?.firstBestHeight ?? bestHeight,
    bestHeight,
    bestAdvancedAtMs: rose ? nowMs : before.bestAdvancedAtMs,
    conflictSinceMs: findRuleConflict(facts, []) ? (before?.conflictSinceMs ?? nowMs) : undefined,
    nodes,
    silentSinceMs: new Map(silent.map(({ ordinal }) => [ordinal, before?.silentSinceMs.get(ordinal) ?? nowMs])),
  }
}

function followNode(options: {
  readonly known: NodeProgress | undefined
  /** Whether the node answers again after a silence. It may have restarted, so its time limits begin again. */
  readonly isBack: boolean
  readonly node: AnsweringNode
  readonly facts: ChainFacts
  readonly spec: ChainGateSpec
  readonly bestHeight: number
  readonly nowMs: number
}): NodeProgress {
  const { known, isBack, node, facts, spec, bestHeight, nowMs } = options
  const { height } = node.status
  const distanceSlots = node.status.beacon?.distanceSlots ?? 0
  // After a kill or a restore, a consensus client replays blocks that its execution client has: the height stands still.
  const replays = distanceSlots > replaySlots && distanceSlots < (known?.distanceSlots ?? 0)
  // A node cannot advance while it still looks for the peers of other operators.
  const wasSeeking = known?.lonelySinceMs !== undefined && seeksStrangers(facts, spec)
  const rose = known === undefined || isBack || wasSeeking || height > known.height || replays
  const lonely = node.status.peers.length < spec.minPeers
  const answering = answeringNodes(facts)
  // A node is not at fault for missing peers if the others have yet to start.
  const hasCompany = answering.length > spec.minPeers || seeksStrangers(facts, spec)
  const comparison = compareChains(node, answering)
  const inStep = bestHeight - height <= spec.maxLagBlocks && comparison === 'agrees'
  // The first block of a chain may have any height, as after an export of a Cosmos chain. It is still one block.
  const isFirstBlock = spec.custom !== undefined && known?.height === 0 && known.inStepHeight === 0 && height > 0
  const inStepHeight = isFirstBlock ? height - 1 : known?.inStepHeight
  const since = (holds: boolean, from: number | undefined) => {
    if (!holds) return undefined
    return isBack ? nowMs : (from ?? nowMs)
  }
  return {
    height,
    distanceSlots,
    advancedAtMs: rose ? nowMs : known.advancedAtMs,
    behindSinceMs: since(networkHeightOf(facts) > height, rose ? undefined : known.behindSinceMs),
    hasRisen: known !== undefined && (known.hasRisen || height > known.height),
    bestHeightThen: rose ? Math.max(bestHeight, facts.referenceHeight ?? 0) : known.bestHeightThen,
    inStepHeight: inStep ? Math.min(inStepHeight ?? height, height) : inStepHeight,
    syncFrom:
      missingOf(node, facts) > spec.maxLagBlocks
        ? (known?.syncFrom ?? { atMs: nowMs, missing: missingOf(node, facts) })
        : undefined,
    lonelySinceMs: since(lonely && hasCompany, known?.lonelySinceMs),
    divergingSinceMs: since(!lonely && comparison === 'diverges', known?.divergingSinceMs),
  }
}

/** A node that syncs adds a block at least this often. */
export const syncStepMs = 10_000

/** Tells whether a node advances, or has stood still for the span `standstill` while its network added blocks. */
export function motionOf(node: AnsweringNode, progress: ChainProgress, spec: ChainGateSpec): NodeView['motion'] {
  const known = progress.nodes.get(node.ordinal)
  if (known === undefined) return undefined
  const stillMs = progress.watchedMs - known.advancedAtMs
  if (known.hasRisen && stillMs < syncStepMs) return 'advances'
  // An execution client that names a stage of its sync is at work. Only the nodes beside it show that it should be done.
  const head = node.status.beacon?.stage ? (progress.bestHeight ?? 0) : networkHeightOf(progress.latest)
  const isLeft = head - known.bestHeightThen > spec.maxLagBlocks
  // A node cannot advance before a newer block exists.
  const behindMs = progress.watchedMs - (known.behindSinceMs ?? progress.watchedMs)
  return isLeft && behindMs >= chainSpanMs('standstill', spec) ? 'still' : undefined
}
