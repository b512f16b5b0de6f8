import type { Consumer } from '@platformatic/kafka'
import { Admin, offsetCommitV8 } from '@platformatic/kafka'
import { mayFail } from '@windlass/errors/may-fail'
import type { SourcePosition } from '../sources/source.ts'
import { pause, untilAborted } from '../waiting/wait.ts'
import { describeTopic, type JoinOptions, joinGroup, leaveGroup, type Membership } from './join-group.ts'
import { clientOptions } from './kafka-client.ts'
import { highestOffsets, type Offsets } from './offsets.ts'
import { listOffsets, PartitionFetcher } from './partition-fetcher.ts'

const lagIntervalMs = 2_000
const standbyPollMs = 250

/** Number of messages that are still to be processed, by partition. */
export type PartitionLags = ReadonlyMap<number, number>

/** The partitions of a member. A rebalance that changes them, or that the member has missed, ends the assignment. */
export interface Assignment {
  readonly partitions: readonly number[]
  isCurrent(): boolean
}

/** One membership in a consumer group, from join to leave. The first error ends it; the caller then joins again. */
export class GroupSession implements AsyncDisposable {
  readonly #topic: string
  readonly #options: JoinOptions
  readonly #membership: Membership
  readonly #ended = new AbortController()
  readonly #signal: AbortSignal
  /** The offsets from which the lag is counted. */
  readonly #processed = new Map<number, bigint>()
  /** Partitions were added to the topic, or it was recreated. The group notices only after a member has rejoined. */
  #hasChanged = false

  private constructor(options: JoinOptions, membership: Membership) {
    const { source, signal } = options
    this.#options = options
    this.#topic = source.topic
    this.#membership = membership
    this.#signal = AbortSignal.any([signal, this.#ended.signal])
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
    const session = new GroupSession(options, await joinGroup(options))
    void session.#watchTopic(options.onLag)
    return session
  }

