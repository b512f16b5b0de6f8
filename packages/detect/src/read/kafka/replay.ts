import type { SourcedBatch, SourcePosition } from '../sources/source.ts'
import type { GroupSession } from './group-session.ts'
import { highestOffsets, type Offsets, parseOffsets } from './offsets.ts'
import { type ReadMessage, subjectsIn } from './read-message.ts'

/** The messages that were committed, but that the history lacks because it was restored from a backup. */
export class Replay {
  /** The committed offsets, except that a replayed partition starts where the history ends. */
  readonly from: Offsets
  /** The number of messages that the history lacks because an operator has moved the offsets past them. */
  readonly skippedMessages: number
  readonly #ends: Offsets

  private constructor(from: Offsets, ends: Offsets, skippedMessages: number) {
    this.from = from
    this.#ends = ends
    this.skippedMessages = skippedMessages
  }

  /**
   * Compares the history with the offsets of its group. A consumer stores the history before it commits, so its commits are
   * ahead only after a restore.
   */
  static async find(options: {
    readonly session: GroupSession
    readonly start: SourcePosition | undefined
    readonly committed: Offsets
    /** Returns whether this consumer's snapshots go to the store from which `start` was read. */
    readonly sharesHistory: (consumer: string) => boolean
  }): Promise<Replay> {
    const { session, start, committed, sharesHistory } = options
    const covered = highestOffsets(parseOffsets(start?.offsets), parseOffsets(start?.ruleOffsets))
    const ahead = [...committed].filter(([partition, offset]) => offset > (covered.get(partition) ?? 0n))
    if (start === undefined || ahead.length === 0) return new Replay(committed, new Map(), 0)
    const committers = await session.findCommitters()
    const from = new Map(committed)
    const ends = new Map<number, bigint>()
    let skippedMessages = 0
    for (const [partition, offset] of ahead) {
      const committer = committers.get(partition)
      if (committer === undefined) skippedMessages += Number(offset - (covered.get(partition) ?? offset))
      else if (sharesHistory(committer)) {
        from.set(partition, covered.get(partition) ?? 0n)
        ends.set(partition, offset)
      }
    }
    return new Replay(from, ends, skippedMessages)
  }

  includes({ message: { partition, offset } }: ReadMessage): boolean {
    return offset < (this.#ends.get(partition) ?? 0n)
  }

  /** Describes the part of the replay in some messages, after which reading has reached `position`. */
  partIn(messages: readonly ReadMessage[], position: SourcePosition): SourcedBatch['replay'] {
    const reached = parseOffsets(position.offsets)
    const isLast = this.#ends.entries().every(([partition, end]) => (reached.get(partition) ?? 0n) >= end)
    const replayed = messages.filter((read) => this.includes(read))
    if (isLast && replayed.length === 0) return undefined
    return { hashes: new Set(subjectsIn(replayed).map(({ transaction }) => transaction.hash)), isLast }
  }
}
