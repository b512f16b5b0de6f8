import { type Consumer, ListOffsetTimestamps, type Message } from '@platformatic/kafka'
import type { SourcePosition } from '../sources/source.ts'
import { untilAborted } from '../waiting/wait.ts'
import { describeTopic, type JoinOptions, joinGroup, leaveGroup, type Membership } from './join-group.ts'

const maxBatchMessages = 1_000
const lagIntervalMs = 2_000

/** Number of messages after the committed offset, by partition. */
export type PartitionLags = ReadonlyMap<number, number>

/** Offsets of a partition between two messages that followed each other. */
export interface OffsetGap {
  readonly partition: number
  readonly from: bigint
  readonly to: bigint
}

/**
 * One membership in a consumer group, from join to leave. The first error ends it; the caller then joins again.
 *
 * Messages of a partition arrive in order, starting after the committed offset. After a rebalance, some arrive again,
 * here or at another consumer.
 */
export class GroupSession implements AsyncDisposable {
  readonly #topic: string
  readonly #membership: Membership
  readonly #messages: AsyncIterator<Message>
  readonly #signal: AbortSignal
  readonly #end = (): void => void this.#membership.stream.destroy()
  /** Partitions were added to the topic, or it was recreated. The group notices only after a member has rejoined. */
  #hasChanged = false
  #hadPartitions = false
  #next: Promise<IteratorResult<Message>> | undefined

