import type { Home } from '../files/home.ts'
import type { Care } from '../state/desired-set.ts'
import { pauseOf } from '../state/pauses.ts'
import type { ProcessExit } from '../state/set-status.ts'
import { readStartRules } from '../state/start-rules.ts'
import { isStopped } from '../state/stops.ts'
import { type EndJudgement, endInWords } from './judge-end.ts'

interface Downtime {
  readonly set: string
  readonly replica: string
  readonly sinceMs: number
  /** Whether the replica was stopped for work on its data, as for a backup. */
  readonly isPause: boolean
  /** When the replica was ready again. */
  untilMs?: number
  /** The downtime that has made this replica crash. */
  cause?: Downtime | undefined
}

interface Caller {
  readonly id: string
  readonly needs: readonly string[]
}

/** A caller may notice its lost connection this long after the callee is back. */
const aftermathMs = 10_000
const retryMs = { least: 1_000, most: 30_000 }

/** Tracks the replicas that are down because of Windlass or a boot, so that the crashes of their callers do not count. */
export class PlannedStops {
  readonly #home: Home
  readonly #downtimes = new Map<string, Downtime>()
  /** When each replica was first ready in its revision. A stop excuses only a revision that was ready before it. */
  readonly #proven = new Map<string, { readonly revision: string; readonly atMs: number }>()

  constructor(home: Home) {
    this.#home = home
  }

  noteStop(set: string, replica: string): void {
    const isPause = pauseOf(this.#home, replica) !== undefined
    this.#downtimes.set(replica, { set, replica, sinceMs: Date.now(), isPause })
  }

  noteBoot(set: string, replica: string, revision: string): void {
    this.#downtimes.set(replica, { set, replica, sinceMs: Date.now(), isPause: false })
    this.#proven.set(replica, { revision, atMs: 0 })
  }

  noteReady(replica: string, revision: string): void {
    if (this.#proven.get(replica)?.revision !== revision) this.#proven.set(replica, { revision, atMs: Date.now() })
    const downtime = this.#downtimes.get(replica)
    if (downtime) downtime.untilMs ??= Date.now()
  }

  forget(replica: string): void {
    this.#downtimes.delete(replica)
    this.#proven.delete(replica)
  }

  /** Judges the crash of a service that a planned stop explains. Returns `undefined` for any other crash. */
  excuse(set: Caller, replica: string, exit: ProcessExit, restart: Care['restart']): EndJudgement | undefined {
    const cause = this.#causeOf(set, replica, exit, restart)
    if (cause === undefined) {
      this.#downtimes.delete(replica)
      return undefined
    }
    // Its own callers may crash in turn.
    this.#downtimes.set(replica, { set: set.id, replica, sinceMs: cause.sinceMs, isPause: false, cause })
    const restMs = Math.min(retryMs.most, Math.max(retryMs.least, (exit.endedAtMs - cause.sinceMs) / 2))
    const detail = `${endInWords(exit)} while ${cause.replica} was down; it starts again`
    return { finding: { state: 'progressing', reason: 'BackOff', detail }, restMs }
  }

  /** Whether the last crash of a replica was excused, and its cause is over. */
  mayResume(replica: string): boolean {
    const { cause, untilMs } = this.#downtimes.get(replica) ?? {}
    return untilMs === undefined && cause?.untilMs !== undefined
  }

  #causeOf(set: Caller, replica: string, exit: ProcessExit, restart: Care['restart']): Downtime | undefined {
    const proven = this.#proven.get(replica)
    if (restart.policy !== 'always' || proven?.revision !== exit.revision) return undefined
    const { isRestartable = false } = readStartRules(this.#home)[set.id] ?? {}
    if (restart.budget === 0 && !isRestartable) return undefined
    const overlaps = ({ sinceMs, untilMs = Number.POSITIVE_INFINITY }: Downtime) =>
      proven.atMs <= sinceMs && exit.startedAtMs < untilMs && exit.endedAtMs < untilMs + aftermathMs
    // Many callers of a database do not declare that they need it.
    const isCalled = (one: Downtime) =>
      set.needs.includes(one.set) || (one.isPause && isRestartable && one.set !== set.id)
    return [...this.#downtimes.values()].find(
      (one) => overlaps(one) && isCalled(one) && !isStopped(this.#home, one.replica),
    )
  }
}
