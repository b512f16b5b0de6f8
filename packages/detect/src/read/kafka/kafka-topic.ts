import { mayFail } from '@windlass/errors/may-fail'
import type { KafkaSource } from '../../schemas/detector-config.ts'
import type {
  BatchSource,
  Loss,
  ReadOptions,
  SourcedBatch,
  SourceEvents,
  SourcePosition,
  SourceState,
  TopicWork,
} from '../sources/source.ts'
import { pause, retryDelayMs } from '../waiting/wait.ts'
import type { Disorder } from './block-assembler.ts'
import { BlockFlow } from './block-flow.ts'
import { ChainReader, type ReadBatch } from './chain-reader.ts'
import { DeadLetters } from './dead-letters.ts'
import { type Assignment, GroupSession, type PartitionLags } from './group-session.ts'
import { InvalidMessages } from './invalid-messages.ts'
import { brokerAway, isRebalance } from './kafka-client.ts'
import { formatOffsets, highestOffsets, type Offsets, parseOffsets } from './offsets.ts'
import type { TopicMessage } from './partition-fetcher.ts'
import { subjectsIn, withContent } from './read-message.ts'
import { Replay } from './replay.ts'
import { TrailingOffsets } from './trailing-offsets.ts'
import { UncommittedMessages } from './uncommitted-messages.ts'

const noIndexNote =
  'has blocks in several partitions without `transactionIndex`, so their order is lost: sandwiches are missed, and ' +
  'alerts depend on the partitioning. Add the field, or use the block number as the key'
const lostHistory =
  'the history of the chain is lost: the group has offsets, but Redis has no snapshot. Until the rules have learned ' +
  'again, they miss attacks. Let Redis persist its data and evict only keys that expire (volatile-lru)'
const maxScoredAtOnce = 2_000

type LossKind = 'history' | 'topic' | 'logs' | 'messages'

export interface KafkaTopicOptions {
  readonly name: string
  readonly source: KafkaSource
  readonly work: TopicWork
  /** Whether snapshots outlast this process, so that a missing one has been lost. */
  readonly isHistoryShared: boolean
  /** Unique name of this consumer in its group; see `joinGroup`. */
  readonly clientName: string
  /** All topics that the consumers of this detector read. */
  readonly allTopics: readonly string[]
  readonly now: () => number
  readonly events: SourceEvents
  readonly join?: typeof GroupSession.join
}

/**
 * Reads the transactions of a topic as a member of a consumer group.
 *
 * One consumer of the group reads all partitions, in the order of the chain; the others stand by. Only the
 * consumers of the scoring group share the partitions.
 *
 * Delivery is at least once: an offset is committed only after its batch is processed. Each invalid message goes to the
 * dead-letter topic exactly once, because the dead letter and the offset are committed together. While a batch is being
 * processed, the consumer fetches nothing, which bounds memory, and keeps its group membership.
 * If the broker is unavailable, the consumer retries without limit, with increasing pauses.
 */
export class KafkaTopic implements BatchSource {
  readonly kind = 'kafka'
  readonly name: string
  readonly work: TopicWork
  readonly #options: KafkaTopicOptions
  readonly #deadLetters: DeadLetters
  #state: SourceState = { phase: 'waiting' }
  /** Sessions that failed since the last commit. */
  #failures = 0
  /** Start of the period in which messages are read but cannot be committed. */
  #uncommittedSinceMs: number | undefined
  /** The session in which a commit failed. A later commit in the same session would skip the uncommitted messages. */
  #failedSession: GroupSession | undefined
  /** ID of the topic for which the group has started again, because it replaced an earlier one. */
  #restartedId: string | undefined
  /** The last loss of each kind, so that a frequent kind hides no other. */
  readonly #losses = new Map<LossKind, Loss>()
  readonly #invalid = new InvalidMessages()
  /** Absent in the scoring group, whose consumers each see only some blocks. */
  #flow: BlockFlow | undefined
  #lateMessages: number | undefined
  readonly #notes = new Set<string>()

