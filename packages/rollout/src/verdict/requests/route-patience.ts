import { isFailure, works } from '../../routes/route-history.ts'
import type { Samples } from '../../routes/samples.ts'
import type { AskedRoute } from '../../routes/send-request.ts'
import { patienceMsOf } from '../../run/deadlines.ts'
import type { ChangeReach } from '../change-reach.ts'
import type { ChangeTimeline } from '../change-timeline.ts'
import { timeLeftMs, type VerifiedRun, wrongResponsesMsOf } from '../verified-run.ts'
import { type Breakage, curesOf, lastChangedBefore, reachAtBreakage } from './cures.ts'
import { blamesNewVersion, type RouteCourse, startingMs } from './route-rules.ts'
import { firstWrongAtMs, isWrongResponse } from './wrong-responses.ts'

interface Case extends Pick<RouteCourse, 'before' | 'last'> {
  readonly reach: ChangeReach
}

/** Decides how long a failing route gets: one period of patience for wrong responses, and more for what may be a slow start. */
export class RoutePatience {
  readonly #run: VerifiedRun
  readonly #samples: Samples
  readonly #timeline: ChangeTimeline

  constructor(run: VerifiedRun, samples: Samples, timeline: ChangeTimeline) {
    this.#run = run
    this.#samples = samples
    this.#timeline = timeline
  }

  /** Returns the time that a route has left, which may be negative, for a plan that has completed at `completedMs`. */
  leftMs(route: Case, completedMs: number): number {
    return Math.min(this.#patienceLeftMs(route, completedMs), timeLeftMs(this.#run))
  }

  #patienceLeftMs({ last, before, reach }: Case, completedMs: number): number {
    const run = this.#run
    const nowMs = run.clock.nowMs()
    if (!blamesNewVersion(last, before, reach)) {
      const leastMs = isWrongResponse(last) && before && works(before) ? wrongResponsesMsOf(run) : 0
      return completedMs + Math.max(leastMs, patienceMsOf(run, startingMs(last, before, reach))) - nowMs
    }
    const afterwards = this.#samples.of(last.id, completedMs)
    const firstMs = Math.min(
      this.#wrongSinceMs(last, reach) ?? nowMs,
      afterwards.find(({ asked }) => isWrongResponse(asked))?.sentAtMs ?? nowMs,
    )
    return firstMs + wrongResponsesMsOf(run) - nowMs
  }

  /** Returns the failures of a route whose patience has ended while the plan still runs. */
  lastingFailures({ last, before, reach }: Case): readonly AskedRoute[] | undefined {
    const breakage = this.#breakageOf(last, reach)
    const isBlamed = breakage && blamesNewVersion(last, before, reachAtBreakage(breakage))
    const sinceMs = isBlamed ? this.#wrongSinceMs(last, reach) : undefined
    if (sinceMs === undefined || this.#run.clock.nowMs() < sinceMs + wrongResponsesMsOf(this.#run)) return undefined
    return this.#samples.since(last.id, sinceMs).filter(isFailure)
  }

  /** Names the components that changed last before a route's first wrong response. */
  suspectsOf(last: AskedRoute, reach: ChangeReach): readonly string[] {
    const breakage = this.#breakageOf(last, reach)
    return breakage ? lastChangedBefore(this.#run, breakage) : []
  }

  /** Returns the time of a route's first wrong response since it last worked, and since all that may cure it has been ready. */
  #wrongSinceMs(last: AskedRoute, reach: ChangeReach): number | undefined {
    const breakage = this.#breakageOf(last, reach)
    const readyAtMs = breakage && this.#timeline.readyAtMs(curesOf(this.#run, breakage))
    if (readyAtMs === undefined) return undefined
    const samples = this.#samples.of(last.id, readyAtMs)
    const failing = samples.slice(samples.findLastIndex(({ asked }) => works(asked)) + 1)
    return failing.find(({ asked }) => isWrongResponse(asked))?.sentAtMs
  }

  #breakageOf(asked: AskedRoute, reach: ChangeReach): Breakage | undefined {
    const sinceMs = firstWrongAtMs(this.#samples.of(asked.id, 0))
    return sinceMs === undefined ? undefined : { asked, sinceMs, reach, timeline: this.#timeline }
  }
}
