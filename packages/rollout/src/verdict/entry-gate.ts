import { describeError } from '@windlass/errors/describe-error'
import { withDeadline } from '@windlass/facts/clock'
import type { Unverified } from '@windlass/facts/gate-state'
import { isRouteObject } from '@windlass/target/object-traits'
import type { Observation } from '@windlass/target/observation'
import { type Baseline, readBaseline, updateBaseline } from '../gates/baseline-record.ts'
import type { Plan } from '../plan/plan.ts'
import { unverifiedHiddenEntries } from '../plan/resource/hidden-resources.ts'
import { askOnce, askWithRetries } from '../routes/ask-routes.ts'
import { failsOften, furtherSamplingMs } from '../routes/frequent-failures.ts'
import type { Measurement } from '../routes/measurement.ts'
import { changedStatusNotes, removedRouteNotes, unservedRouteNotes } from '../routes/route-changes.ts'
import { historyOf, isFailure, type RouteHistory, remember, secureIdOf, works } from '../routes/route-history.ts'
import { Samples } from '../routes/samples.ts'
import type { AskedRoute } from '../routes/send-request.ts'
import { hasTestRequests, listTestRequests, type TestRequest, type TestSubject } from '../routes/test-request.ts'
import type { Failure, RolloutEvent } from '../run/rollout-event.ts'
import type { RunPlanOptions } from '../run/run-plan.ts'
import { ChangeReach } from './change-reach.ts'
import {
  controllerDelayMs,
  hasBrokenEntry,
  hasLastingRegression,
  hasLostCertificate,
  isUndecided,
  patienceMs,
  prevailingResult,
  type RouteCourse,
  unverifiedOutage,
  unverifiedRoutes,
  unverifiedUndecided,
} from './route-rules.ts'
import { leastRoundMs, roundMs, TestClient } from './test-client.ts'

interface EntryRun extends Pick<RunPlanOptions, 'target' | 'clock' | 'signal' | 'stage' | 'emit'> {
  readonly plan: RunPlanOptions['plan'] & Partial<Pick<Plan, 'ends'>>
  readonly before: Observation
  /** The description of what runs after the plan. */
  readonly description: unknown
  /** Whether a verification is the last part of a change, such as a restore. */
  readonly endsChange?: boolean | undefined
}

interface EntryOutcome {
  readonly failure?: Failure
  readonly unverified: readonly Unverified[]
}

/** A change that may be a repair waits no longer than this for the first responses. */
const hurriedMs = 1_000
/** A route has settled once this many results in a row are no failures. */
const settlingResults = 3
/** The first repetitions follow quickly, so that a stray error costs a good release little time. */
const quickRounds = { count: 8, ms: 100 }

/** Tests the routes and checks of a stack as a client: before a plan, while it runs, and afterwards. */
export class EntryGate implements Disposable {
  readonly #run: EntryRun
  readonly #reach: ChangeReach
  readonly #samples = new Samples()
  readonly #planEnded = new AbortController()
  readonly #before = new Map<string, AskedRoute>()
  #history: RouteHistory = {}
  #changeNotes: readonly string[] = []
  #unsampledNotes: readonly string[] = []
  #client: TestClient | undefined
  /** Whether the results from before the plan are complete, and the plan is one that a route may fail. */
  #mayFail = false

  constructor(run: EntryRun) {
    this.#run = run
    this.#reach = new ChangeReach(run.plan, run.description)
  }

