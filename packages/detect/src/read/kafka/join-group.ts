import {
  Consumer,
  type ExtendedGroupProtocolSubscription,
  type GroupAssignment,
  type GroupPartitionsAssigner,
  type MessagesStream,
  MessagesStreamFallbackModes,
  MessagesStreamModes,
} from '@platformatic/kafka'
import { mayFail } from '@windlass/errors/may-fail'
import type { KafkaSource } from '../../schemas/detector-config.ts'
import type { TopicWork } from '../sources/source.ts'
import { untilAborted } from '../waiting/wait.ts'
import { clientOptions } from './kafka-client.ts'

const maxCloseMs = 3_000
/** After this time without a heartbeat, the broker reassigns a consumer's partitions. */
const sessionTimeout = 10_000
const rebalanceTimeout = 20_000
const heartbeatInterval = 2_000
const maxBytes = 8 * 1024 * 1024
const maxBytesPerPartition = 128 * 1024

type Stream = MessagesStream<Buffer, Buffer, Buffer, Buffer>

/** A member of a group. */
export interface Membership {
  readonly consumer: Consumer
  /** A second client, which joins no group. It fetches the messages, and reads the offsets of the other group. */
  readonly reader: Consumer
  /** The topic at the time of joining. Its ID changes when it is deleted and created again. */
  readonly topic: { readonly id: string; readonly partitionsCount: number }
}

export interface JoinOptions {
  readonly source: KafkaSource
  readonly work: TopicWork
  /** A consumer that restarts under the same name gets its partitions back at once. */
  readonly clientName: string
  /** All topics that the consumers of this detector read. */
  readonly allTopics: readonly string[]
  readonly signal: AbortSignal
}

/**
 * Joins a consumer group.
 *
 * Rejects with the error of the client or the reason of `signal`.
 */
export async function joinGroup({ source, work, clientName, allTopics, signal }: JoinOptions): Promise<Membership> {
  const connection = await clientOptions(source, clientName)
  const scoringGroup = `${source.groupId}-scoring`
  const consumer: Consumer = new Consumer({
    ...connection,
    groupId: work === 'scoring' ? scoringGroup : source.groupId,
    groupInstanceId: clientName,
    sessionTimeout,
    rebalanceTimeout,
    heartbeatInterval,
    partitionAssigner: work === 'scoring' ? sharePartitions : spreadTopics(allTopics),
    // A single group scales by moving topics, so its members claim none.
    protocolsMetadata: () => (work === 'rules' ? claimOf(consumer) : Buffer.alloc(0)),
  })
  let failure: Error | undefined
  consumer.on('error', (error: Error) => {
    failure ??= error
  })
  try {
    const topic = await untilAborted(describeTopic(consumer, source.topic), signal)
    consumer.topics.track(source.topic)
    await untilAborted(consumer.joinGroup({}), signal)
    if (failure !== undefined) throw failure
    const reader = new Consumer({ ...connection, groupId: work === 'rules' ? scoringGroup : source.groupId })
    reader.topics.track(source.topic)
    return { consumer, reader, topic }
  } catch (error) {
    await leaveGroup(consumer)
    throw error
  }
}

/** Leaves the group so that another consumer takes over at once. Stops waiting after a while if the broker is down. */
export async function leaveGroup(consumer: Consumer): Promise<void> {
  // If leaving fails, the session timeout ends the membership.
  await untilAborted(consumer.close(true), AbortSignal.timeout(maxCloseMs)).catch(mayFail())
}

export async function describeTopic(consumer: Consumer, name: string): Promise<Membership['topic']> {
  const { topics } = await consumer.metadata({ topics: [name], forceUpdate: true })
  const topic = topics.get(name)
  if (topic === undefined) throw new Error(`The topic ${name} does not exist`)
  return topic
}

/** Opens a message stream that starts at the earliest message. */
export function consume(consumer: Consumer, topic: string): Promise<Stream> {
  const consuming = Promise.withResolvers<Stream>()
  const options = {
    topics: [topic],
    autocommit: false,
    maxBytes,
    maxBytesPerPartition,
    mode: MessagesStreamModes.EARLIEST,
    fallbackMode: MessagesStreamFallbackModes.EARLIEST,
  }
  consumer.consume(options, (error, stream) => {
    // The next read rejects with the error. This listener covers errors before the first read.
    stream?.on('error', () => {})
    if (stream === undefined) consuming.reject(error)
    else consuming.resolve(stream)
  })
  return consuming.promise
}

type Member = ExtendedGroupProtocolSubscription

/** Deals out the partitions of each topic to the members that read it. */
const sharePartitions: GroupPartitionsAssigner = assignBy(
  (members, _topic, partition) => members[partition % members.length],
)

/**
 * Gives all partitions of a topic to one member, because its chain is analysed as a whole and in order. A member that
 * {@link claimOf claims} a topic keeps it. The other topics are spread evenly, by name so that a restart changes nothing.
 */
function spreadTopics(allTopics: readonly string[]): GroupPartitionsAssigner {
  const generationOf = ({ metadata }: Member) => Number(metadata?.toString()) || 0
  return assignBy((members, topic) => {
    // A member that has missed a rebalance still claims the topic, with an older generation.
    const latest = Math.max(1, ...members.map(generationOf))
    return (
      members.find((one) => generationOf(one) === latest) ??
      members[Math.max(0, allTopics.indexOf(topic)) % members.length]
    )
  })
}

/** Returns what a member sends in a rebalance to keep its topic: the generation in which it had it. */
function claimOf({ assignments, generationId }: Consumer): Buffer {
  return Buffer.from(`${assignments?.some(({ partitions }) => partitions.length > 0) ? generationId : 0}`)
}

/** Creates an assigner from a function that chooses among the members that read a topic, sorted by name. */
function assignBy(
  choose: (members: readonly Member[], topic: string, partition: number) => Member | undefined,
): GroupPartitionsAssigner {
  return (_current, members, _topics, metadata) => {
    const sorted = [...members.values()].sort((one, other) => (one.memberId < other.memberId ? -1 : 1))
    const assignments = new Map(sorted.map((member) => [member, new Map<string, GroupAssignment>()]))
    for (const [topic, { partitionsCount }] of metadata.topics) {
      const readers = sorted.filter(({ topics }) => topics?.includes(topic))
      const all = Array.from({ length: partitionsCount }, (_, partition) => partition)
      for (const [member, partitions] of Map.groupBy(all, (partition) => choose(readers, topic, partition)))
        if (member !== undefined) assignments.get(member)?.set(topic, { topic, partitions })
    }
    return Array.from(assignments, ([{ memberId }, assigned]) => ({ memberId, assignments: assigned }))
  }
}
