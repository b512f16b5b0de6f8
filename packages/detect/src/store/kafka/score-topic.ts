import { setImmediate as nextTurn } from 'node:timers/promises'
import { constants, zstdCompressSync, zstdDecompressSync } from 'node:zlib'
import {
  Admin,
  ConfigResourceTypes,
  Consumer,
  IncrementalAlterConfigOperationTypes,
  ListOffsetTimestamps,
  Producer,
} from '@platformatic/kafka'
import { mayFail } from '@windlass/errors/may-fail'
import { brokerAway, clientOptions, createTopic, isUnknownTopic } from '../../read/kafka/kafka-client.ts'
import { oneByOne } from '../../read/waiting/wait.ts'
import type { KafkaSource } from '../../schemas/detector-config.ts'
import type { FoundScores, ScoreLog } from '../score-log.ts'
import type { ScoredTransaction, ScoredTransactionJson } from '../scored-transaction.ts'
import { isAnomaly, jsonOf, scoredTransactionSchema } from '../scored-transaction.ts'

const dayMs = 24 * 60 * 60 * 1000
/** Partitions of a topic that this class creates. Looking up a transaction reads one of them. */
const createdPartitions = 8
/** Buffered transactions at which they are sent. They fit into one message even if all go to one partition. */
const flushTransactions = 4_000
const fetchBytes = 8 * 1024 * 1024
/** A search begins with this many of the latest messages, and then doubles each step back. */
const firstStepMessages = 32n
/** How long a search runs before other work gets its turn. */
const turnMs = 10
/** The clocks of a chain and of the consumers may differ by this much. */
const clockSkewMs = 60_000

export interface ScoreTopicOptions {
  readonly source: KafkaSource
  readonly clientName: string
  /** Retention of the topic. */
  readonly days: number
}

/**
 * A score log in a Kafka topic that consumers write and all replicas read.
 *
 * Each message contains many transactions. The transaction hash selects the partition, so that a look-up reads only one
 * partition, from its end.
 */
export class ScoreTopic implements ScoreLog, AsyncDisposable {
  readonly #options: ScoreTopicOptions
  readonly #topic: string
  #writer: Promise<{ readonly producer: Producer; readonly partitions: number }> | undefined
  #buffered: ScoredTransaction[] = []
  readonly #inOrder = oneByOne()

  constructor(options: ScoreTopicOptions) {
    this.#options = options
    this.#topic = `${options.source.topic}-scores`
  }

  async add(scored: readonly ScoredTransaction[]): Promise<void> {
    for (const one of scored) this.#buffered.push(one)
    if (this.#buffered.length >= flushTransactions) await this.flush()
  }

  flush(): Promise<void> {
    // Wait for a flush in progress: if it fails, this one sends its transactions.
    return this.#inOrder(() => this.#send())
  }

  async #send(): Promise<void> {
    const sent = this.#buffered
    if (sent.length === 0) return
    this.#buffered = []
    try {
      await this.#produce(sent)
    } catch (error) {
      // Drop transactions above a limit, so that they do not accumulate during an outage.
      if (sent.length < 2 * flushTransactions) this.#buffered = [...sent, ...this.#buffered]
      throw error
    }
  }

