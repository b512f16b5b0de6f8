import { type Consumer, type Message, type MessageToProduce, Producer } from '@platformatic/kafka'
import { mayFail } from '@windlass/errors/may-fail'
import { deadLetterTopicOf, type KafkaSource } from '../../schemas/detector-config.ts'
import { clientOptions, isTooLarge } from './kafka-client.ts'
import type { TopicMessage } from './partition-fetcher.ts'

/** A message that does not contain a valid transaction. */
export interface DeadLetter {
  readonly message: TopicMessage
  readonly problem: string
}

/** The offsets that are committed together with dead letters. */
interface OffsetCommit {
  readonly consumer: Consumer
  /** The last message of each partition. */
  readonly read: readonly TopicMessage[]
  /** Whether a rebalance makes a consumer read these messages again. */
  readonly isSuperseded: () => boolean
}

/** Half of a broker's default limit for one request. Halved again if the broker rejects a request as too large. */
const initialRequestBytes = 512 * 1024
/** Tells the broker to assign a producer id. The client's default of 0 makes the broker fence a restarted process. */
const newProducer = { producerId: -1n, producerEpoch: -1 }

/**
 * Copies invalid messages unchanged to the dead-letter topic, with headers that state their origin and the problem.
 */
export class DeadLetters implements AsyncDisposable {
  readonly #source: KafkaSource
  readonly #clientName: string
  #producer: Producer | undefined
  #requestBytes = initialRequestBytes

  constructor(source: KafkaSource, clientName: string) {
    this.#source = source
    this.#clientName = clientName
  }

  /**
   * Sends dead letters and commits the offsets of the last messages read, in one Kafka transaction: even if a process or
   * broker crashes, consumers with `read_committed` isolation see each letter once. A rejection means that the
   * transaction was aborted or that its outcome is unknown. Returns `false` if it was aborted because it is superseded.
   *
   * A message that exceeds the limit of the dead-letter topic even alone is sent without its content, which remains in
   * the original topic.
   */
  async send(letters: readonly DeadLetter[], offsets: OffsetCommit): Promise<boolean> {
    const emptied = new Set<DeadLetter>()
    while (true) {
      let sent: readonly DeadLetter[] = []
      const requests = this.#grouped(letters)
        .values()
        .map((group) => {
          sent = group
          return group.map((letter) => this.#messageOf(letter, emptied.has(letter)))
        })
      try {
        return await this.#commit(requests, offsets)
      } catch (error) {
        const [letter] = sent
        if (!isTooLarge(error) || letter === undefined || emptied.has(letter)) throw error
        if (sent.length > 1) this.#requestBytes /= 2
        else emptied.add(letter)
      }
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const producer = this.#producer
    this.#producer = undefined
    // Closing fails only if the connection is already lost.
    await producer?.close(true).catch(mayFail())
  }

  async #commit(
    requests: Iterable<MessageToProduce[]>,
    { consumer, read, isSuperseded }: OffsetCommit,
  ): Promise<boolean> {
    this.#producer ??= new Producer({
      ...(await clientOptions(this.#source, this.#clientName)),
      idempotent: true,
      transactionalId: `${this.#source.groupId}-${this.#clientName}`,
      autocreateTopics: true,
    })
    try {
      const transaction = await this.#producer.beginTransaction({ ...newProducer })
      for (const messages of requests) await transaction.send({ messages })
      await transaction.addConsumer(consumer)
      const { groupId, memberId, generationId, coordinatorId } = consumer
      // Use the current generation: the group may have been rebalanced since the messages were fetched.
      const metadata = { consumer: { groupId, memberId, generationId, coordinatorId } }
      for (const message of read) await transaction.addOffset({ ...(message as Message), metadata })
      const commits = !isSuperseded()
      await (commits ? transaction.commit() : transaction.abort())
      return commits
    } catch (error) {
      // The next producer with the same transactional id aborts a transaction that this one left open.
      await this[Symbol.asyncDispose]()
      throw error
    }
  }

  /** Groups letters by the request size limit. A letter above the limit gets its own group. */
  #grouped(letters: readonly DeadLetter[]): DeadLetter[][] {
    const groups: DeadLetter[][] = []
    let bytes = Number.POSITIVE_INFINITY
    for (const letter of letters) {
      const size = (letter.message.key?.length ?? 0) + (letter.message.value?.length ?? 0)
      bytes += size
      if (bytes > this.#requestBytes) {
        groups.push([])
        bytes = size
      }
      groups.at(-1)?.push(letter)
    }
    return groups
  }

  #messageOf({ message, problem }: DeadLetter, isEmptied: boolean): MessageToProduce {
    const { key, value, topic, partition, offset } = message
    const headers: Record<string, string> = {
      'origin-topic': topic,
      'origin-partition': `${partition}`,
      'origin-offset': `${offset}`,
      problem,
    }
    if (isEmptied) headers['left-out'] = `${value?.length ?? 0} bytes, more than this topic accepts`
    const encoded = new Map(Object.entries(headers).map(([name, text]) => [Buffer.from(name), Buffer.from(text)]))
    const common = { topic: deadLetterTopicOf(this.#source), headers: encoded }
    return isEmptied ? common : ({ ...common, key, value } as MessageToProduce)
  }
}
