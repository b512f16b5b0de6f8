import { mayFail } from '@windlass/errors/may-fail'
import type { GroupSession } from './group-session.ts'
import type { Offsets } from './offsets.ts'

const intervalMs = 1_000

/**
 * Commits the offsets of the rules, but never beyond those of scoring. The rules themselves continue from their snapshot.
 *
 * Everything before the offsets of this group is therefore both analysed and scored, with or without `parallelScoring`.
 * So the setting can be switched either way, whichever group is behind.
 */
export class TrailingOffsets {
  readonly #session: GroupSession
  readonly #committed: Map<number, bigint>
  #saved: Offsets
  #dueAtMs = 0

  constructor(session: GroupSession, committed: Offsets, saved: Offsets) {
    this.#session = session
    this.#committed = new Map(committed)
    this.#saved = saved
  }

  /** Notes the position of a snapshot that has been stored. */
  noteSaved(offsets: Offsets): void {
    this.#saved = offsets
  }

  /** Commits what scoring has passed in the meantime. Call it regularly. */
  async advance(): Promise<void> {
    if (performance.now() < this.#dueAtMs || !this.#saved.entries().some(this.#isNew)) return
    this.#dueAtMs = performance.now() + intervalMs
    // A commit may fail during a rebalance. Leaving the group for that would move the rules, so the next call tries again.
    await this.#commit().catch(mayFail())
  }

  readonly #isNew = ([partition, offset]: readonly [number, bigint]): boolean =>
    offset > (this.#committed.get(partition) ?? 0n)

  async #commit(): Promise<void> {
    const scored = await this.#session.findCommittedOfOtherGroup()
    const lowest = Array.from(scored, ([partition, offset]) => {
      const saved = this.#saved.get(partition) ?? 0n
      return [partition, offset < saved ? offset : saved] as const
    })
    const next = new Map(lowest.filter(this.#isNew))
    await this.#session.commit(next)
    for (const [partition, offset] of next) this.#committed.set(partition, offset)
  }
}
