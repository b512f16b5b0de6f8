import { mayFail } from '@windlass/errors/may-fail'
import { isProcessSet, isRouteObject } from '@windlass/target/resource-id'
import type { Fault } from '../../decision/fault.ts'
import { unverifiedHiddenIngresses } from '../../plan/resource/hidden-resources.ts'
import { askOnce, askWithRetries } from '../../routes/ask-routes.ts'
import { failsOften, furtherSamplingMs } from '../../routes/frequent-failures.ts'
import { checkedBalancers } from '../../routes/load-balancers.ts'
import type { Measurement } from '../../routes/measurement.ts'
import { routeChangeNotes } from '../../routes/route-changes.ts'
import { faultStatuses, isFailure, remember, works } from '../../routes/route-history.ts'
import { Samples } from '../../routes/samples.ts'
import type { AskedRoute } from '../../routes/send-request.ts'
import {
  hasIngress,
  hasTestRequests,
  listTestRequests,
  serviceOf,
  type TestRequest,
  type TestSubject,
} from '../../routes/test-request.ts'
import type { RolloutEvent } from '../../run/rollout-event.ts'
import { ChangeReach } from '../change-reach.ts'
import { failuresAmong } from '../failed-results.ts'
import {
  type CheckResult,
  couldNotCheck,
  type FinalCheck,
  passedUnless,
  type RunningPlan,
  type StartedCheck,
} from '../final-checks/final-check.ts'
import { descriptionOf, hasGates, isDeploy, mayWait, patienceHint, reachOf, type VerifiedRun } from '../verified-run.ts'
import { BrokenRequests } from './broken-requests.ts'
import { controllerDelayMs, staleRouteMs } from './controller-delay.ts'
import { RoutePatience } from './route-patience.ts'
import {
  awaitsCertificate,
  deadServiceOf,
  factsWithPast,
  faultOf,
  hasFailedCaller,
  hasLostCertificate,
  isUndecided,
  leastLastingFailures,
  prevailingResult,
  type RouteCourse,
  resultsOfCourse,
} from './route-rules.ts'
import {
  askRoutesBefore,
  comparisonFor,
  type RoutesBefore,
  recordRoutesAfter,
  serviceRequestsOf,
} from './routes-before.ts'
import { leastRoundMs, roundMs, TestClient } from './test-client.ts'
import { isWrongResponse, settlingResults } from './wrong-responses.ts'

/** The first retries are quick, so that a transient error barely delays a good release. */
const quickRounds = { count: 8, ms: 100 }

/** Tests the routes and checks of a stack as a client: before a plan, while it runs, and afterwards. */
export const routesWork: FinalCheck = {
  subject: 'the routes and checks',
  appliesTo: (run) => (hasRequests(run) && (hasGates(run) || reachOf(run).changesService)) || mayDropIngress(run),
  async start(run, running) {
    const planEnded = new AbortController()
    const startedMs = run.measuredUntilMs ?? run.clock.nowMs()
    const before = await askRoutesBefore(run, planEnded.signal)
    return new RouteGate(run, before, { ...running, planEnded }).start(startedMs)
  },
}

function hasRequests(run: VerifiedRun): boolean {
  return hasTestRequests(run.plan.rendered, descriptionOf(run)) || serviceRequestsOf(run).length > 0
}

function mayDropIngress({ target, stage, plan, before }: VerifiedRun): boolean {
  if (stage !== 'release' || target.routes === undefined) return false
  const stays = (component: string) => plan.rendered.resources.some((one) => one.component === component)
  return before.resources.some(({ id, component }) => isRouteObject(id) || !stays(component))
}

class RouteGate implements StartedCheck {
  readonly #run: VerifiedRun
  readonly #samples: Samples
  readonly #planEnded: AbortController
  readonly #patience: RoutePatience
  readonly #failEarly: RunningPlan['failEarly']
  readonly before: BrokenRequests['before']
  /** The ids of the requests that are repeated while the plan runs. */
  #sampled: readonly string[] = []
  /** The ids of the requests whose failure was reported before the plan had completed. */
  readonly #failedEarly = new Set<string>()
  /** The components that a user keeps stopped, as of the last round. */
  #stopped: readonly string[] = []
  #before: RoutesBefore
  #reach: ChangeReach
  #courses: readonly RouteCourse[] = []
  #results: readonly CheckResult[] | undefined
  #notes: readonly string[] = []
  #client: TestClient | undefined

