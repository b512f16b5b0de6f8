import { Consumer, type MessagesStream, MessagesStreamFallbackModes, MessagesStreamModes } from '@platformatic/kafka'
import { mayFail } from '@windlass/errors/may-fail'
import type { KafkaSource } from '../../schemas/detector-config.ts'
import type { TopicWork } from '../sources/source.ts'
import { untilAborted } from '../waiting/wait.ts'
import { claimOf, sharePartitions, spreadTopics } from './assigners.ts'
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