  /** Yields each assignment that has partitions, until the topic changes. Rejects with the error that ends the session. */
  async *assignments(): AsyncGenerator<Assignment> {
    const identify = () => `${this.consumer.memberId} ${this.partitions}`
    while (!this.#hasChanged) {
      this.#signal.throwIfAborted()
      this.#processed.clear()
      const { partitions } = this
      const identity = identify()
      if (partitions.length === 0) await pause(standbyPollMs, this.#signal).catch(mayFail())
      else yield { partitions, isCurrent: () => !this.#hasChanged && !this.#signal.aborted && identify() === identity }
    }
  }

  /** Starts to read the partitions of an assignment. */
  async read(
    { partitions }: Assignment,
    from: Offsets,
    onDeleted: (messages: number) => void,
  ): Promise<PartitionFetcher> {
    const topic = { name: this.#topic, id: this.topicId }
    const client = this.#membership.reader
    const fetcher = await PartitionFetcher.open({ client, topic, partitions, from, onDeleted, signal: this.#signal })
    this.noteProcessed(fetcher.position)
    return fetcher
  }

  /** Partitions assigned to this consumer. */
  get partitions(): readonly number[] {
    return this.consumer.assignments?.find(({ topic }) => topic === this.#topic)?.partitions ?? []
  }

  get topicId(): string {
    return this.#membership.topic.id
  }

  get consumer(): Consumer {
    return this.#membership.consumer
  }

  /** Returns whether a position is one in an earlier topic of the same name, which was deleted. */
  async isOutdated({ topicId, offsets = {} }: SourcePosition): Promise<boolean> {
    if (topicId !== undefined) return topicId !== this.topicId
    // Without an ID, only an offset beyond the end shows that.
    const ends = await listOffsets(this.consumer, this.#topic, 'LATEST')
    return Object.entries(offsets).some(([partition, offset]) => BigInt(offset) > (ends.get(Number(partition)) ?? 0n))
  }

  /** Makes the group start again at the first message of the topic. */
  async startAgain(): Promise<void> {
    await this.commit(await listOffsets(this.consumer, this.#topic, 'EARLIEST'))
  }

  /** Returns the committed offset of each assigned partition that has one. */
  findCommitted(): Promise<Offsets> {
    return this.#findCommittedOf(this.consumer)
  }

  /** Returns the offsets of scoring to a member of the rules' group, and the other way round. */
  findCommittedOfOtherGroup(): Promise<Offsets> {
    return this.#findCommittedOf(this.#membership.reader)
  }

  async #findCommittedOf(client: Consumer): Promise<Offsets> {
    const { partitions } = this
    const topics = [{ topic: this.#topic, partitions: [...partitions] }]
    const offsets = (await untilAborted(client.listCommittedOffsets({ topics }), this.#signal)).get(this.#topic) ?? []
    return new Map(
      [...offsets.entries()].filter(([partition, offset]) => offset >= 0n && partitions.includes(partition)),
    )
  }

  /** Commits the offsets at which the group continues. */
  async commit(next: Offsets): Promise<void> {
    if (next.size === 0 || (await this.tryCommitWithName(next))) return
    const offsets = Array.from(next, ([partition, offset]) => ({
      topic: this.#topic,
      partition,
      offset,
      leaderEpoch: -1,
    }))
    // Only the client's own commit finds a new coordinator, and joins the group again.
    await this.consumer.commit({ offsets })
    await this.tryCommitWithName(next)
  }

  /** Commits offsets as those of this consumer, and returns whether it did. Scoring has no history, so it needs no name. */
  async tryCommitWithName(next: Offsets): Promise<boolean> {
    if (this.#options.work === 'scoring') return false
    return untilAborted(commitWithName(this.consumer, this.#options, next), this.#signal).then(
      () => true,
      () => false,
    )
  }

  /** See {@link findCommitters}. */
  findCommitters(): Promise<ReadonlyMap<number, string>> {
    return findCommitters({ ...this.#options, signal: this.#signal })
  }

  /** Sets the offsets from which the lag is counted. */
  noteProcessed(next: Offsets): void {
    for (const [partition, offset] of next) this.#processed.set(partition, offset)
  }

  /** Ends the session with an error. */
  fail(error: unknown): void {
    this.#ended.abort(error)
  }

  async #watchTopic(onLag: (lags: PartitionLags) => void): Promise<void> {
    const { consumer, topic } = this.#membership
    while (!this.#signal.aborted) {
      try {
        await pause(lagIntervalMs, this.#signal)
        const { id, partitionsCount } = await describeTopic(consumer, this.#topic)
        this.#hasChanged ||= id !== topic.id || partitionsCount !== topic.partitionsCount
        onLag(await untilAborted(this.#findLags(), this.#signal))
      } catch {
        // Fetches and heartbeats report a broker that does not answer.
      }
    }
  }

  async #findLags(): Promise<PartitionLags> {
    const { partitions } = this
    if (partitions.length === 0) return new Map()
    const isReading = partitions.every((partition) => this.#processed.has(partition))
    const processed = isReading ? new Map(this.#processed) : await this.#findStart()
    const ends = await listOffsets(this.consumer, this.#topic, 'LATEST')
    const lagOf = (partition: number) => Number((ends.get(partition) ?? 0n) - (processed.get(partition) ?? 0n))
    return new Map(partitions.map((partition) => [partition, Math.max(0, lagOf(partition))]))
  }

  async #findStart(): Promise<Offsets> {
    return highestOffsets(await this.findCommitted(), await listOffsets(this.consumer, this.#topic, 'EARLIEST'))
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#ended.abort()
    await Promise.all([this.consumer, this.#membership.reader].map(leaveGroup))
  }
}

/* A consumer adds its name to the metadata of its commits. Tools that reset offsets add none, so the two can be distinguished. */
const prefix = 'windlass '

/** Commits offsets with the name of this consumer. The client's own commit cannot send metadata. */
async function commitWithName(consumer: Consumer, { source, clientName }: JoinOptions, next: Offsets): Promise<void> {
  const { groupId, generationId, memberId, coordinatorId } = consumer
  const [connection] = coordinatorId === null ? [] : (await consumer.connectToBrokers([coordinatorId])).values()
  if (connection === undefined || memberId === null) throw new Error('The consumer is not a member of its group')
  const partitions = Array.from(next, ([partitionIndex, committedOffset]) => ({
    partitionIndex,
    committedOffset,
    committedLeaderEpoch: -1,
    committedMetadata: `${prefix}${clientName}`,
  }))
  await offsetCommitV8.api.async(connection, groupId, generationId, memberId, null, [
    { name: source.topic, partitions },
  ])
}

/** Returns the name of the consumer that committed the offset of each partition in the rules' group, if one did. */
async function findCommitters({ source, clientName, signal }: JoinOptions): Promise<ReadonlyMap<number, string>> {
  const admin = new Admin(await clientOptions(source, clientName))
  try {
    const [group] = await untilAborted(admin.listConsumerGroupOffsets({ groups: [source.groupId] }), signal)
    const partitions = group?.topics.find(({ name }) => name === source.topic)?.partitions ?? []
    return new Map(
      partitions.flatMap(({ partitionIndex, metadata }) =>
        metadata?.startsWith(prefix) ? [[partitionIndex, metadata.slice(prefix.length)]] : [],
      ),
    )
  } finally {
    await admin.close().catch(mayFail())
  }
}