  constructor(options: KafkaTopicOptions) {
    this.name = options.name
    this.work = options.work
    this.#options = options
    this.#deadLetters = new DeadLetters(options.source, options.clientName)
  }

  get state(): SourceState {
    const nowMs = this.#options.now()
    const { phase, lagMessages, partitions = [] } = this.#state
    const flow = phase === 'reading' && partitions.length > 0 ? this.#flow : undefined
    const state = {
      ...this.#state,
      blind: this.#invalid.judge(nowMs) ?? (lagMessages === 0 ? flow?.judge(nowMs) : undefined),
      blockAgeSeconds: flow?.ageSeconds(nowMs),
      losses: [...this.#losses.values()],
      lateMessages: this.#lateMessages,
      notes: [...this.#notes],
    }
    const awaySinceMs = this.#uncommittedSinceMs
    return awaySinceMs === undefined ? state : { ...state, phase: 'away', awaySinceMs }
  }

  async *batches(options: ReadOptions): AsyncGenerator<SourcedBatch> {
    const { signal } = options
    const { source, work, clientName, allTopics, now, join = GroupSession.join } = this.#options
    await using _ = this.#deadLetters
    this.#state = { phase: 'away', awaySinceMs: now() }
    while (!signal.aborted) {
      try {
        const onLag = (lags: PartitionLags) => this.#noteLag(lags)
        await using session = await join({ source, work, clientName, allTopics, onLag, signal })
        this.#state = { ...this.#state, phase: 'reading' }
        for await (const assignment of session.assignments()) {
          if (work === 'scoring') yield* this.#readForScoring(session, assignment)
          else if (work === 'rules') yield* this.#readForRules(session, assignment, options)
          else yield* this.#readForBoth(session, assignment, options)
        }
      } catch (error) {
        if (signal.aborted) return
        if (!isRebalance(error)) this.#noteFailure(error)
      }
      await pause(retryDelayMs(this.#failures), signal).catch(mayFail())
    }
  }

  async *#readForBoth(
    session: GroupSession,
    assignment: Assignment,
    options: ReadOptions,
  ): AsyncGenerator<SourcedBatch> {
    const { start, replay } = await this.#resume(session, options)
    const fetcher = await session.read(assignment, replay.from, this.#noteDeleted)
    const offsets = formatOffsets(highestOffsets(parseOffsets(start?.offsets), fetcher.position))
    const reader = new ChainReader(fetcher, { ...start, offsets })
    const uncommitted = new UncommittedMessages()
    let isSaved = true
    const commit = () => {
      isSaved = true
      return this.#commit(session, uncommitted)
    }
    while (assignment.isCurrent()) {
      const { messages, parts, scoreOnly } = await reader.next()
      const flow = this.#noteBlocks(parts)
      this.#noteDisorder(reader.takeDisorder())
      // Replayed messages have their dead letters already, and the committed offsets must keep marking the end of the replay.
      uncommitted.add(messages.filter((read) => !replay.includes(read)))
      if (messages.length > 0) isSaved = false
      // An empty batch lets the caller commit the earlier ones.
      if (isSaved || !assignment.isCurrent()) continue
      const common = {
        position: { ...reader.position, topicId: session.topicId, flow },
        replay: replay.partIn(messages, reader.position),
        isCommitUrgent: uncommitted.isFull,
        commit,
      }
      if (scoreOnly.length > 0)
        yield { ...common, subjects: scoreOnly, dropped: [], isScoreOnly: true, isPartial: true }
      for (const part of parts) yield { ...common, ...part, isPartial: part !== parts.at(-1) }
      if (common.replay) session.noteProcessed(parseOffsets(common.position.offsets))
    }
  }

  async *#readForRules(
    session: GroupSession,
    assignment: Assignment,
    options: ReadOptions,
  ): AsyncGenerator<SourcedBatch> {
    const { start, committed, replay } = await this.#resume(session, options)
    const from = highestOffsets(replay.from, parseOffsets(start?.offsets), parseOffsets(start?.ruleOffsets))
    const fetcher = await session.read(assignment, from, this.#noteDeleted)
    const reader = new ChainReader(fetcher, { offsets: formatOffsets(fetcher.position), blocks: start?.blocks })
    const trailing = new TrailingOffsets(session, committed, from)
    let isSaved = true
    while (assignment.isCurrent()) {
      await trailing.advance()
      const { messages, parts } = await reader.next()
      const flow = this.#noteBlocks(parts)
      this.#noteDisorder(reader.takeDisorder())
      if (messages.length > 0) isSaved = false
      if (isSaved || !assignment.isCurrent()) continue
      const { offsets, blocks } = reader.position
      const position = { topicId: session.topicId, ruleOffsets: offsets, blocks, flow }
      const commit = async () => {
        trailing.noteSaved(parseOffsets(offsets))
        isSaved = true
      }
      const common = {
        position,
        replay: replay.partIn(messages, reader.position),
        hasBacklog: fetcher.hasBacklog,
        commit,
      }
      for (const part of parts) yield { ...part, ...common, isPartial: part !== parts.at(-1) }
      session.noteProcessed(parseOffsets(offsets))
    }
  }

  async *#readForScoring(session: GroupSession, assignment: Assignment): AsyncGenerator<SourcedBatch> {
    // Whatever the other group has committed is scored, also from before `parallelScoring` was switched on.
    const from = highestOffsets(await session.findCommitted(), await session.findCommittedOfOtherGroup())
    const fetcher = await session.read(assignment, from, this.#noteDeleted)
    const uncommitted = new UncommittedMessages()
    // Once a commit is dropped, a later one would skip its dead letters, even if the same partitions return.
    let wasReassigned = false
    const isSuperseded = () => {
      wasReassigned ||= `${session.partitions}` !== `${assignment.partitions}`
      return wasReassigned
    }
    const commit = async () => {
      if (!wasReassigned) await this.#commit(session, uncommitted, isSuperseded)
    }
    let fetched: readonly TopicMessage[] = []
    while (assignment.isCurrent() && !wasReassigned) {
      if (fetched.length === 0) fetched = (await fetcher.fetch(assignment.partitions)).messages
      const messages = fetched.slice(0, maxScoredAtOnce).map(withContent)
      fetched = fetched.slice(maxScoredAtOnce)
      uncommitted.add(messages)
      if (uncommitted.isEmpty || !assignment.isCurrent()) continue
      yield {
        subjects: subjectsIn(messages),
        isScoreOnly: true,
        dropped: [],
        position: {},
        isCommitUrgent: uncommitted.isFull,
        commit,
      }
    }
  }

  /** Restores the history of the chain, and returns its position with the offsets of the group. */
  async #resume(
    session: GroupSession,
    { resume }: ReadOptions,
  ): Promise<{ readonly start: SourcePosition | undefined; readonly committed: Offsets; readonly replay: Replay }> {
    const stored = await resume()
    const start = await this.#validated(session, stored)
    this.#flow = new BlockFlow(start?.flow ?? this.#flow?.record)
    const committed = await session.findCommitted()
    if (stored === undefined && this.#options.isHistoryShared && committed.values().some((offset) => offset > 0n)) {
      this.#losses.set('history', { message: lostHistory, atMs: this.#options.now() })
      this.#options.events.onNote(this.name, lostHistory)
    }
    const sharesHistory = (consumer: string) => this.#options.isHistoryShared || consumer === this.#options.clientName
    const replay = await Replay.find({ session, start, committed, sharesHistory })
    if (replay.skippedMessages > 0)
      this.#addNote(
        `skips ${replay.skippedMessages} messages, because the offsets of its group were moved past its history`,
      )
    return { start, committed, replay }
  }

  /** Returns the position of the history, unless it belongs to an earlier topic of the same name. */
  async #validated(session: GroupSession, start: SourcePosition | undefined): Promise<SourcePosition | undefined> {
    if (start === undefined || !(await session.isOutdated(start))) return start
    if (this.#restartedId === session.topicId) return undefined
    // The committed offsets may belong to the earlier topic too.
    await session.startAgain()
    this.#restartedId = session.topicId
    this.#noteGap('topic', 'the topic was deleted and created again, and is read from its beginning')
    return undefined
  }

  #noteBlocks(parts: ReadBatch['parts']): SourcePosition['flow'] {
    for (const { subjects } of parts) this.#flow?.note(subjects, this.#options.now())
    return this.#flow?.record
  }

  #noteDisorder({ lateTransactions, lateLogs, lacksIndex }: Disorder): void {
    const { source, events } = this.#options
    const late = lateTransactions + lateLogs
    if (late > 0) {
      this.#lateMessages = (this.#lateMessages ?? 0) + late
      events.onLate(source.topic, late)
    }
    if (lateLogs > 0)
      this.#noteGap('logs', `${lateLogs} logs came after their block was analysed; export one block at a time`)
    if (lacksIndex) this.#addNote(noIndexNote)
  }

