import type { Clock } from '@windlass/facts/clock'
import type { Head } from '@windlass/facts/node-report'
import type { ChainGateSpec } from '@windlass/interfaces/gate-spec'

const recentMs = 60_000

/** Follows one CometBFT node to the present. After a block sync, a node reports that it is in sync even if it is far behind. */
export class CatchUp {
  readonly #clock: Clock
  readonly #blockMs: number
  /** The last time at which the node was known to be behind. */
  #behindAtMs: number
  /** The age of its newest block at that time. */
  #behindByMs: number | undefined

  constructor(clock: Clock, { blockTimeSeconds }: ChainGateSpec) {
    this.#clock = clock
    this.#blockMs = blockTimeSeconds * 1_000
    this.#behindAtMs = clock.nowMs()
  }

  /** Takes the newest answers of the node. It has caught up once it has a block that was made after it was last behind. */
  isComplete({ timeSeconds }: Head, isSyncing: boolean | undefined): boolean {
    const nowMs = this.#clock.nowMs()
    const blockAtMs = timeSeconds === undefined ? nowMs : timeSeconds * 1_000
    const ageMs = nowMs - blockAtMs
    this.#behindByMs ??= ageMs
    // Only a node that is behind can add blocks faster than the chain makes them.
    const isGaining = ageMs < this.#behindByMs - this.#blockMs
    if (isSyncing === false && ageMs < recentMs && !isGaining) return blockAtMs >= this.#behindAtMs
    this.#behindAtMs = nowMs
    this.#behindByMs = ageMs
    return false
  }
}

/** Poll several times per block at first, because a key loses blocks while it waits, and a started one soon votes. */
const eager = { forMs: 120_000, pollsPerBlock: 3, minPauseMs: 250 }
/** Poll less often later, because a sync may take hours and references have rate limits. */
const laterPauseMs = 10_000

/** Returns the pause between two looks at nodes that have been catching up for `ageMs`. */
export function pollPauseMs({ blockTimeSeconds }: ChainGateSpec, ageMs: number): number {
  if (ageMs >= eager.forMs) return laterPauseMs
  return Math.max(eager.minPauseMs, (blockTimeSeconds * 1_000) / eager.pollsPerBlock)
}
