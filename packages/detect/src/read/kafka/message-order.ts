import type { Message } from '@platformatic/kafka'
import { WaitingLogs } from '../transactions/waiting-logs.ts'
import type { OffsetGap } from './group-session.ts'
import type { MessageContent } from './read-message.ts'

export interface ReadMessage {
  readonly message: Message
  readonly content: MessageContent
}

/** Limit of buffered messages. Above it, they are released even if a partition lags behind. */
const maxBuffered = 50_000
const maxTaken = 1_000

/**
 * Merges the messages of all partitions in block order, whichever partition is read faster.
 *
 * The messages of each partition keep their order, so one offset per partition describes the position. A block is
 * released once a later one has started, or when no message has arrived for a while. Silence alone releases nothing
 * while a partition has unread messages: the broker may only be slow.
 */
export class MessageOrder {
  readonly #queues = new Map<number, { messages: ReadMessage[]; first: number }>()
  readonly #nextOffsets: Map<number, bigint>
  #gaps: OffsetGap[] = []
  #buffered = 0
  #newestBlock = 0n
  readonly #logs = new WaitingLogs()
  /** The block of the last transaction that was released without logs of its own. */
  #joinedHeight = -1
  #lateLogs = 0

  /** @param nextOffsets The next offset to read from each partition, as far as known. */
  constructor(nextOffsets = new Map<number, bigint>()) {
    this.#nextOffsets = nextOffsets
  }

  /** Buffers a message. Ignores one that was added before, as after a rebalance. */
  add(read: ReadMessage): void {
    const { partition, offset } = read.message
    const next = this.#nextOffsets.get(partition) ?? offset
    if (offset < next) return
    if (offset > next) this.#gaps.push({ partition, from: next, to: offset })
    this.#nextOffsets.set(partition, offset + 1n)
    const queue = this.#queues.get(partition)
    if (queue === undefined) this.#queues.set(partition, { messages: [read], first: 0 })
    else queue.messages.push(read)
    this.#buffered++
    for (const log of (read.content.kind !== 'invalid' && read.content.logs) || []) {
      if ((log.block_number ?? 0) <= this.#joinedHeight) this.#lateLogs++
      this.#logs.add(log)
    }
    const block = blockOf(read)
    if (block > this.#newestBlock) this.#newestBlock = block
  }

  /** Returns how many logs have arrived after the release of their block, since the last call. */
  takeLateLogs(): number {
    const count = this.#lateLogs
    this.#lateLogs = 0
    return count
  }

  /** Returns the gaps in the offsets since the last call. */
  takeGaps(): readonly OffsetGap[] {
    const gaps = this.#gaps
    if (gaps.length > 0) this.#gaps = []
    return gaps
  }

  /** Returns whether a block could be released, but partitions may still hold messages that come before its own. */
  isWaitingFor(partitions: readonly number[], isQuiet: boolean): boolean {
    if (isQuiet) return this.#buffered > 0
    const heads = partitions.map((partition) => this.#headOf(partition))
    return heads.includes(undefined) && heads.some((head) => head !== undefined && blockOf(head) < this.#newestBlock)
  }

  /** Removes and returns the messages of complete blocks, in order. If `isQuiet`, the newest block counts too. */
  take(options: {
    readonly partitions: readonly number[]
    /** Partitions that have been read to the end. */
    readonly caughtUp: ReadonlySet<number>
    readonly isQuiet: boolean
  }): ReadMessage[] {
    const { partitions, caughtUp, isQuiet } = options
    const taken: ReadMessage[] = []
    while (taken.length < maxTaken) {
      const isForced = this.#buffered > maxBuffered
      let first: ReadMessage | undefined
      for (const partition of partitions) {
        const head = this.#headOf(partition)
        if (head === undefined) {
          if (!isForced && !caughtUp.has(partition)) return taken
        } else if (first === undefined || blockOf(head) < blockOf(first)) first = head
      }
      if (first === undefined || (!isForced && !isQuiet && blockOf(first) >= this.#newestBlock)) return taken
      // Take the rest of the block from this partition first: the other partitions hold no earlier block.
      const { partition } = first.message
      const block = blockOf(first)
      for (let next: ReadMessage | undefined = first; next !== undefined && blockOf(next) <= block; ) {
        this.#remove(partition)
        taken.push(this.#withLogs(next))
        next = taken.length < maxTaken ? this.#headOf(partition) : undefined
      }
    }
    return taken
  }

  /** Gives the transactions of a message the logs that have come as messages of their own. */
  #withLogs(read: ReadMessage): ReadMessage {
    const { content } = read
    const height = Number(blockOf(read))
    if (content.kind === 'transaction' && content.subjects[0]?.transaction.logs === undefined)
      this.#joinedHeight = height
    if (this.#logs.count === 0) return read
    this.#logs.dropBelow(height)
    if (content.kind !== 'transaction') return read
    const subjects = content.subjects.map((one) => ({ ...one, transaction: this.#logs.join(one.transaction) }))
    return { ...read, content: { ...content, subjects } }
  }

  #headOf(partition: number): ReadMessage | undefined {
    const queue = this.#queues.get(partition)
    return queue?.messages[queue.first]
  }

  #remove(partition: number): void {
    const queue = this.#queues.get(partition)
    if (queue === undefined) return
    this.#buffered--
    if (++queue.first * 2 < queue.messages.length) return
    queue.messages = queue.messages.slice(queue.first)
    queue.first = 0
  }
}

/** Returns the block number of a message; -1 without a block, so that the message is released first. */
function blockOf({ content }: ReadMessage): bigint {
  // A log must not be committed before its transaction.
  if (content.kind === 'other') return BigInt(content.logs?.[0]?.block_number ?? -1)
  return (content.kind === 'transaction' ? content.subjects[0]?.transaction.blockNumber : undefined) ?? -1n
}
