import type { SourceState } from '../sources/source.ts'

const lastingMs = 60_000
/** A topic that is filled in batches loses a whole batch within seconds. */
const burstMessages = 20
/** The alarm outlasts the last dead letter, so that an irregular trickle raises only one. */
const quietMs = 10 * 60_000

/** Dead letters of which each followed the last within a minute. */
interface Run {
  readonly sinceMs: number
  readonly lastAtMs: number
  readonly invalid: number
  readonly total: number
  readonly lastProblem: string
  readonly isAlarming: boolean
}

/** Judges whether the dead letters of a topic are more than a stray message. */
export class InvalidMessages {
  #run: Run | undefined

  /** Notes a number of committed messages, and the problem of each that became a dead letter. */
  note(messages: number, problems: readonly string[], nowMs: number): void {
    const earlier = this.#runAt(nowMs)
    const total = (earlier?.total ?? 0) + messages
    const lastProblem = problems.at(-1)
    if (lastProblem === undefined) {
      this.#run = earlier && { ...earlier, total }
      return
    }
    const sinceMs = earlier?.sinceMs ?? nowMs
    const invalid = (earlier?.invalid ?? 0) + problems.length
    const isBurst = invalid >= burstMessages && 2 * invalid >= total
    const isAlarming = earlier?.isAlarming || nowMs - sinceMs >= lastingMs || isBurst
    this.#run = { sinceMs, lastAtMs: nowMs, invalid, total, lastProblem, isAlarming }
  }

  /** Returns what the monitors miss, while the dead letters are a reason for an alarm. */
  judge(nowMs: number): SourceState['blind'] {
    const run = this.#runAt(nowMs)
    if (!run?.isAlarming) return undefined
    const { sinceMs, invalid, total, lastProblem } = run
    const reason = `${invalid} of the last ${total} messages are invalid and went to the dead-letter topic: ${lastProblem}`
    return { sinceMs, reason, isLate: true }
  }

  #runAt(nowMs: number): Run | undefined {
    const run = this.#run
    return run !== undefined && nowMs - run.lastAtMs < (run.isAlarming ? quietMs : lastingMs) ? run : undefined
  }
}