  /** Stores transactions at once. After a failure, the caller must try again. */
  write(scored: readonly ScoredTransaction[]): Promise<void> {
    return this.#inOrder(async () => {
      for (let first = 0; first < scored.length; first += flushTransactions)
        await this.#produce(scored.slice(first, first + flushTransactions))
    })
  }

  async #produce(scored: readonly ScoredTransaction[]): Promise<void> {
    try {
      this.#writer ??= this.#openWriter()
      const { producer, partitions } = await this.#writer
      const groups = [...Map.groupBy(scored, ({ transaction }) => partitionOf(transaction.hash, partitions))]
      const messages = groups.map(([partition, some]) => ({ topic: this.#topic, partition, value: encodeScores(some) }))
      await producer.send({ messages })
    } catch (error) {
      // A new producer tries all brokers again.
      await this[Symbol.asyncDispose]()
      throw error
    }
  }

  async find(hashes: ReadonlySet<string>): Promise<FoundScores> {
    const { source, clientName } = this.#options
    const options = await clientOptions(source, clientName)
    const consumer = new Consumer({ ...options, groupId: `${this.#topic}-${clientName}` })
    const found = new Map<string, ScoredTransactionJson>()
    try {
      const { topics } = await consumer.metadata({ topics: [this.#topic] })
      const topic = topics.get(this.#topic)
      if (topic === undefined) return found
      consumer.topics.track(this.#topic)
      for (const [partition, some] of Map.groupBy(hashes, (hash) => partitionOf(hash, topic.partitionsCount))) {
        const place = { consumer, topicId: topic.id, partition, leader: topic.partitions[partition]?.leader ?? 0 }
        for (const [hash, scored] of await this.#search(place, some)) found.set(hash, scored)
      }
      return found
    } catch (error) {
      // The topic is created with the first scores.
      if (isUnknownTopic(error)) return found
      throw brokerAway(source, this.#topic, error)
    } finally {
      await consumer.close(true).catch(mayFail())
    }
  }

  /** Reads a partition backwards in growing steps, until no earlier message can change what was found. */
  async #search(place: Place, hashes: readonly string[]): Promise<FoundScores> {
    const { consumer, partition } = place
    const ofPartition = { topics: [this.#topic], partitions: { [this.#topic]: [partition] } }
    const offsetAt = async (timestamp: bigint) =>
      (await consumer.listOffsets({ ...ofPartition, timestamp })).get(this.#topic)?.[partition] ?? 0n
    let end = await offsetAt(ListOffsetTimestamps.LATEST)
    const earliest = await offsetAt(ListOffsetTimestamps.EARLIEST)
    const wanted = new Set(hashes)
    const found = new Map<string, ScoredTransactionJson>()
    for (let step = firstStepMessages; end > earliest && wanted.size > 0; step *= 2n) {
      const start = end - earliest > step ? end - step : earliest
      const inStep: ScoredTransactionJson[] = []
      let reachedMs: number | undefined
      for await (const message of messagesIn(place, start, end)) {
        reachedMs ??= decodeScores(message)[0]?.scoredAtMs
        inStep.push(...decodeScores(message, wanted))
      }
      for (const scored of inStep.reverse()) {
        const later = found.get(scored.hash)
        if (later === undefined || hidesAlert(later, scored)) found.set(scored.hash, scored)
      }
      for (const [hash, scored] of found) if (!mayHideAlertBefore(scored, reachedMs ?? Infinity)) wanted.delete(hash)
      end = start
    }
    return found
  }

  async #openWriter() {
    const { source, clientName, days } = this.#options
    const options = await clientOptions(source, clientName)
    const retention = { name: 'retention.ms', value: `${days * dayMs}` }
    const admin = new Admin(options)
    try {
      const topic = { topics: [this.#topic], partitions: createdPartitions, configs: [retention] }
      if (!(await createTopic(admin, topic))) {
        const change = { ...retention, configOperation: IncrementalAlterConfigOperationTypes.SET }
        const resource = { resourceType: ConfigResourceTypes.TOPIC, resourceName: this.#topic, configs: [change] }
        // Without permission to alter the topic, its retention stays unchanged.
        await admin.incrementalAlterConfigs({ resources: [resource] }).catch(mayFail())
      }
    } finally {
      await admin.close().catch(mayFail())
    }
    const producer = new Producer({ ...options, idempotent: true })
    const { topics } = await producer.metadata({ topics: [this.#topic] })
    return { producer, partitions: topics.get(this.#topic)?.partitionsCount ?? createdPartitions }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const writer = this.#writer
    this.#writer = undefined
    // Closing fails only if the connection is already lost.
    await writer?.then(({ producer }) => producer.close(true)).catch(mayFail())
  }
}

/** A partition of the topic, and the client that reads it. */
interface Place {
  readonly consumer: Consumer
  readonly topicId: string
  readonly partition: number
  readonly leader: number
}

/** Yields the messages from an offset up to `end`, which is excluded. */
async function* messagesIn(
  { consumer, topicId, partition, leader }: Place,
  start: bigint,
  end: bigint,
): AsyncGenerator<Buffer> {
  const wanted = { partition, currentLeaderEpoch: -1, lastFetchedEpoch: -1, partitionMaxBytes: fetchBytes }
  let turnEndsMs = 0
  for (let next = start; next < end; ) {
    const { responses } = await consumer.fetch({
      node: leader,
      maxBytes: fetchBytes,
      topics: [{ topicId, partitions: [{ ...wanted, fetchOffset: next }] }],
    })
    const batches = responses.flatMap((response) => response.partitions).flatMap(({ records }) => records ?? [])
    for (const { firstOffset, records, lastOffsetDelta } of batches) {
      for (const { offsetDelta, value } of records) {
        const offset = firstOffset + BigInt(offsetDelta)
        if (value !== null && offset >= next && offset < end) yield value
      }
      next = firstOffset + BigInt(lastOffsetDelta) + 1n
      if (performance.now() < turnEndsMs) continue
      await nextTurn()
      turnEndsMs = performance.now() + turnMs
    }
  }
}

/** Returns whether a result is only the score of an alert, which scoring may store after the rules. */
function hidesAlert(later: ScoredTransactionJson, earlier: ScoredTransactionJson): boolean {
  const isSameBlock = earlier.blockNumber === later.blockNumber && earlier.blockHash === later.blockHash
  return isSameBlock && earlier.detector !== undefined && later.detector === undefined
}

/** The rules store an alert after the time of its block, and are expected to be less than a day ahead of scoring. */
function mayHideAlertBefore({ detector, timestamp, scoredAtMs }: ScoredTransactionJson, atMs: number): boolean {
  const blockMs = Math.min(1_000 * Number(timestamp), scoredAtMs)
  return detector === undefined && atMs > Math.max(blockMs, scoredAtMs - dayMs) - clockSkewMs
}

function partitionOf(hash: string, partitions: number): number {
  return Number.parseInt(hash.slice(-8), 16) % partitions
}

const compression = { params: { [constants.ZSTD_c_compressionLevel]: 1 } }

/** The fields of ordinary transactions. Serialising columns takes half the time of serialising each transaction. */
type Columns = Readonly<Record<string, readonly unknown[]>> & { readonly hash: readonly unknown[] }

/** Ordinary transactions have no severity, contributions, features or payments. */
const otherFields: ReadonlySet<string> = new Set(['severity', 'contributions', 'features', 'payments'])

/** Version 1 was a line of JSON for each transaction. */
interface ScoreMessage {
  readonly version: 2
  readonly columns: Columns
  /** Transactions with an alert, with features or with payments. */
  readonly others: readonly ScoredTransactionJson[]
}

/** Writes scored transactions as a message of the score topic. */
export function encodeScores(scored: readonly ScoredTransaction[]): Buffer {
  const isOther = (one: ScoredTransaction) => isAnomaly(one) || one.features !== undefined || one.payments !== undefined
  const rows: readonly Row[] = scored.filter((one) => !isOther(one)).map(jsonOf)
  const names = Object.keys(rows[0] ?? {}).filter((name) => !otherFields.has(name))
  const columns = { hash: [], ...Object.fromEntries(names.map((name) => [name, rows.map((row) => row[name])])) }
  const message: ScoreMessage = { version: 2, columns, others: scored.filter(isOther).map(jsonOf) }
  return zstdCompressSync(JSON.stringify(message), compression)
}

/** Returns the transactions of a message; only those with these hashes if some are given. */
export function decodeScores(message: Buffer, hashes?: ReadonlySet<string>): readonly ScoredTransactionJson[] {
  const text = zstdDecompressSync(message).toString()
  if (hashes !== undefined && !mentionsAny(text, hashes)) return []
  const isWanted = (hash: unknown) => hashes === undefined || hashes.has(String(hash))
  const rows = text.startsWith('{"version":2') ? rowsOf(JSON.parse(text), isWanted) : parseLines(text)
  return rows.filter(({ hash }) => isWanted(hash)).map((row) => scoredTransactionSchema.parse(row))
}

/** Searches the column of hashes and the field of the other transactions, which is much faster than parsing a message. */
function mentionsAny(text: string, hashes: ReadonlySet<string>): boolean {
  for (const [, list, single] of text.matchAll(/"hash":(?:\[([^\]]*)\]|("[^"]*"))/g))
    if ((list ?? single ?? '').split(',').some((quoted) => hashes.has(quoted.slice(1, -1)))) return true
  return false
}

interface Row {
  readonly hash?: unknown
  readonly [name: string]: unknown
}

function rowsOf({ columns, others }: ScoreMessage, isWanted: (hash: unknown) => boolean): readonly Row[] {
  const all = Object.entries(columns)
  const ordinary = columns.hash.flatMap((hash, row): Row[] => {
    if (!isWanted(hash)) return []
    const values = Object.fromEntries(all.map(([name, column]) => [name, column[row]]))
    // In a column, a missing value is `null`.
    return [{ ...values, beneficiary: values['beneficiary'] ?? undefined, severity: null, contributions: [] }]
  })
  return [...ordinary, ...others]
}

function parseLines(text: string): readonly Row[] {
  return text
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line))
}
