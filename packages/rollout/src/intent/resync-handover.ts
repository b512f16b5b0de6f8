import type { DataResult } from '@windlass/data/data-task'
import type { CodedError } from '@windlass/errors/coded-error'
import { mayFail } from '@windlass/errors/may-fail'
import type { Unverified } from '@windlass/facts/gate-state'
import { askHandover, type OwnNode } from '@windlass/facts/handover'
import { blocksInWords, copyNames, type Handover } from '@windlass/interfaces/block-removal'
import { flagOf } from '../store/consent.ts'
import { cannotResync } from './plan-resync.ts'

/** What a resync of Windlass's own node does to its blocks. */
export interface ResyncTerms {
  /** The blocks that are set aside, in words. */
  readonly blocks: string | undefined
  readonly warnings: readonly string[]
  /** The user has given up the blocks above this height, so that the node does not wait for them. */
  readonly awaitedHeight?: number | undefined
  /** The node only stops waiting for the head at this height, and keeps what it has. */
  readonly givenUpHeight?: number | undefined
  /** Whether the node must pause and hand its head over just before the first step. */
  readonly pauses?: boolean | undefined
  readonly unverified?: readonly Unverified[] | undefined
}

interface ResyncedNode extends OwnNode {
  readonly isStopped: boolean
  /** Whether its settings name another node. */
  readonly hasPeers: boolean
  readonly measure: DataResult['measure']
  readonly acceptsLoss: boolean
}

const consent = flagOf('consensus-risk')
const copy = `${copyNames.resync} in its data directory`

/** Finds out which blocks a resync would lose. Throws `ROLLOUT_CANNOT_RESYNC` unless there are none, or the user accepts that. */
export async function resyncTerms(node: ResyncedNode): Promise<ResyncTerms> {
  const { name, acceptsLoss } = node
  const handover = node.isStopped ? undefined : await askHandover(node, 'check')
  if (handover === undefined) return termsWithoutAnswer(node)
  const { height, heldHeight, awaitedHeight } = handover
  const blocks = height === 0 ? undefined : blocksInWords(1, height)
  if (awaitedHeight !== undefined) {
    const lacking = blocksInWords(Math.min(height + 1, awaitedHeight), awaitedHeight)
    const warning = handover.hasVanished
      ? `You have accepted the loss of ${lacking}, which vanished with the data of ${name}.`
      : acceptedLoss(name, lacking)
    if (acceptsLoss) return { blocks, warnings: [warning], givenUpHeight: awaitedHeight }
    if (handover.hasVanished)
      throw cannotResync(
        `${name} still waits for a peer to supply ${lacking}, which vanished with its data.`,
        `Start a peer that has them, or bring the data back. ${consent} ends the wait, and they are lost for everybody.`,
      )
    throw cannotResync(
      `${name} still waits for a peer to supply ${lacking} from before its last resync. Their copy is ${copy}.`,
      `Start a peer that has them, or return to the copy with \`windlass resync ${name} --undo\`. ${consent} ends the wait, and they are lost for everybody.`,
    )
  }
  if (heldHeight >= height) return { blocks, warnings: [], pauses: true }
  if (!acceptsLoss) throw notHandedOver(node, handover)
  return { blocks, warnings: [acceptedLoss(name, blocksInWords(heldHeight + 1, height))], awaitedHeight: heldHeight }
}

function termsWithoutAnswer({ name, measure, hasPeers, acceptsLoss }: ResyncedNode): ResyncTerms {
  const blocks = measure?.height ? blocksInWords(1, measure.height) : undefined
  const highest = Math.max(measure?.height ?? 0, measure?.keptHeight ?? 0)
  const all = highest > 0 ? blocksInWords(1, highest) : 'its blocks'
  const unasked = `${name} cannot be asked whether a peer has ${all}`
  if (acceptsLoss) {
    const warning = `${unasked}. You have accepted that those which no peer has are lost for everybody. Their copy is ${copy}.`
    return { blocks, warnings: [warning], awaitedHeight: 0 }
  }
  if (!hasPeers)
    throw cannotResync(
      `${name} has neither siblings nor \`peers\` to sync from, so it would begin a new chain, without ${all}.`,
      'List another node of the chain under `peers` and deploy, or restore a backup.',
    )
  return {
    blocks,
    warnings: [`${unasked}. It will produce no block until a peer has supplied them, or a better chain.`],
  }
}

/** Finds out which of the blocks since a resync its undo would lose. Throws `ROLLOUT_CANNOT_RESYNC` unless the user accepts that. */
export async function undoTerms(node: ResyncedNode): Promise<ResyncTerms> {
  const { name, measure, acceptsLoss } = node
  const isAsked = !node.isStopped && measure?.hasKept !== false
  // An outdated node must not block the way back.
  const handover = isAsked ? await askHandover(node, 'check').catch(mayFail({ signal: node.signal })) : undefined
  const height = handover?.height ?? measure?.height ?? 0
  const blocks = height === 0 ? undefined : blocksInWords(1, height)
  const kept = `the copy is ${copyNames.undo} in its data directory`
  if (handover === undefined)
    return { blocks, warnings: blocks ? [`${name} cannot be asked whether a peer has its ${blocks}; ${kept}.`] : [] }
  // A node that waits has made no block of its own.
  if (handover.heldHeight >= height || handover.awaitedHeight !== undefined) return { blocks, warnings: [] }
  const lost = `${blocksInWords(handover.heldHeight + 1, height)}, which no connected peer has`
  if (!acceptsLoss)
    throw cannotResync(`${name} would lose ${lost}; ${kept}.`, `Start a peer, or accept that with ${consent}.`)
  const what = `${name} has lost ${lost}; ${kept}`
  const unverified = [{ what, command: 'windlass status', kind: 'lost-blocks', replica: name } as const]
  return { blocks, warnings: [`You have accepted that ${name} loses ${lost}; ${kept}.`], unverified }
}

/** Makes the request that the terms need. A node that has paused in vain resumes by itself, and the resync is refused. */
export async function handOver(node: OwnNode & Pick<ResyncedNode, 'hasPeers'>, terms: ResyncTerms): Promise<void> {
  if (terms.pauses) {
    const handover = await askHandover(node, 'pause')
    if (handover && handover.heldHeight < handover.height) throw notHandedOver(node, handover)
  } else if (terms.givenUpHeight !== undefined) {
    const handover = await askHandover(node, 'giveUp')
    if (handover === undefined || handover.awaitedHeight !== undefined)
      throw cannotResync(`${node.name} has not ended its wait.`, 'Run the command again.')
  }
}

function acceptedLoss(name: string, blocks: string): string {
  return `You have accepted the loss of ${blocks}, which no connected peer of ${name} has. The copy is ${copy}.`
}

function notHandedOver(
  { name, hasPeers }: Pick<ResyncedNode, 'name' | 'hasPeers'>,
  { height, heldHeight }: Handover,
): CodedError {
  const effect = heldHeight === 0 ? `${name} would begin a new chain` : 'the chain would go on without them'
  const remedy = hasPeers
    ? 'Start a peer, and let it catch up'
    : 'List another node of the chain under `peers` and deploy'
  return cannotResync(
    `No connected peer of ${name} has its ${blocksInWords(heldHeight + 1, height)}, so ${effect}.`,
    `${remedy}. If \`windlass diagnose\` finds a missed fork, follow its advice instead. With ${consent}, these blocks are lost for everybody, except for the copy ${copy}.`,
  )
}
