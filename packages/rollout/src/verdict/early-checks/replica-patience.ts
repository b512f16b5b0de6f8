import type { Clock } from '@windlass/facts/clock'
import type { TestSubject } from '../../routes/test-request.ts'
import { patienceMsOf } from '../../run/deadlines.ts'
import { observeMsOf, reachOf, type VerifiedRun, wrongResponsesMsOf } from '../verified-run.ts'

/** A new replica that may still be starting gets this time on top of the observation period. */
const startingMs = { probed: 30_000, unprobed: 60_000 }

interface Period {
  readonly lengthMs: number
  readonly isOver: boolean
}

/** Returns how long a new replica may fail in a way that can be a slow start. */
export function slowStartMsOf(run: VerifiedRun, tests: readonly TestSubject[]): number {
  const reach = reachOf(run)
  const isUnprobed = tests.some((test) => reach.unprobed(test).length > 0)
  const startMs = observeMsOf(run) + patienceMsOf(run, startingMs[isUnprobed ? 'unprobed' : 'probed'])
  return Math.max(wrongResponsesMsOf(run), startMs)
}

/** Decides how long the first new replica may fail requests that an old one passes. */
export class ReplicaPatience {
  readonly #clock: Clock
  readonly #wrongResponsesMs: number
  readonly #slowStartMs: number
  #startedMs: number
  #firstWrongMs: number | undefined

  constructor(run: VerifiedRun, tests: readonly TestSubject[]) {
    this.#clock = run.clock
    this.#wrongResponsesMs = wrongResponsesMsOf(run)
    this.#slowStartMs = slowStartMsOf(run, tests)
    this.#startedMs = run.clock.nowMs()
  }

  /** Gives the replica its whole time again, because it has had no fair chance so far. */
  restart(): void {
    this.#startedMs = this.#clock.nowMs()
    this.#firstWrongMs = undefined
  }

  /** Returns the period for a wrong response of a replica that has started. It begins with the first one. */
  forWrongResponse(): Period {
    this.#firstWrongMs ??= this.#clock.nowMs()
    return this.#period(this.#firstWrongMs, this.#wrongResponsesMs)
  }

  /** Returns the period for any other failure. */
  forSlowStart(): Period {
    return this.#period(this.#startedMs, this.#slowStartMs)
  }

  #period(fromMs: number, lengthMs: number): Period {
    return { lengthMs, isOver: this.#clock.nowMs() >= fromMs + lengthMs }
  }
}
