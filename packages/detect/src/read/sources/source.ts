import type { SourceStatus } from '@windlass/interfaces/stream-status'
import { type BlockSubject, type FeatureSubject, subjectsOf } from '../features/feature-subject.ts'
import type { Block } from '../transactions/transaction.ts'
import type { OnFailure } from '../waiting/wait.ts'
import type { SkippedFile } from './block-paths.ts'
import type { ChainIdentity } from './chain-identity.ts'

/** What a consumer group does with a topic. With `parallelScoring`, scoring and the rules each have their own. */
export type TopicWork = 'scoring' | 'rules' | 'both'

/** Transactions or a history that were gone before they could be read, in one sentence. */
export interface Loss {
  readonly message: string
  readonly atMs: number
}

/** The state of a source. */
export interface SourceState
  extends Readonly<Pick<SourceStatus, 'blind' | 'unreadBlocks' | 'blockAgeSeconds' | 'gaps'>> {
  /** Why alerts come late, for a source without monitors. With monitors, it is blind. */
  readonly late?: string | undefined
  /** `waiting` until the first response or failure; `away` while the source is unavailable. */
  readonly phase: 'waiting' | 'reading' | 'away' | 'done'
  /** Start of the outage, in phase `away`. */
  readonly awaySinceMs?: number | undefined
  /** Height of the latest block that was read. */
  readonly height?: number | undefined
  /** Number of blocks between it and the head of the chain. */
  readonly lagBlocks?: number | undefined
  /** Number of messages after the committed offsets, at the last check. */
  readonly lagMessages?: number | undefined
  /** The partitions of this consumer, at the last check. */
  readonly partitions?: readonly number[] | undefined
  /** Number of transactions and logs that came after their block was analysed. */
  readonly lateMessages?: number | undefined
  /** Circumstances that are no faults but affect the alerts, each in one sentence. */
  readonly notes?: readonly string[] | undefined
  /** Names the first damaged row that was skipped. */
  readonly damage?: string | undefined
  readonly lastError?: { readonly error: unknown; readonly atMs: number } | undefined
  readonly losses?: readonly Loss[] | undefined
}

/** Each callback gets the name of a source or topic when something happens there. */
export interface SourceEvents {
  onFailure(source: string, ...failure: Parameters<OnFailure>): void
  onRecovery(source: string): void
  /** The callback gets a sentence about transactions that could not be read. */
  onGap(source: string, gap: string): void
  /** The callback runs for each block that is given up although it was not read completely. */
  onUnread(source: string, height: number, reason: string): void
  /** The callback gets the files of a directory that contain no blocks. */
  onSkippedFiles(source: string, files: readonly SkippedFile[]): void
  /** The callback gets the number of messages after the committed offset of each assigned partition; none during an outage. */
  onLag(topic: string, lags: ReadonlyMap<number, number>, work: TopicWork): void
  /** The callback gets the number of transactions and logs that came after their block was analysed. */
  onLate(topic: string, messages: number): void
  /** The callback gets a sentence about a circumstance that affects the alerts. */
  onNote(source: string, note: string): void
  /** The callback gets the reasons why messages went to the dead-letter topic. */
  onDeadLetters(topic: string, problems: readonly string[]): void
  /** The callback gets the corrections made in messages, and with the entity of each message without transactions. */
  onUnusual(topic: string, corrections: readonly string[], otherEntities: readonly string[]): void
}

export type NodeEvents = Pick<SourceEvents, 'onFailure' | 'onRecovery' | 'onGap' | 'onUnread'>

/** A block to be scored. */
export interface SourcedBlock {
  readonly block: Block
  /** The transactions, with what else was read from a node. */
  readonly subjects?: readonly FeatureSubject[] | undefined
  /** Present if monitors read the block from a node. */
  readonly blockSubject?: BlockSubject | undefined
  /** Hashes of earlier blocks that are no longer part of the chain. Their results must be dropped. */
  readonly dropped: readonly string[]
  /** Present for the first block that is read of a recreated or different chain. The history so far is void. */
  readonly newChain?: ChainIdentity | undefined
  /** Must be called in block order once the results are stored. The source will not deliver this block again. */
  commit(): Promise<void>
}

/** A source of blocks. */
export interface BlockSource {
  readonly kind: 'blocks' | 'node'
  /** Unique among the sources of a detector. Must not change, because it identifies metrics and cursors. */
  readonly name: string
  readonly state: SourceState
  /** Asks a node how many transactions an address had sent before a block; `undefined` if it does not tell. */
  sentBy?(address: string, height: number, signal: AbortSignal): Promise<number | undefined>
  /** Notes the present head, at which `blocks` begins however much later it is called. It never rejects. */
  noteStart?(signal: AbortSignal): Promise<void>
  /** Yields the skipped blocks that concern monitors, beside `blocks`. It is absent if the source never skips any. */
  readonly gapFiller?: { batches(signal: AbortSignal): AsyncIterable<SourcedBatch> } | undefined
  /** Yields the blocks in order until the source ends or `signal` aborts. Can be called once. */
  blocks(options: { readonly signal: AbortSignal }): AsyncIterable<SourcedBlock>
}

