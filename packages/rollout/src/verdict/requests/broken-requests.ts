import { mayFail } from '@windlass/errors/may-fail'
import { componentsIn } from '@windlass/stack/stored-stack'
import { phases } from '@windlass/target/resource'
import type { AnyOperation } from '../../plan/action-operation.ts'
import { workloadsOf } from '../../plan/workloads.ts'
import { askOnce } from '../../routes/ask-routes.ts'
import { works } from '../../routes/route-history.ts'
import type { Samples } from '../../routes/samples.ts'
import type { AskedRoute } from '../../routes/send-request.ts'
import { serviceOf } from '../../routes/test-request.ts'
import type { Postponement } from '../../run/operation-queue.ts'
import type { OperationTurn } from '../../run/run-plan.ts'
import type { ChangeReach } from '../change-reach.ts'
import type { ChangeTimeline } from '../change-timeline.ts'
import { decideOn } from '../decision/circumstances.ts'
import { descriptionOf, type VerifiedRun, wrongResponsesMsOf } from '../verified-run.ts'
import { curesOf, reachAtBreakage } from './cures.ts'
import { blamesNewVersion, leastLastingFailures } from './route-rules.ts'
import type { RoutesBefore } from './routes-before.ts'
import { leastRoundMs, roundMs } from './test-client.ts'
import { firstWrongAtMs, isWrongResponse } from './wrong-responses.ts'

interface BrokenRequestsOptions {
  readonly run: VerifiedRun
  readonly before: RoutesBefore
  readonly samples: Samples
  readonly reach: ChangeReach
  readonly timeline: ChangeTimeline
  /** Gets each result once it is among the samples, and fails the release when its patience has ended. */
  onResult(asked: AskedRoute): void
}

interface BrokenRequest {
  readonly asked: AskedRoute
  readonly cures: readonly string[]
  /** Whether it keeps failing, and one of its cures has yet to be replaced. */
  readonly awaitsCure: boolean
}

/** A request that still passes now and then fails no release, so the release goes on this long after its patience. */
const graceMs = 5_000

/** Holds a deploy back while a request that passed before it gets wrong responses. Only what may cure them is replaced. */
export class BrokenRequests {
  readonly #options: BrokenRequestsOptions
  readonly #workloads: ReadonlySet<string>
  /** The last round of requests, and the number of operations that had finished at its start. */
  #round = { atMs: 0, finished: 0, ended: Promise.resolve() }

  constructor(options: BrokenRequestsOptions) {
    this.#options = options
    this.#workloads = new Set(workloadsOf(options.run.plan.rendered).map(({ resource }) => resource))
  }

  /** Delays a change of a workload until no request is broken, or the release has failed for one. */
  async before({ kind, resource, component }: AnyOperation, turn: OperationTurn): Promise<void> {
    if (kind === 'gate' || !this.#workloads.has(resource)) return
    let hasPostponed = false
    for (let round = 0; ; round++) {
      await this.#ask({ isRepeated: round > 0 })
      const broken = await this.#findBroken()
      turn.signal.throwIfAborted()
      const [first] = broken
      const cures = this.#withTheirNeeds(broken.flatMap((one) => one.cures))
      if (first === undefined || cures.has(component)) return
      if (round === 1) turn.reportWait(`${first.asked.facts}, so nothing else is replaced`)
      if (broken.some(({ awaitsCure }) => awaitsCure)) {
        // A postponed operation goes on only when nothing else can run, so this cure depends on it after all.
        if (hasPostponed) return
        hasPostponed = true
        await turn.postpone(this.#postponement(cures))
      } else await this.#options.run.clock.sleep({ ms: roundMs, signal: turn.signal })
    }
  }

  /** Sends the requests that a change may have broken since the last round. Operations that begin together share one round. */
  #ask({ isRepeated }: { readonly isRepeated: boolean }): Promise<void> {
    const { run, before, timeline } = this.#options
    const { finished } = timeline
    const pauseMs = Math.max(roundMs, leastRoundMs(before.tests, descriptionOf(run)))
    const isOutdated = isRepeated ? run.clock.nowMs() >= this.#round.atMs + pauseMs : finished > this.#round.finished
    // An error of the target proves nothing about a request.
    if (isOutdated) this.#round = { atMs: run.clock.nowMs(), finished, ended: this.#askOnce().catch(mayFail()) }
    return this.#round.ended
  }

  async #askOnce(): Promise<void> {
    const { run, before, samples, reach, timeline, onResult } = this.#options
    const { target, clock, signal } = run
    const tests = before.tests.filter((test) => {
      const earlier = before.results.get(test.id)
      const isReached = reach.dependenciesOf(test).some((name) => timeline.changedAtMs(name) !== undefined)
      return earlier !== undefined && works(earlier) && test.probePort === undefined && isReached
    })
    if (tests.length === 0) return
    const observation = await target.observe({ isQuick: true, isPolled: true, signal })
    const sentAtMs = clock.nowMs()
    const results = await Promise.all(tests.map((test) => askOnce(run, test, { observation, history: before.history })))
    // Any other failure may come from a replica that is just ending.
    for (const asked of results.filter((one) => works(one) || isWrongResponse(one))) {
      samples.add(asked, sentAtMs)
      onResult(asked)
    }
  }

  async #findBroken(): Promise<readonly BrokenRequest[]> {
    const { run, before, samples, reach, timeline } = this.#options
    const broken: BrokenRequest[] = []
    for (const [id, earlier] of before.results) {
      const sinceMs = works(earlier) ? firstWrongAtMs(samples.of(id, 0)) : undefined
      const results = sinceMs === undefined ? [] : samples.conclusive(id, sinceMs)
      const asked = results.findLast(isWrongResponse)
      if (sinceMs === undefined || asked === undefined) continue
      const breakage = { asked, sinceMs, reach, timeline }
      if (!blamesNewVersion(asked, earlier, reachAtBreakage(breakage))) continue
      const cures = curesOf(run, breakage)
      if (cures === undefined) continue
      const isLasting = results.length >= leastLastingFailures && !results.slice(-leastLastingFailures).some(works)
      const readyAtMs = timeline.readyAtMs(cures)
      const awaitsCure = isLasting && readyAtMs === undefined
      const isOver = run.clock.nowMs() > Math.max(sinceMs, readyAtMs ?? 0) + wrongResponsesMsOf(run) + graceMs
      if (isOver && !awaitsCure) continue
      const fault = { kind: 'check', component: asked.backends[0], service: serviceOf(asked) } as const
      // A release that would stay anyway completes.
      if ((await decideOn(run, fault)).decision.action !== 'keep') broken.push({ asked, cures, awaitsCure })
    }
    return broken
  }

  /** Adds the components without which these cannot start. */
  #withTheirNeeds(components: readonly string[]): ReadonlySet<string> {
    const { resources } = this.#options.run.plan.rendered
    const all = new Set(components)
    for (const name of all) {
      const needs = resources.filter(({ component }) => component === name).flatMap((one) => one.needs)
      for (const { id, component } of resources) if (needs.includes(id)) all.add(component)
    }
    return all
  }

  /** Lets the cures go ahead, together with what belongs to no component, such as the quota. */
  #postponement(cures: ReadonlySet<string>): Postponement {
    const components = componentsIn(descriptionOf(this.#options.run))
    return {
      mustWait: ({ component, phase }) =>
        !phases.some((one) => one === phase) || (component in components && !cures.has(component)),
      rank: Number.POSITIVE_INFINITY,
    }
  }
}