  #addNote(text: string): void {
    const note = `source ${this.name} ${text}`
    if (!this.#notes.has(note)) this.#options.events.onNote(this.name, note)
    this.#notes.add(note)
  }

  readonly #noteDeleted = (count: number): void =>
    this.#noteGap('messages', `Kafka deleted ${count} messages before they were read`)

  #noteGap(kind: LossKind, message: string): void {
    this.#losses.set(kind, { message, atMs: this.#options.now() })
    this.#options.events.onGap(this.name, message)
  }

  async #commit(
    session: GroupSession,
    uncommitted: UncommittedMessages,
    isSuperseded = (): boolean => false,
  ): Promise<void> {
    if (session === this.#failedSession) return
    const { messages, last, letters, corrections, others } = uncommitted.take()
    const isOwn = ({ partition }: TopicMessage) => session.partitions.includes(partition)
    const read = [...last.values()].filter(isOwn)
    const ownLetters = letters.filter(({ message }) => isOwn(message))
    const next = new Map(read.map(({ partition, offset }) => [partition, offset + 1n]))
    try {
      if (ownLetters.length === 0) await session.commit(next)
      else if (!(await this.#deadLetters.send(ownLetters, { consumer: session.consumer, read, isSuperseded }))) return
      else await session.tryCommitWithName(next)
    } catch (error) {
      // The messages will be delivered again, to this consumer or another.
      if (!isRebalance(error)) this.#uncommittedSinceMs ??= this.#options.now()
      this.#failedSession = session
      session.fail(error)
      return
    }
    session.noteProcessed(next)
    this.#uncommittedSinceMs = undefined
    this.#noteSuccess()
    const { source, events } = this.#options
    const problems = ownLetters.map(({ problem }) => problem)
    this.#invalid.note(messages, problems, this.#options.now())
    if (problems.length > 0) events.onDeadLetters(source.topic, problems)
    if (corrections.length + others.length > 0) events.onUnusual(source.topic, corrections, others)
  }

  #noteLag(lags: PartitionLags): void {
    const lagMessages = lags.values().reduce((sum, lag) => sum + lag, 0)
    // No lag: another consumer has committed the messages.
    if (lagMessages === 0) this.#uncommittedSinceMs = undefined
    this.#noteSuccess()
    this.#state = { ...this.#state, lagMessages, partitions: [...lags.keys()] }
    this.#options.events.onLag(this.#options.source.topic, lags, this.work)
  }

  #noteSuccess(): void {
    if (this.#uncommittedSinceMs !== undefined) return
    if (this.#failures > 0) this.#options.events.onRecovery(this.name)
    this.#failures = 0
  }

  #noteFailure(cause: unknown): void {
    const { source, now, events } = this.#options
    const error = brokerAway(source, source.topic, cause)
    const { phase, awaySinceMs = now(), lagMessages } = this.#state
    this.#state = {
      phase: 'away',
      awaySinceMs: phase === 'away' ? awaySinceMs : now(),
      lastError: { error, atMs: now() },
      lagMessages,
    }
    events.onLag(source.topic, new Map(), this.work)
    events.onFailure(this.name, error, { isRepeated: this.#failures > 0 })
    this.#failures++
  }
}