  private constructor({ source, signal }: JoinOptions, membership: Membership) {
    this.#topic = source.topic
    this.#membership = membership
    this.#messages = membership.stream[Symbol.asyncIterator]()
    this.#signal = signal
    signal.addEventListener('abort', this.#end, { once: true })
    membership.consumer
      .on('error', (error: Error) => this.fail(error))
      .on('consumer:heartbeat:stalled', ({ lastError }) =>
        this.fail(lastError ?? new Error('The broker does not answer heartbeats')),
      )
  }

  /**
   * Joins the group. Calls `onLag` every two seconds with the lag of the assigned partitions. Rejects like
   * {@link joinGroup}.
   */
  static async join(options: JoinOptions & { readonly onLag: (lags: PartitionLags) => void }): Promise<GroupSession> {
    const { onLag, ...joining } = options
    const { topic } = joining.source
    const membership = await joinGroup(joining)
    const session = new GroupSession(joining, membership)
    membership.consumer
      .on('consumer:lag', (lags) => {
        const topicLags = lags.get(topic) ?? []
        onLag(assignedLags(topicLags))
        describeTopic(membership.consumer, topic).then(session.#noteTopic, () => {})
      })
      .startLagMonitoring({ topics: [topic] }, lagIntervalMs)
    return session
  }

  /**
   * Returns the next messages, or an empty array if none arrives within `quietMs`. Returns `undefined` if this consumer
   * has to rejoin, because the topic changed or this consumer lost all its partitions. Rejects with the error
   * that ended the session.
   */
  async nextMessages({ quietMs }: { readonly quietMs: number }): Promise<readonly Message[] | undefined> {
    const messages: Message[] = []
    do {
      this.#next ??= this.#read()
      const next = await withinMs(this.#next, quietMs)
      if (this.#hasChanged || this.#hasLostPartitions()) return undefined
      if (next === undefined) return messages
      this.#next = undefined
      if (next.done === true) throw new Error('The message stream has ended')
      messages.push(next.value)
      // Take buffered messages synchronously: awaiting each one is slow.
      const { stream } = this.#membership
      while (messages.length < maxBatchMessages && !stream.destroyed) {
        const message: Message | null = stream.read()
        if (message === null) break
        messages.push(message)
      }
    } while (messages.length < maxBatchMessages && this.#membership.stream.readableLength > 0)
    return messages
  }

  /** Partitions assigned to this consumer. */
  get partitions(): readonly number[] {
    return this.consumer.assignments?.find(({ topic }) => topic === this.#topic)?.partitions ?? []
  }

  get topicId(): string {
    return this.#membership.topic.id
  }

  /** Returns whether a position is one in an earlier topic of the same name, which was deleted. */
  async isOutdated({ topicId, offsets = {} }: SourcePosition): Promise<boolean> {
    if (topicId !== undefined) return topicId !== this.topicId
    // Earlier versions stored no ID.
    const ends = await this.#findOffsets()
    return Object.entries(offsets).some(([partition, offset]) => BigInt(offset) > (ends[Number(partition)] ?? 0n))
  }

  /** Makes the group start again at the first message of the topic. */
  async startAgain(): Promise<void> {
    const starts = await this.#findOffsets(ListOffsetTimestamps.EARLIEST)
    const offsets = starts.map((offset, partition) => ({ topic: this.#topic, partition, offset, leaderEpoch: -1 }))
    await this.consumer.commit({ offsets })
  }

  /** Returns the committed offset of each partition that has one. */
  async findCommitted(): Promise<Map<number, bigint>> {
    const { partitions } = this
    const topics = [{ topic: this.#topic, partitions: [...partitions] }]
    const offsets = (await this.consumer.listCommittedOffsets({ topics })).get(this.#topic) ?? []
    return new Map(
      [...offsets.entries()].filter(([partition, offset]) => offset >= 0n && partitions.includes(partition)),
    )
  }

  /** Counts the messages in gaps that Kafka has deleted. In other gaps, there never was a message. */
  async countDeleted(gaps: readonly OffsetGap[]): Promise<number> {
    if (gaps.length === 0) return 0
    const starts = await this.#findOffsets(ListOffsetTimestamps.EARLIEST)
    return gaps.reduce((sum, { partition, from, to }) => {
      const start = starts[partition] ?? 0n
      return sum + Math.max(0, Number((start < to ? start : to) - from))
    }, 0)
  }

  /** Returns the partitions that have been read to the end. */
  async findCaughtUp(): Promise<ReadonlySet<number>> {
    const { stream } = this.#membership
    if (stream.readableLength > 0) return new Set()
    // What arrives during the request is fetched, but not read.
    const read = new Map(stream.offsetsToFetch)
    const ends = await this.#findOffsets()
    const isAtEnd = (partition: number) => (read.get(`${this.#topic}:${partition}`) ?? -1n) >= (ends[partition] ?? 0n)
    return new Set(this.partitions.filter(isAtEnd))
  }

  get consumer(): Consumer {
    return this.#membership.consumer
  }

  /** Commits the offsets after these messages: the last one read from each partition. */
  async commit(messages: readonly Message[]): Promise<void> {
    const offsets = messages.map(({ topic, partition, offset, leaderEpoch }) => ({
      topic,
      partition,
      offset: offset + 1n,
      leaderEpoch,
    }))
    if (offsets.length > 0) await this.consumer.commit({ offsets })
  }

  /** Ends the session with an error. */
  fail(error: unknown): void {
    this.#membership.stream.destroy(error instanceof Error ? error : new Error(String(error)))
  }

  /** Returns the offset of each partition at a time; by default the end. */
  async #findOffsets(timestamp: bigint = ListOffsetTimestamps.LATEST): Promise<readonly bigint[]> {
    return (await this.consumer.listOffsets({ topics: [this.#topic], timestamp })).get(this.#topic) ?? []
  }

  #read(): Promise<IteratorResult<Message>> {
    const next = this.#messages.next()
    // The call that awaits this promise handles the error, possibly later. Prevent an unhandled rejection until then.
    next.catch(() => {})
    return next
  }

  #hasLostPartitions(): boolean {
    const had = this.#hadPartitions
    this.#hadPartitions ||= this.partitions.length > 0
    return had && this.partitions.length === 0
  }

  readonly #noteTopic = ({ id, partitionsCount }: Membership['topic']): void => {
    const { topic } = this.#membership
    if (id === topic.id && partitionsCount === topic.partitionsCount) return
    this.#hasChanged = true
    this.#end()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#signal.removeEventListener('abort', this.#end)
    this.#end()
    await leaveGroup(this.#membership.consumer)
  }
}

/** Resolves like the promise, or to `undefined` after `timeoutMs`. */
function withinMs<Result>(promise: Promise<Result>, timeoutMs: number): Promise<Result | undefined> {
  const overdue = AbortSignal.timeout(timeoutMs)
  return untilAborted(promise, overdue).catch((error: unknown) => {
    if (error !== overdue.reason) throw error
    return undefined
  })
}

function assignedLags(lags: readonly bigint[]): PartitionLags {
  // The client reports a lag of -1 for partitions that are not assigned.
  return new Map([...lags.entries()].filter(([, lag]) => lag >= 0n).map(([partition, lag]) => [partition, Number(lag)]))
}