  /** Notes what each route answers, and then keeps testing those that the plan affects. */
  async start(): Promise<void> {
    if (!this.#isNeeded() && !this.#mayDropEntry()) return
    // A target that cannot be read now must not hold up the change. `finish` reports it if that lasts.
    const tests = await this.#askBefore().catch(() => [])
    const affected = tests.filter((test) => this.#isAffected(test) && this.#wasServed(test))
    this.#unsampledNotes = affected
      .filter(({ id, route, checkId }) => !route && checkId !== undefined && this.#before.get(id)?.state !== 'skipped')
      .map(({ name }) => `${name} was not tested during the change, so failures in that time are not counted`)
    const isSampled = ({ id, route }: TestRequest) => route && this.#before.get(id)?.state !== 'silent'
    this.#client = new TestClient({
      ...this.#run,
      signal: AbortSignal.any([this.#run.signal, this.#planEnded.signal]),
      tests: affected.filter(isSampled),
      history: this.#history,
      samples: this.#samples,
    })
    this.#client.run().catch(() => undefined)
  }

  follow(event: RolloutEvent): void {
    this.#client?.follow(event)
  }

  /** Judges the routes after the plan has completed. Whatever a client finds wrong and fails no release is not verified. */
  async finish(mayWait: () => boolean): Promise<EntryOutcome> {
    this.#planEnded.abort()
    if ((!this.#isNeeded() && this.#before.size === 0) || !this.#hasGates()) return { unverified: [] }
    try {
      return await this.#judge(await this.#settle(mayWait))
    } catch (error) {
      const what = `the entry could not be asked: ${describeError(error).message}`
      return { unverified: [{ what, command: 'windlass verify', kind: 'unobserved' }] }
    }
  }

  measurement(): Measurement | undefined {
    return this.#samples.measurement([...this.#changeNotes, ...this.#unsampledNotes])
  }

  [Symbol.dispose](): void {
    this.#planEnded.abort()
  }

  #isNeeded(): boolean {
    const { stage, plan, description } = this.#run
    if (stage === 'removal' || plan.ends === 'applied') return false
    return hasTestRequests(plan.rendered, description) && (this.#hasGates() || this.#reach.changesService)
  }

  #mayDropEntry(): boolean {
    const { target, stage, plan, before } = this.#run
    if (stage !== 'release' || plan.ends === 'applied' || target.entryRoutes === undefined) return false
    const stays = (component: string) => plan.rendered.resources.some((one) => one.component === component)
    return before.resources.some(({ id, component }) => isRouteObject(id) || !stays(component))
  }

  /** An action without gates, such as a restore, is judged by the verification that follows it. */
  #hasGates(): boolean {
    const { stage, plan } = this.#run
    return stage !== 'action' || plan.operations.some(({ kind }) => kind === 'gate')
  }

  #isAffected(test: TestSubject): boolean {
    return this.#run.endsChange === true || this.#reach.affects(test)
  }

  /** The time that a stopped stack takes to start is no outage. That of a rollback or restore is. */
  #wasServed({ id }: TestSubject): boolean {
    return this.#run.stage === 'rollback' || this.#before.get(id)?.state !== 'unserved'
  }

  async #askBefore(): Promise<readonly TestRequest[]> {
    const { target, clock, signal, stage, plan, before: observation, description } = this.#run
    const [tests, recorded] = await Promise.all([
      listTestRequests(this.#run, observation, description),
      readBaseline(target.records, signal),
    ])
    // A route that the release creates, as after `down`, has no past.
    const history = historyOf(recorded, tests)
    this.#history = history
    if (stage === 'verification') return tests

    const sentAtMs = clock.nowMs()
    const ask = async (test: TestRequest, limited: AbortSignal) => {
      const asked = await askWithRetries({ ...this.#run, signal: limited }, test, { observation, history })
      limited.throwIfAborted()
      this.#before.set(test.id, asked)
      if (this.#isAffected(test) && (works(asked) || stage === 'rollback')) this.#samples.add(asked, sentAtMs)
    }
    const task = (limited: AbortSignal) => Promise.all(tests.map((test) => ask(test, limited)))
    const mayFail = stage === 'release' && plan.intent?.kind !== 'rollback'
    await (mayFail ? task(signal) : withDeadline({ clock, ms: hurriedMs, signal, task }))
    this.#mayFail = mayFail
    const results = [...this.#before.values()]
    this.#history = remember(history, results)
    // A rollback and the watcher must know what worked, even if this command is killed.
    if (results.some(works)) await this.#record((known) => remember(known, results))
    // The old version need not pass a check that was written for the new one.
    const isPremature = ({ id }: TestRequest) =>
      this.#before.get(id)?.state === 'check-fails' && history.workingRoutes?.[id] === undefined
    return tests.filter((test) => !isPremature(test))
  }

  /** Repeats each request until its route works, or its time is over. */
  async #settle(mayWait: () => boolean): Promise<readonly RouteCourse[]> {
    const { clock, signal, description } = this.#run
    const startedMs = clock.nowMs()
    const courses = new Map<string, RouteCourse>()
    let awaited: AskedRoute[] | undefined
    for (let waits = 0; ; ) {
      const results = await this.#askRound(awaited)
      const elapsedMs = clock.nowMs() - startedMs
      const failing: AskedRoute[] = []
      const doubtful: AskedRoute[] = []
      for (const result of results) {
        const afterwards = this.#samples.conclusive(result.id, startedMs)
        const sampled = { all: this.#samples.conclusive(result.id), afterwards }
        const last = prevailingResult(result, this.#samples.since(result.id, startedMs))
        const before = this.#before.get(last.id)
        const isOpen = this.#isOpen({ last, afterwards })
        const hasTime = elapsedMs < patienceMs(last, before, this.#reach)
        const downSeconds = this.#samples.downSeconds(last.id)
        const isUnsettled = isOpen && !hasTime
        courses.set(last.id, { before, last, afterwards, downSeconds, isUnsettled, failsOften: failsOften(sampled) })
        const samplingMs = Math.max(furtherSamplingMs(sampled), this.#controllerDelayMs(last))
        const needsSamples = elapsedMs + leastRoundMs(results, description) < samplingMs
        if (needsSamples && !last.isRateLimited && this.#isAffected(last) && mayWait()) doubtful.push(last)
        else if (isOpen && hasTime && (last.state === 'fails' || mayWait())) failing.push(last)
      }
      awaited = [...failing, ...doubtful]
      if (awaited.length === 0) break
      if (doubtful.length === 0 && ++waits === quickRounds.count + 1)
        for (const asked of failing) this.#reportWait(asked)
      const pauseMs = waits <= quickRounds.count || doubtful.length > 0 ? quickRounds.ms : roundMs
      await clock.sleep({ ms: Math.max(pauseMs, leastRoundMs(awaited, description)), signal })
    }
    this.#samples.keepOnly([...courses.keys()])
    return [...courses.values()]
  }

  /** Returns for how long a result may still be that of the route before the plan. */
  #controllerDelayMs(asked: AskedRoute): number {
    if (this.#mayTlsChange(asked)) return controllerDelayMs.certificate
    const { route } = asked
    const isApplied = this.#run.plan.operations.some(
      ({ kind, resource }) => kind === 'apply' && resource === route?.resource,
    )
    return route?.broaderRoute && isApplied ? controllerDelayMs.route : 0
  }

  /** Whether the plan may have given a route its certificate, or taken that away, without the controller having noticed yet. */
  #mayTlsChange(asked: AskedRoute): boolean {
    const { id, route, component, state, hasLostRoute = false } = asked
    if (route?.isLocal !== false || !this.#reach.changes(component)) return false
    if (!route.isSecure) return hasLostRoute || this.#before.has(secureIdOf(asked))
    const lacksSecret = state === 'certificate-missing' && route.certificateSecret !== undefined
    return lacksSecret && this.#before.get(id)?.state !== 'answers'
  }

  #reportWait(asked: AskedRoute): void {
    const { emit, clock } = this.#run
    const seconds = patienceMs(asked, this.#before.get(asked.id), this.#reach) / 1_000
    const reason = `${asked.facts}; waiting up to ${seconds} s for it to work`
    emit({ type: 'route-progress', component: asked.backends[0] ?? asked.component, reason, atMs: clock.nowMs() })
  }

  /** Sends the `awaited` requests, or at first all that the plan answers for. */
  async #askRound(awaited: readonly TestSubject[] | undefined): Promise<readonly AskedRoute[]> {
    const { target, clock, signal, plan, stage, description } = this.#run
    const observation = await target.observe({ isQuick: true, signal })
    const tests = (await listTestRequests(this.#run, observation, description))
      // What a release drops is removed only after this gate.
      .filter(({ route }) => !route || plan.rendered.resources.some(({ id }) => id === route.resource))
      .filter((test) => awaited?.some(({ id }) => id === test.id) ?? (stage !== 'action' || this.#isAffected(test)))
    const sentAtMs = clock.nowMs()
    const facts = { observation, history: this.#history }
    const isRepeatedAnyway = (test: TestRequest) =>
      awaited !== undefined || (this.#isAffected(test) && this.#history.workingRoutes?.[test.id] !== undefined)
    const results = await Promise.all(
      tests.map((test) => (isRepeatedAnyway(test) ? askOnce : askWithRetries)(this.#run, test, facts)),
    )
    for (const asked of results) this.#samples.add(asked, sentAtMs)
    return results
  }

  /** Whether a route may still change for the better, or has to show that it has. */
  #isOpen({ last: asked, afterwards }: Pick<RouteCourse, 'last' | 'afterwards'>): boolean {
    const before = this.#before.get(asked.id)
    if (this.#run.stage === 'verification' && asked.state === 'fails') return true
    if (isUndecided({ before, last: asked, afterwards })) return !asked.isRateLimited || this.#isAffected(asked)
    if (!this.#isAffected(asked) || asked.state === 'unserved') return false
    if (asked.state === 'hangs' && before?.state === 'hangs') return false
    const latest = this.#samples.conclusive(asked.id).slice(-settlingResults)
    return latest.some(isFailure) || hasLostCertificate(asked, before, this.#reach)
  }

  async #judge(courses: readonly RouteCourse[]): Promise<EntryOutcome> {
    const { stage, plan, before, clock } = this.#run
    const reach = this.#reach
    const regressions = this.#mayFail ? courses.filter((course) => hasLastingRegression(course, reach)) : []
    const whyKept = regressions.length > 0 ? reach.whyKept() : undefined
    const ofEntry = courses.find((course) =>
      stage === 'verification' ? course.last.state === 'fails' : this.#mayFail && hasBrokenEntry(course, reach),
    )
    const broken = (ofEntry ?? (whyKept === undefined ? regressions[0] : undefined))?.last
    if (broken) {
      const component = ofEntry ? broken.component : (broken.backends[0] ?? broken.component)
      const failure = { cause: 'gate-failed', component, detail: broken.facts, atMs: clock.nowMs() } as const
      return { failure: { ...failure, ordinals: [] }, unverified: [] }
    }

    await this.#recordEnd(courses, regressions)
    this.#noteChanges(courses.map(({ last }) => last))
    const explained = courses.map((course): AskedRoute => {
      const { last, before: earlier } = course
      if (regressions.includes(course))
        return {
          ...last,
          facts: `${last.facts}, but the release was not rolled back, because ${whyKept}. Correct it, or use \`windlass rollback\` if that is safe`,
        }
      if (!this.#mayFail || earlier === undefined || !isFailure(last)) return last
      if (isFailure(earlier)) return { ...last, facts: `${last.facts}, and it did not work before this release either` }
      return last.state === 'hangs' ? { ...last, facts: `${last.facts}, but it answered before this release` } : last
    })
    return {
      unverified: [
        ...unverifiedRoutes(explained),
        ...courses.flatMap((course) => unverifiedOutage(course, reach)),
        ...courses.filter(isUndecided).map(unverifiedUndecided),
        ...unverifiedHiddenEntries(before, plan.rendered.resources),
      ],
    }
  }

  #noteChanges(after: readonly AskedRoute[]): void {
    const { stage } = this.#run
    if (stage === 'rollback') return
    const before = [...this.#before.values()]
    const removed = stage === 'release' ? removedRouteNotes(before, after) : []
    this.#changeNotes = [...removed, ...unservedRouteNotes(before, after), ...changedStatusNotes(before, after)]
  }

  /** Records what `health` and the watcher compare with. No workflow may undo the release for a `kept` regression either. */
  async #recordEnd(courses: readonly RouteCourse[], kept: readonly RouteCourse[]): Promise<void> {
    const { stage } = this.#run
    const results = courses.map(({ last }) => last)
    if (stage === 'verification') return
    if (stage !== 'release') return this.#record((known) => remember(known, results))
    const idsOf = (isListed: (course: RouteCourse) => boolean) => courses.filter(isListed).map(({ last }) => last.id)
    await this.#record(() => ({
      ...remember(historyOf(this.#history, results), results),
      excusedRoutes: idsOf(
        (one) => one.last.state === 'fails' && (one.before?.state === 'fails' || kept.includes(one)),
      ),
      silencedRoutes: idsOf(
        ({ before, last }) =>
          this.#mayFail && last.state === 'hangs' && before?.state === 'answers' && this.#reach.touches(last),
      ),
    }))
  }

  async #record(changesOf: (known: Baseline) => Partial<Baseline>): Promise<void> {
    const { target, signal } = this.#run
    await updateBaseline(target.records, signal, changesOf).catch(() => signal.throwIfAborted())
  }
}