  constructor(run: VerifiedRun, before: RoutesBefore, running: RunningPlan & { readonly planEnded: AbortController }) {
    this.#run = run
    this.#samples = new Samples(run.measuredUntilMs)
    this.#before = before
    this.#planEnded = running.planEnded
    this.#patience = new RoutePatience(run, this.#samples, running.timeline)
    this.#failEarly = running.failEarly
    this.#reach = reachOf(run)
    const seen = { run, before, samples: this.#samples, reach: this.#reach, timeline: running.timeline }
    const broken = new BrokenRequests({ ...seen, onResult: (asked) => this.#judgeEarly(asked) })
    this.before = async (operation, turn) =>
      isDeploy(run) && mayWait(run) ? broken.before(operation, turn) : undefined
  }

  /** Begins to test the routes that the plan affects at a steady pace. The results from before the plan count from `startedMs`. */
  start(startedMs: number): this {
    const { stage, signal, before: observation } = this.#run
    const { tests, results, history } = this.#before
    for (const asked of results.values())
      if (this.#isAffected(asked) && (works(asked) || stage === 'rollback')) this.#samples.add(asked, startedMs)
    const affected = tests.filter((test) => this.#isAffected(test) && this.#hasClients(test))
    // On one machine, clients call a single replica's port directly.
    const isPublished = ({ component }: TestSubject) =>
      observation.resources.some(
        (one) => one.component === component && isProcessSet(one.id) && one.replicas.length === 1,
      )
    const balancers = checkedBalancers({ rendered: this.#run.plan.rendered, description: descriptionOf(this.#run) })
    const isExposed = (test: TestSubject) => isPublished(test) || balancers.some(({ name }) => name === serviceOf(test))
    const unsampled = affected.filter((test) => !test.route && (test.checkId === undefined || !isExposed(test)))
    const isSampled = (test: TestRequest) =>
      !unsampled.includes(test) && results.get(test.id)?.state !== 'silent' && !results.get(test.id)?.atIngress
    const sampled = affected.filter(isSampled)
    this.#sampled = sampled.map(({ id }) => id)
    const hasUnsampledCheck = unsampled.some(({ id, checkId }) => checkId && results.get(id)?.state !== 'skipped')
    if (hasUnsampledCheck && sampled.length > 0) this.#notes = ['checks without a route ran only before and afterwards']
    this.#client = new TestClient({
      ...this.#run,
      description: descriptionOf(this.#run),
      signal: AbortSignal.any([signal, this.#planEnded.signal]),
      tests: sampled,
      history,
      samples: this.#samples,
      onResult: (asked) => this.#judgeEarly(asked),
    })
    this.#client.run().catch(mayFail())
    return this
  }

  follow(event: RolloutEvent): void {
    this.#client?.follow(event)
  }

  /** A single error while the plan runs may be chance. The requests before it were repeated already. */
  hasFailingRoute(): boolean {
    const fails = (asked: AskedRoute) => (isFailure(asked) && this.#hasClients(asked)) || deadServiceOf(asked)
    return (
      this.#before.results.values().some((asked) => fails(asked) && this.#isAffected(asked)) ||
      this.#sampled.some((id) => this.#samples.since(id, 0).filter(isFailure).length > 1)
    )
  }

  faultyServices(): readonly string[] {
    const results = [...this.#before.results.values()]
    const needed = results.filter(isFailure).flatMap((asked) => this.#reach.dependenciesOf(asked))
    return results
      .filter(({ probePort, status = 0 }) => probePort !== undefined && faultStatuses.includes(status))
      .map(({ component }) => component)
      .filter((component) => needed.includes(component))
  }

  async finish(): Promise<readonly CheckResult[]> {
    const { target, plan, before } = this.#run
    this.#planEnded.abort()
    if (!hasGates(this.#run)) return [{ state: 'not-applicable' }]
    if (hasIngress(plan.rendered) && !target.routes)
      return [couldNotCheck(routesWork.subject, 'this target cannot send requests through its ingress')]
    const courses = await this.#settle()
    this.#courses = courses
    this.#samples.keepOnly(courses.map(({ last }) => last.id))
    this.#results = courses.flatMap((course) => this.#judge(course))
    return [...this.#results, ...passedUnless(unverifiedHiddenIngresses(before, plan.rendered.resources))]
  }

  /** The results of a change that is undone are not stored, because its rollback must compare with what worked before it. */
  async commit(): Promise<void> {
    if (this.#results === undefined) return
    const results = this.#courses.map(({ last }) => last)
    const kept = failuresAmong(this.#results).map(({ name }) => name)
    await recordRoutesAfter(this.#run, this.#before, { results, kept })
    const { stage } = this.#run
    const notes = routeChangeNotes([...this.#before.results.values()], results, { isRelease: stage === 'release' })
    if (stage !== 'rollback') this.#notes = [...notes, ...this.#notes]
  }

  async afterDeletions(): Promise<readonly CheckResult[]> {
    const { clock, signal, plan } = this.#run
    const working = this.#courses.map(({ last }) => last).filter((last) => works(last) && !last.hasLostRoute)
    if (working.length === 0) return [{ state: 'not-applicable' }]
    if (working.some(({ route }) => route?.isLocal === false))
      await clock.sleep({ ms: controllerDelayMs.route, signal })
    const { history } = this.#before
    const results = new Map(working.map((asked) => [asked.id, asked]))
    this.#before = { ...this.#before, results, history: { ...history, ...remember(history, working) } }
    this.#reach = new ChangeReach({ ...plan, operations: [] }, descriptionOf(this.#run), { isDeletion: true })
    const judgedSeconds = new Map(this.#courses.map(({ last, downSeconds }) => [last.id, downSeconds]))
    return (await this.#settle(working)).flatMap((course) =>
      this.#judge({ ...course, downSeconds: course.downSeconds - (judgedSeconds.get(course.last.id) ?? 0) }),
    )
  }

  measurement(): Measurement | undefined {
    const measurement = this.#samples.measurement(this.#notes)
    return (
      measurement && { ...measurement, isPartial: this.#courses.some((one) => this.#mayHideOutage(one)) || undefined }
    )
  }

  [Symbol.dispose](): void {
    this.#planEnded.abort()
  }

  #isAffected(test: TestSubject): boolean {
    return this.#run.endsChange === true || this.#reach.affects(test)
  }

  /** Whether a failure of this request during the plan counts as an outage. Starting a stopped stack does not. */
  #hasClients({ id }: TestSubject): boolean {
    const { results, history } = this.#before
    const state = results.get(id)?.state
    // The old version need not pass a check that was written for the new one.
    if (state === 'check-fails' && history.workingRoutes?.[id] === undefined) return false
    return this.#run.stage === 'rollback' || state !== 'unserved'
  }

  /** Whether a route works after the change, but got no requests in a time in which it may have been down. */
  #mayHideOutage({ last, isAffected }: RouteCourse): boolean {
    const isBuiltIn = last.route === undefined && last.check?.isBuiltIn
    if (this.#run.stage === 'verification' || !isAffected || !works(last) || last.isBesideCheck || isBuiltIn)
      return false
    const wasDown = last.probePort === undefined && this.#before.results.get(last.id)?.state === 'unserved'
    return this.#sampled.length === 0 || (wasDown && !this.#sampled.includes(last.id))
  }

  /** Reports a route whose wrong responses have outlasted their patience while the plan still runs. */
  #judgeEarly(last: AskedRoute): void {
    if (!isDeploy(this.#run) || this.#failedEarly.has(last.id)) return
    const compared = { ...comparisonFor(last, this.#before), last }
    const afterwards = this.#patience.lastingFailures({ ...compared, reach: this.#reach })
    if (afterwards === undefined) return
    const course = { ...compared, afterwards, isAffected: true, isUnsettled: true, downSeconds: 0, failsOften: false }
    const [failed] = failuresAmong(this.#judge(course))
    if (failed === undefined) return
    this.#failedEarly.add(last.id)
    // If the decision cannot be made now, `finish` finds the same failure.
    this.#failEarly(failed).catch(mayFail())
  }

  /** Repeats each request until its route works or times out. */
  async #settle(only?: readonly AskedRoute[]): Promise<readonly RouteCourse[]> {
    const { clock, signal, plan } = this.#run
    const description = descriptionOf(this.#run)
    const startedMs = clock.nowMs()
    const courses = new Map<string, RouteCourse>()
    let awaited = only
    for (let waits = 0; ; ) {
      const results = await this.#askRound(awaited)
      const elapsedMs = clock.nowMs() - startedMs
      const nextRoundMs = leastRoundMs(
        results.filter(({ probePort }) => probePort === undefined),
        description,
      )
      const failing: AskedRoute[] = []
      const doubtful: AskedRoute[] = []
      for (const result of results) {
        const afterwards = this.#samples.conclusive(result.id, startedMs)
        const sampled = { all: this.#samples.conclusive(result.id), afterwards }
        const last = prevailingResult(result, this.#samples.since(result.id, startedMs))
        const { before, wasBroken } = comparisonFor(last, this.#before)
        const isAffected = this.#isAffected(last)
        const isOpen = this.#isOpen({ last, afterwards })
        const hasPatience =
          this.#patience.leftMs({ last, before, reach: this.#reach }, startedMs) > 0 &&
          !hasFailedCaller({ last, afterwards }, [...courses.values()], this.#reach)
        // The patience may have ended during the plan, but a verdict needs several results from afterwards.
        const hasTime =
          hasPatience ||
          (isWrongResponse(last) && this.#samples.since(last.id, startedMs).length < leastLastingFailures)
        const downSeconds = this.#samples.downSeconds(last.id)
        const isUnsettled = isOpen && !hasTime
        courses.set(last.id, {
          before,
          wasBroken,
          isAffected,
          last,
          afterwards,
          downSeconds,
          isUnsettled,
          failsOften: failsOften(sampled),
        })
        const samplingMs = Math.max(
          furtherSamplingMs(sampled),
          staleRouteMs(last, { plan, reach: this.#reach, before: this.#before }),
        )
        const needsSamples = elapsedMs + nextRoundMs < samplingMs
        if (needsSamples && !last.isRateLimited && isAffected && mayWait(this.#run)) doubtful.push(last)
        else if (isOpen && hasTime && (last.state === 'fails' || mayWait(this.#run))) failing.push(last)
      }
      awaited = [...failing, ...doubtful]
      if (awaited.length === 0) break
      if (doubtful.length === 0 && ++waits === quickRounds.count + 1)
        for (const asked of failing) this.#reportWait(asked, startedMs)
      const pauseMs = waits <= quickRounds.count || doubtful.length > 0 ? quickRounds.ms : roundMs
      await clock.sleep({ ms: Math.max(pauseMs, leastRoundMs(awaited, description)), signal })
    }
    return [...courses.values()]
  }

  #reportWait(asked: AskedRoute, completedMs: number): void {
    const { emit, clock } = this.#run
    const { before } = comparisonFor(asked, this.#before)
    const seconds = Math.ceil(this.#patience.leftMs({ last: asked, before, reach: this.#reach }, completedMs) / 1_000)
    const reason = `${asked.facts}; waiting up to ${seconds} s for it to work`
    emit({ type: 'route-progress', component: asked.backends[0] ?? asked.component, reason, atMs: clock.nowMs() })
  }

  /** Sends one round of requests: the `awaited` ones, or in the first round all that the plan is responsible for. */
  async #askRound(awaited: readonly TestSubject[] | undefined): Promise<readonly AskedRoute[]> {
    const { target, clock, signal, plan, stage } = this.#run
    const observation = await target.observe({ isQuick: true, isPolled: true, signal })
    this.#stopped = observation.resources.flatMap((one) =>
      one.stopped && one.replicas.length === 0 ? one.component : [],
    )
    const tests = (
      await listTestRequests(this.#run, observation, descriptionOf(this.#run), serviceRequestsOf(this.#run))
    )
      // Skip routes that the release removes. They still exist, because removals run after this gate.
      .filter(({ route }) => !route || plan.rendered.resources.some(({ id }) => id === route.resource))
      .filter((test) => awaited?.some(({ id }) => id === test.id) ?? (stage !== 'action' || this.#isAffected(test)))
    const sentAtMs = clock.nowMs()
    const facts = { observation, history: this.#before.history }
    const isRepeatedAnyway = (test: TestRequest) =>
      awaited !== undefined || (this.#isAffected(test) && this.#before.history.workingRoutes?.[test.id] !== undefined)
    const results = await Promise.all(
      tests.map((test) => (isRepeatedAnyway(test) ? askOnce : askWithRetries)(this.#run, test, facts)),
    )
    for (const asked of results) this.#samples.add(asked, sentAtMs)
    return results
  }

  /** Whether to keep testing a route, because it may still recover or its recovery is not yet confirmed. */
  #isOpen({ last: asked, afterwards }: Pick<RouteCourse, 'last' | 'afterwards'>): boolean {
    const before = this.#before.results.get(asked.id)
    if (this.#run.stage === 'verification' && asked.state === 'fails') return true
    if (isUndecided({ before, last: asked, afterwards })) return !asked.isRateLimited || this.#isAffected(asked)
    if (!this.#isAffected(asked)) return false
    const usual = comparisonFor(asked, this.#before).before
    // A proxy cannot recover while its backend is stopped on purpose.
    const needsStopped = this.#reach.dependenciesOf(asked).some((name) => this.#stopped.includes(name))
    if (asked.state === 'unserved') return deadServiceOf(asked) !== undefined && !needsStopped
    if (needsStopped && usual && isFailure(usual) && isFailure(asked) && !this.#reach.touches(asked)) return false
    if (asked.state === 'hangs' && usual?.state === 'hangs') return false
    if (awaitsCertificate(asked, before, this.#reach)) return true
    const latest = this.#samples.conclusive(asked.id).slice(-settlingResults)
    return latest.some(isFailure) || hasLostCertificate(asked, before, this.#reach)
  }

  #judge(course: RouteCourse): readonly CheckResult[] {
    const { last } = course
    const fault = this.#faultOf(course)
    if (fault) {
      const hadPatience = isDeploy(this.#run) && isWrongResponse(last) && course.before && works(course.before)
      const suspects = hadPatience ? this.#patience.suspectsOf(last, this.#reach) : []
      const [component = fault.component] = suspects
      const isOwn = component === fault.component
      const detail = isOwn ? last.facts : `${last.facts} since ${suspects.join(' or ')} was changed`
      const failure = { cause: 'gate-failed', component, detail, atMs: this.#run.clock.nowMs() } as const
      const hint = hadPatience && isOwn ? patienceHint : undefined
      return [{ state: 'failed', name: last.name, fault, failure: { ...failure, hint, ordinals: [] } }]
    }
    // An outage counts only if the route worked when this plan began.
    const before = this.#before.results.get(last.id)
    const facts = isDeploy(this.#run) ? factsWithPast(last, before) : last.facts
    return resultsOfCourse({ ...course, before, last: { ...last, facts } }, this.#reach)
  }

  #faultOf(course: RouteCourse): Fault | undefined {
    const { stage } = this.#run
    const { before, last } = course
    // An automatic rollback has failed its command already.
    if (stage === 'rollback') return undefined
    if (stage === 'verification' && last.state === 'fails') return { kind: 'gate', component: last.component }
    const fault = faultOf(course, this.#reach)
    // Only a deploy answers for a route that it has added.
    return fault?.kind === 'ingress' && before === undefined && !isDeploy(this.#run) ? undefined : fault
  }
}
