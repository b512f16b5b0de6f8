import { randomUUID } from 'node:crypto'
import { Admin, Consumer, type Message, Producer } from '@platformatic/kafka'
import { CodedError } from '@windlass/errors/coded-error'
import { describeError } from '@windlass/errors/describe-error'
import { mayFail } from '@windlass/errors/may-fail'
import type { SharedFiles } from '../../read/files/shared-files.ts'
import { consume, leaveGroup } from '../../read/kafka/join-group.ts'
import { clientOptions, createTopic, lastCause } from '../../read/kafka/kafka-client.ts'
import { type OnFailure, retryUntilDone, untilAborted } from '../../read/waiting/wait.ts'
import type { KafkaSource } from '../../schemas/detector-config.ts'

/** Half of a broker's default limit for one message. */
const partBytes = 512 * 1024

/** Longer than a broker needs to start serving a new consumer. */
const maxFirstReplayMs = 10_000

export interface ModelTopicOptions {
  readonly source: KafkaSource
  /** Unique among the processes that share the topic. */
  readonly clientName: string
  /** Local copy, so that the process can start while the brokers are unavailable. */
  readonly local: SharedFiles
}

/** First line of each message, in JSON. Large files are split into several messages. */
interface PartHeader {
  /** Random ID of the write that the part belongs to. */
  readonly write: string
  /** Number of parts of the file. */
  readonly parts: number
}

interface UnfinishedFile {
  readonly write: string
  readonly contents: Map<number, Buffer>
}

/**
 * Files that all replicas and consumers share through a compacted topic.
 *
 * Until the topic has been read to its end for the first time, changes stay local. Then the content of the topic
 * replaces the local files; if the topic is empty, the local files are published.
 */
export class ModelTopic implements SharedFiles {
  readonly #options: ModelTopicOptions
  readonly #topic: string
  readonly #unfinished = new Map<string, UnfinishedFile>()
  /** Names of the files in the topic. */
  readonly #shared = new Set<string>()
  /**
   * Latest content of each file while the topic is replayed from its beginning; `undefined` for a deleted file. Files
   * are written only at the end of the replay, so that no earlier model becomes active on the way.
   */
  #replayed: Map<string, Buffer | undefined> | undefined
  readonly #settled = Promise.withResolvers<void>()
  #producer: Producer | undefined
  #isSynced = false

  constructor(options: ModelTopicOptions) {
    this.#options = options
    this.#topic = modelTopicOf(options.source)
  }

  describe(name: string): string {
    return this.#options.local.describe(name)
  }

  names(): Promise<readonly string[]> {
    return this.#options.local.names()
  }

  read(name: string): Promise<Uint8Array | undefined> {
    return this.#options.local.read(name)
  }