/** A position in a source, stored together with the history of the chain. */
export interface SourcePosition {
  /** Height of the last block, for a source of blocks. */
  readonly height?: number
  /** ID of the topic that the offsets belong to, if it is known. */
  readonly topicId?: string | undefined
  /** Next offset of each partition of a topic, as a decimal string. */
  readonly offsets?: Readonly<Record<string, string>>
  /** How far the rules have come in a group of their own. Unlike `offsets`, it does not say that anything is scored. */
  readonly ruleOffsets?: Readonly<Record<string, string>> | undefined
  /** Latest blocks in a topic whose messages contain block hashes, lowest first. */
  readonly blocks?: readonly { readonly height: number; readonly hash: string; readonly sinceMs: number }[] | undefined
  readonly flow?: FlowRecord | undefined
}

/** How regularly a topic has brought blocks. */
export interface FlowRecord {
  readonly last: { readonly height: number; readonly atSeconds: number; readonly readAtMs: number }
  /** The blocks that have come after the first one of the present window. */
  readonly window: { readonly fromHeight: number; readonly fromSeconds: number; readonly blocks: number }
  /** For how many more windows the topic counts as one that brings nearly every block. */
  readonly completeWindows: number
  readonly pause?: { readonly durationMs: number; readonly endedAtMs: number } | undefined
}

export interface ReadOptions {
  readonly signal: AbortSignal
  /** Restores the history of the chain and returns its position. */
  readonly resume: () => Promise<SourcePosition | undefined>
}

/** Transactions to be scored together: a block, or the available messages of a topic. */
export interface SourcedBatch {
  readonly subjects: readonly FeatureSubject[]
  readonly blockSubject?: BlockSubject | undefined
  /** A topic has no block. */
  readonly block?: { readonly height: number; readonly hash: string | null; readonly atSeconds?: number }
  /** See {@link SourcedBlock.dropped}. */
  readonly dropped: readonly string[]
  /** See {@link SourcedBlock.newChain}. */
  readonly newChain?: ChainIdentity | undefined
  /** If present, the batch replaces all blocks above this height. */
  readonly replacesAbove?: number | undefined
  /** Position after this batch. */
  readonly position: SourcePosition
  /** Whether no later block follows it, so that open summaries end. */
  readonly isLast?: boolean
  /** Whether the transactions only get the model's score, because the rules see them elsewhere. Their order is arbitrary. */
  readonly isScoreOnly?: boolean
  /** Present while committed messages are read again after a restore; `hashes` are their transactions. */
  readonly replay?: { readonly hashes: ReadonlySet<string>; readonly isLast: boolean } | undefined
  /** Whether more is waiting to be read, so that snapshots should take less of the time. */
  readonly hasBacklog?: boolean
  /** Whether the position is reached only with a later batch, so that this one must not be committed. */
  readonly isPartial?: boolean
  /** Whether the source needs a commit soon to free memory. */
  readonly isCommitUrgent?: boolean
  /** Commits this batch and all previous ones: the source will not deliver them again. */
  commit(): Promise<void>
}

/** A source of transactions that are not grouped by block. */
export interface BatchSource {
  readonly kind: 'kafka'
  /** The two groups of a topic have the same name. */
  readonly name: string
  readonly work: TopicWork
  readonly state: SourceState
  /** Yields the batches in order until `signal` aborts. Can be called once. */
  batches(options: ReadOptions): AsyncIterable<SourcedBatch>
}

export type Source = BlockSource | BatchSource

export function workOf(source: Source): TopicWork {
  return source.kind === 'kafka' ? source.work : 'both'
}

export async function* batchesOf(blocks: AsyncIterable<SourcedBlock>): AsyncGenerator<SourcedBatch> {
  for await (const sourced of blocks) yield batchOf(sourced)
}

export function batchOf(sourced: SourcedBlock): SourcedBatch {
  const { block, blockSubject, dropped, subjects = subjectsOf(block) } = sourced
  const height = Number(block.number)
  const atSeconds = Number(block.timestampSeconds)
  const commit = () => sourced.commit()
  return {
    subjects,
    blockSubject,
    block: { height, hash: block.hash, atSeconds },
    dropped,
    newChain: sourced.newChain,
    position: { height },
    commit,
  }
}
