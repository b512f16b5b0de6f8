import { randomUUID } from 'node:crypto'
import {
  Admin,
  Consumer,
  MessagesStreamModes,
  Producer,
  stringDeserializers,
  stringSerializers,
} from '@platformatic/kafka'
import { retryUntilDone } from '../src/read/waiting/wait.ts'
import type { KafkaSource } from '../src/schemas/detector-config.ts'

export interface DeadLetterRead {
  readonly value: string
  readonly headers: Readonly<Record<string, string>>
}

type Sender = Pick<Producer<string, string, string, string>, 'send'>

/** A new topic with its own consumer group, deleted at the end of the scope. */
export class Topic implements AsyncDisposable {
  readonly source: KafkaSource
  readonly #admin: Admin
  readonly #producer: Producer<string, string, string, string>

  private constructor(brokers: string[]) {
    const topic = `transactions-${randomUUID()}`
    this.source = { kind: 'kafka', brokers, topic, groupId: `group-of-${topic}` }
    const common = { clientId: 'test', bootstrapBrokers: brokers }
    this.#admin = new Admin(common)
    // Retries must not duplicate messages.
    this.#producer = new Producer({ ...common, idempotent: true, serializers: stringSerializers })
  }

  static async create(options: {
    readonly brokers: string[]
    readonly partitions: number
    /** Maximum message size of the dead-letter topic. */
    readonly deadLetterBytes?: number
  }): Promise<Topic> {
    const topic = new Topic(options.brokers)
    const { topic: name } = topic.source
    const { partitions, deadLetterBytes } = options
    const limit = { name: 'max.message.bytes', value: `${deadLetterBytes}` }
    await topic.#admin.createTopics({
      topics: [name],
      partitions,
      replicas: 1,
      configs: [{ name: 'max.message.bytes', value: `${2 ** 24}` }],
    })
    await topic.#admin.createTopics({
      topics: [`${name}-dead-letter`],
      partitions,
      replicas: 1,
      ...(deadLetterBytes !== undefined && { configs: [limit] }),
    })
    return topic
  }

  async growTo(partitions: number): Promise<void> {
    await this.#admin.createPartitions({ topics: [{ name: this.source.topic, count: partitions }] })
  }

  /** Deletes the topic and creates it again. */
  async recreate(partitions: number): Promise<void> {
    const { topic } = this.source
    await this.#admin.deleteTopics({ topics: [topic] })
    // Kafka deletes the topic in the background, and until then accepts messages that go with it.
    const ends = Array.from({ length: partitions }, (_, partitionIndex) => ({ partitionIndex, timestamp: -1n }))
    const until = (action: () => Promise<unknown>) =>
      retryUntilDone({ action, onFailure: () => {}, signal: AbortSignal.timeout(30_000) })
    await until(() => this.#admin.createTopics({ topics: [topic], partitions, replicas: 1 }))
    await until(async () => {
      const [found] = await this.#admin.listOffsets({ topics: [{ name: topic, partitions: ends }] })
      if (found?.partitions.some(({ offset }) => offset > 0n)) throw new Error('The former topic still answers')
    })
  }

  /** Deletes the first messages of partition 0, as Kafka does when their retention ends. */
  async deleteBefore(offset: bigint): Promise<void> {
    const partitions = [{ partition: 0, offset }]
    await this.#admin.deleteRecords({ topics: [{ name: this.source.topic, partitions }] })
  }

  /** Moves the group's offset of partition 0, as an operator does. Kafka refuses that while the group has members. */
  async resetOffset(offset: bigint): Promise<void> {
    const { groupId, topic: name } = this.source
    await this.#admin.alterConsumerGroupOffsets({
      groupId,
      topics: [{ name, partitionOffsets: [{ partition: 0, offset }] }],
    })
  }

  async send(values: readonly string[]): Promise<void> {
    const { topic } = this.source
    for (let first = 0; first < values.length; first += 500)
      await this.#producer.send({
        messages: values.slice(first, first + 500).map((value, index) => ({ topic, key: `${first + index}`, value })),
      })
  }

  /** Sends each block in one request, so that no part of it is late. Its messages go to the partitions in turn. */
  async sendBlocks(blocks: Iterable<readonly string[]>, producer: Sender = this.#producer): Promise<number> {
    const { topic } = this.source
    const count = (await this.#admin.metadata({ topics: [topic] })).topics.get(topic)?.partitionsCount ?? 1
    let sent = 0
    for (const values of blocks) {
      await producer.send({ messages: values.map((value, index) => ({ topic, partition: index % count, value })) })
      sent += values.length
    }
    return sent
  }

  /** Sends blocks in one Kafka transaction, so that running consumers get them as a backlog. Returns the number of messages. */
  async sendAtOnce(blocks: Iterable<readonly string[]>): Promise<number> {
    const connection = { clientId: 'test', bootstrapBrokers: this.source.brokers, timeout: 900_000 }
    const producer = new Producer({
      ...connection,
      idempotent: true,
      transactionalId: randomUUID(),
      serializers: stringSerializers,
    })
    const transaction = await producer.beginTransaction({})
    const sent = await this.sendBlocks(blocks, transaction)
    await transaction.commit()
    await producer.close()
    return sent
  }

  /** Returns the number of messages in the topic, or in the one whose name has this suffix. */
  async size(suffix = ''): Promise<number> {
    const name = `${this.source.topic}${suffix}`
    const known = (await this.#admin.metadata({ topics: [name] })).topics.get(name)?.partitions ?? []
    const partitions = known.map((_, partitionIndex) => ({ partitionIndex, timestamp: -1n }))
    const [found] = await this.#admin.listOffsets({ topics: [{ name, partitions }] })
    return found?.partitions.reduce((sum, { offset }) => sum + Number(offset), 0) ?? 0
  }

  /** Returns the sum of the committed offsets over all partitions. */
  async committed(groupId = this.source.groupId): Promise<number> {
    const groups = await this.#admin.listConsumerGroupOffsets({ groups: [groupId] })
    const offsets = groups.flatMap(({ topics }) => topics.flatMap(({ partitions }) => partitions))
    return offsets.reduce((sum, { committedOffset }) => sum + Math.max(0, Number(committedOffset)), 0)
  }

  /** Waits for this number of dead letters and returns them. */
  async deadLetters(count: number): Promise<DeadLetterRead[]> {
    const reader = new Consumer({
      clientId: 'test',
      bootstrapBrokers: this.source.brokers,
      groupId: `${this.source.groupId}-reader`,
      deserializers: stringDeserializers,
    })
    const letters: DeadLetterRead[] = []
    const stream = await reader.consume({
      topics: [`${this.source.topic}-dead-letter`],
      mode: MessagesStreamModes.EARLIEST,
    })
    for await (const { value, headers } of stream) {
      letters.push({ value, headers: Object.fromEntries(headers) })
      if (letters.length === count) break
    }
    await reader.close(true)
    return letters
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const { topic } = this.source
    const created = (await this.#admin.listTopics()).filter((name) => name.startsWith(topic))
    await this.#admin.deleteTopics({ topics: created })
    await Promise.all([this.#producer.close(), this.#admin.close()])
  }
}