  /** @throws CodedError `DETECT_BROKER_AWAY`; the file is then unchanged. */
  async write(name: string, content: Uint8Array): Promise<void> {
    if (this.#isSynced) await this.#publish(name, content)
    await this.#options.local.write(name, content)
  }

  /** @throws CodedError `DETECT_BROKER_AWAY`; the file is then kept. */
  async remove(name: string): Promise<void> {
    if (this.#isSynced) await this.#send({ key: keyOf(name, 0) })
    await this.#options.local.remove(name)
  }

  async settled(): Promise<void> {
    const overdue = AbortSignal.timeout(maxFirstReplayMs)
    await untilAborted(this.#settled.promise, overdue).catch(mayFail())
  }

  /** Applies the changes of other processes until `signal` aborts. Retries while the brokers are unavailable. */
  async follow({ signal, onFailure }: { readonly signal: AbortSignal; readonly onFailure: OnFailure }): Promise<void> {
    try {
      await retryUntilDone({
        action: () => this.#follow(signal),
        onFailure: (error, facts) => {
          // The process starts without the brokers if they do not answer.
          this.#settled.resolve()
          onFailure(error, facts)
        },
        signal,
      })
    } catch (error) {
      if (!signal.aborted) throw error
    } finally {
      this.#settled.resolve()
      await this.#producer?.close(true).catch(mayFail())
    }
  }

  async #follow(signal: AbortSignal): Promise<void> {
    const { source, clientName } = this.#options
    const options = await clientOptions(source, clientName)
    await createCompacted(new Admin(options), this.#topic)
    // As a static member, a process that was killed takes its place back at once, and not after the session timeout.
    const consumer = new Consumer({ ...options, groupId: `${this.#topic}-${clientName}`, groupInstanceId: clientName })
    const failed = new AbortController()
    consumer.on('error', (error: Error) => failed.abort(error))
    const ended = AbortSignal.any([signal, failed.signal])
    try {
      const stream = await untilAborted(consume(consumer, this.#topic), ended)
      ended.addEventListener('abort', () => stream.destroy(), { once: true })
      // The process writes a marker and has read everything before it when the marker arrives. A marker has no value,
      // so compaction removes it.
      const marker = `mark ${randomUUID()}`
      this.#replayed = new Map()
      await this.#send({ key: marker })
      for await (const message of stream) {
        const key = message.key?.toString() ?? ''
        if (key === marker) await this.#finishReplay()
        else if (!key.startsWith('mark ')) await this.#receive(key, message)
      }
    } finally {
      await leaveGroup(consumer)
    }
    if (!signal.aborted) throw failed.signal.reason ?? new Error('The message stream has ended')
  }

  /** Writes the replayed files. After the first replay, also reconciles the local files with the topic. */
  async #finishReplay(): Promise<void> {
    const replayed = this.#replayed ?? []
    this.#replayed = undefined
    for (const [name, content] of replayed) await this.#store(name, content)
    if (this.#isSynced) return
    const { local } = this.#options
    const names = await local.names()
    if (this.#shared.size === 0) {
      for (const name of names) {
        const content = await local.read(name)
        if (content !== undefined) await this.#publish(name, content)
      }
    } else for (const name of names) if (!this.#shared.has(name)) await local.remove(name)
    this.#isSynced = true
    this.#settled.resolve()
  }

  async #receive(key: string, { value }: Message): Promise<void> {
    const [name = '', partText] = key.split(' ')
    const part = Number(partText)
    if (value === null || value === undefined || value.length === 0) {
      if (part !== 0) return
      this.#shared.delete(name)
      await this.#store(name, undefined)
      return
    }
    const end = value.indexOf(0x0a)
    const { write, parts }: PartHeader = JSON.parse(value.toString('utf8', 0, end))
    let unfinished = this.#unfinished.get(name)
    if (unfinished?.write !== write) unfinished = { write, contents: new Map() }
    this.#unfinished.set(name, unfinished)
    unfinished.contents.set(part, value.subarray(end + 1))
    if (unfinished.contents.size < parts) return
    this.#unfinished.delete(name)
    this.#shared.add(name)
    const ordered = [...unfinished.contents].sort(([one], [other]) => one - other)
    await this.#store(name, Buffer.concat(ordered.map(([, bytes]) => bytes)))
  }

  async #store(name: string, content: Buffer | undefined): Promise<void> {
    const { local } = this.#options
    if (this.#replayed !== undefined) {
      // Delete first to keep files in the order of their last change: a model must be written before the file that
      // activates it.
      this.#replayed.delete(name)
      this.#replayed.set(name, content)
    } else if (content === undefined) await local.remove(name)
    else if (!content.equals((await local.read(name)) ?? Buffer.alloc(0))) await local.write(name, content)
  }

  async #publish(name: string, content: Uint8Array): Promise<void> {
    const parts = Math.max(1, Math.ceil(content.length / partBytes))
    const header = Buffer.from(`${JSON.stringify({ write: randomUUID(), parts } satisfies PartHeader)}\n`)
    for (let part = 0; part < parts; part++) {
      const bytes = content.subarray(part * partBytes, (part + 1) * partBytes)
      await this.#send({ key: keyOf(name, part), value: Buffer.concat([header, bytes]) })
    }
  }

  async #send({ key, ...content }: { readonly key: string; readonly value?: Buffer }): Promise<void> {
    const { source, clientName } = this.#options
    try {
      this.#producer ??= new Producer({ ...(await clientOptions(source, clientName)), idempotent: true })
      await this.#producer.send({ messages: [{ topic: this.#topic, key: Buffer.from(key), ...content }] })
    } catch (cause) {
      const reason = describeError(lastCause(cause)).message
      throw new CodedError('DETECT_BROKER_AWAY', `cannot share models through ${this.#topic}: ${reason}`, {
        hint: 'Check that the brokers are running and can be reached from here.',
        cause,
      })
    }
  }
}

/** Returns the name of the topic in which the consumers of a transaction topic share their models. */
export function modelTopicOf({ topic }: KafkaSource): string {
  return `${topic}-models`
}

/** Creates the compacted topic if it does not exist. */
async function createCompacted(admin: Admin, topic: string): Promise<void> {
  try {
    if ((await admin.listTopics()).includes(topic)) return
    const configs = [{ name: 'cleanup.policy', value: 'compact' }]
    await createTopic(admin, { topics: [topic], partitions: 1, configs })
  } finally {
    await admin.close().catch(mayFail())
  }
}

function keyOf(name: string, part: number): string {
  return `${name} ${part}`
}
