import { spanText } from '@windlass/interfaces/duration-text'
import type { AnsweringNode, ChainProgress } from './chain-facts.ts'
import { describeOldHead, farBlocks, hasOldHead, missingOf, type NodeView, phaseOf } from './node-phase.ts'

/** A gate waits for a sync that ends within this time. A first sync must never run into the time limit of the gate. */
const awaitedMs = { usual: 600_000, first: 45_000 }
/** The time over which the rate of a sync is measured. */
const measuredMs = 30_000
/** The time for which a gate waits for the first block of a first sync. */
const unmeasuredMs = { ethereum: 120_000, custom: 60_000 }

/** Describes the progress of a node that needs long to reach its network. Returns undefined if it makes none, or is close. */
export function longSyncOf(node: AnsweringNode, progress: ChainProgress, view: NodeView): string | undefined {
  const isFirst = phaseOf(node, view) === 'first-sync'
  if (view.motion === 'advances')
    return measuredSyncOf(node, progress, isFirst) ?? oldHeadOf(node, view) ?? firstBlockOf(node, progress, isFirst)
  // The height of an execution client stands still while its consensus client advances, so its gap is still measured.
  const measured = node.status.custom ? undefined : measuredSyncOf(node, progress, isFirst)
  return measured ?? firstBlockOf(node, progress, isFirst)
}

/** Describes a node whose peers report no large gap, although the age of its newest block shows one. */
function oldHeadOf(node: AnsweringNode, view: NodeView): string | undefined {
  const isHidden = hasOldHead(node, view) && missingOf(node, view.facts) < farBlocks
  return isHidden ? describeOldHead(node, view.facts) : undefined
}

/** Describes a first sync that has shown no block for a while, because it fetches a snapshot. */
function firstBlockOf(
  { name, ordinal, status }: AnsweringNode,
  progress: ChainProgress,
  isFirst: boolean,
): string | undefined {
  const stillMs = progress.watchedMs - (progress.nodes.get(ordinal)?.advancedAtMs ?? progress.watchedMs)
  if (!isFirst || status.height > 0 || stillMs < unmeasuredMs[status.custom ? 'custom' : 'ethereum']) return undefined
  if (status.custom) return `${name} syncs: it has no block yet, as during a state sync`
  const { stage } = status.beacon ?? {}
  return `${name} syncs: its execution client has peers, ${stage ? `and is at ${stage}` : 'but does not say yet how far it is'}`
}

/** Describes a large gap that closes too slowly to wait for, by its rate since the node was first seen. */
function measuredSyncOf(node: AnsweringNode, progress: ChainProgress, isFirst: boolean): string | undefined {
  const { syncFrom } = progress.nodes.get(node.ordinal) ?? {}
  const missing = missingOf(node, progress.latest)
  const forMs = progress.watchedMs - (syncFrom?.atMs ?? progress.watchedMs)
  if (syncFrom === undefined || forMs < measuredMs || missing < farBlocks) return undefined
  const finding = `${node.name} syncs: ${missing.toLocaleString('en')} blocks are missing`
  const perMs = (syncFrom.missing - missing) / forMs
  const isPlainFirstSync = isFirst && !node.status.beacon
  if (perMs <= 0) return isPlainFirstSync ? `${finding}, and the gap does not shrink yet` : undefined
  const leftMs = missing / perMs
  if (leftMs < awaitedMs[isPlainFirstSync ? 'first' : 'usual']) return undefined
  return `${finding}, it adds ${Math.max(1, Math.round(perMs * 1_000))} a second, about ${spanText(leftMs)} remain`
}
