import { describeError } from '@windlass/errors/describe-error'
import { mayFail } from '@windlass/errors/may-fail'
import type { Unverified } from '@windlass/facts/gate-state'
import type { Resource } from '@windlass/target/resource'
import type { AnyOperation } from '../../plan/action-operation.ts'
import { workloadsOf } from '../../plan/workloads.ts'
import { isDead } from '../../routes/ask-routes.ts'
import { isServedBy, type ReplicaRequest, unchangedRequests } from '../../routes/replica-requests.ts'
import { hasTestRequests, serviceRequests } from '../../routes/test-request.ts'
import type { RolloutEvent } from '../../run/rollout-event.ts'
import type { OperationTurn } from '../../run/run-plan.ts'
import type { FailedResult } from '../final-checks/final-check.ts'
import type { RunningChecks } from '../final-checks/running-checks.ts'
import { descriptionOf, isDeploy, reachOf, type VerifiedRun } from '../verified-run.ts'
import { CallersFirst } from './callers-first.ts'
import type { CourseContext } from './course-context.ts'
import { DataContinuity } from './data-continuity.ts'
import { FaultsFirst } from './faults-first.ts'
import { FirstPodErrors } from './first-pod-errors.ts'
import { FirstReplica } from './first-replica.ts'
import { OldVersionChecks } from './old-version.ts'
import { isReadinessGate, PendingChanges } from './pending-changes.ts'
import { isTestedRollback, isWorthTesting } from './rollback-test.ts'
import { StageChecks } from './stage-checks.ts'
import { TestPodOutages } from './test-pod-outages.ts'

type RunningRoutes = Pick<RunningChecks, 'hasFailingRoute' | 'faultyServices' | 'before'>

/**
 * Checks a release while its plan runs: the data of each database, the old version after each migration, and the new version of each workload
 * before its old replicas go, or else before the next phase. These checks can only stop a release. The final ones decide whether it is verified.
 */
export class EarlyChecks implements AsyncDisposable {
  readonly oldVersion: OldVersionChecks | undefined
  readonly data: DataContinuity
  readonly errors = new FirstPodErrors()
  readonly outages = new TestPodOutages()
  /** The followers that got their clients before they had caught up. */
  readonly staleFollowers: Unverified[] = []
  failed: FailedResult | undefined
  /** Resolves once the data of every database that has become ready is compared. */
  dataCompared: Promise<void> = Promise.resolve()
  readonly #run: VerifiedRun
  readonly #interruption: AbortSignal
  readonly #stop = new AbortController()
  readonly #pending: PendingChanges
  readonly #stages: StageChecks
  readonly #callersFirst: CallersFirst
  readonly #faultsFirst: FaultsFirst
  readonly #routes: RunningRoutes
  readonly #hasOutage: () => boolean
  /** Whether the run replaces a version with which the new one can be compared. */
  readonly #compares: boolean
  /** The first replicas of the workloads that the plan has reached, by the id of the workload. */
  readonly #firstReplicas = new Map<string, FirstReplica>()
  /** The requests of each workload, by its id. */
  readonly #workloadRequests = new Map<string, Promise<readonly ReplicaRequest[]>>()
  #requests: Promise<readonly ReplicaRequest[]> | undefined

  constructor(run: VerifiedRun, routes: RunningRoutes) {
    const { plan, previous, signal, lost = signal } = run
    const isUpdate = (isDeploy(run) || isTestedRollback(run)) && previous !== undefined && plan.ends !== 'applied'
    const hasRequests = isUpdate && hasTestRequests(plan.rendered, descriptionOf(run))
    this.#compares = hasRequests || (isUpdate && serviceRequests(descriptionOf(run)).length > 0)
    this.#run = { ...run, signal: AbortSignal.any([signal, lost, this.#stop.signal]) }
    this.#interruption = signal
    this.#pending = new PendingChanges(run)
    this.data = new DataContinuity(this.#run)
    this.oldVersion = hasRequests && isDeploy(run) ? new OldVersionChecks(run) : undefined
    const wasDown = !isDeploy(run) && changesDeadWorkload(run)
    this.#hasOutage = () => wasDown || routes.hasFailingRoute()
    this.#routes = routes
    this.#callersFirst = new CallersFirst(this.#courseContext())
    this.#faultsFirst = new FaultsFirst(this.#courseContext(), () => routes.faultyServices())
    this.#stages = new StageChecks(this.#courseContext(), (id) => this.#firstReplicas.get(id)?.hasPassed === true)
  }

  /** Aborts once a check has failed. */
  get signal(): AbortSignal {
    return this.#stop.signal
  }

  follow(event: RolloutEvent): void {
    if (event.type === 'operation-started') this.#pending.start(event.operation)
    if (event.type === 'operation-failed') this.#callersFirst.giveUp()
    const operation = event.type === 'operation-finished' ? this.#pending.finish(event.operation) : undefined
    if (operation === undefined || !isReadinessGate(operation)) return
    this.outages.end(operation.resource, event.atMs)
    if (this.data.covers(operation.resource)) this.#compareData(operation)
  }

  #compareData({ resource, component }: AnyOperation): void {
    const isLast = !this.#pending.hasReadinessGate(resource)
    this.dataCompared = this.dataCompared.then(async () => {
      try {
        const failed = await this.data.afterGate(resource, isLast)
        if (failed) this.fail(failed)
      } catch (error) {
        const what = `the data of ${component} could not be compared: ${describeError(error).message}`
        this.data.unverified.push({ what, command: 'windlass verify', kind: 'unobserved' })
      }
    })
  }

  /** Delays an operation until the checks that must precede it have passed. */
  async before(operation: AnyOperation, turn: OperationTurn): Promise<'urgent' | undefined> {
    const { signal } = turn
    const isChange = operation.kind !== 'gate'
    await this.dataCompared
    if (isChange) await this.#stages.awaitEarlierPhases(operation, signal)
    signal.throwIfAborted()
    const awaitRoutes = () =>
      this.#pending.whileWaiting({ id: operation.resource }, () => this.#routes.before(operation, turn))
    if (isChange) await awaitRoutes()
    await this.data.before(operation)
    const hasFinished = (job: string) => this.#pending.hasFinished(job)
    if (isChange) await this.oldVersion?.before(operation, hasFinished, signal)
    const postpone: OperationTurn['postpone'] = (postponement) => {
      this.#callersFirst.giveUp()
      return turn.postpone(postponement)
    }
    await this.#faultsFirst.before(operation, turn)
    await this.#firstReplicaOf(operation)?.before(operation, { ...turn, postpone })
    // Only the new version works, so nothing holds it back, not even the end of the release.
    if (isChange && this.outages.has(operation.resource)) return 'urgent'
    await this.#callersFirst.before(operation, turn)
    signal.throwIfAborted()
    // A request may have broken during the test of a new version.
    if (isChange) await awaitRoutes()
    if (isChange && this.#compares && isDeploy(this.#run)) await this.#stages.askOldVersion(operation, signal)
    return undefined
  }

  /** Repeats the comparison of a workload on one machine while its first new replica has clients. */
  async underTraffic(operation: AnyOperation, signal: AbortSignal): Promise<void> {
    await this.#firstReplicaOf(operation)?.observe(operation, signal)
  }

  /** Ends the holds of a completed plan, whose Deployments have no old pod left. If that fails, the confirmation reports it. */
  async endHolds(): Promise<void> {
    const { signal, lost = signal } = this.#run
    await Promise.allSettled(this.#firstReplicas.values().map((first) => first.endHold(lost)))
  }

  /** Ends the plan with a failure. */
  fail(failed: FailedResult): void {
    this.failed ??= failed
    this.#stop.abort()
  }

  /** Ends the comparisons, so that none ends a probation after its plan. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#stop.abort()
    await Promise.all(this.#firstReplicas.values().map((first) => first.idle()))
  }

  #firstReplicaOf({ resource }: AnyOperation): FirstReplica | undefined {
    const workload = this.#run.plan.rendered.resources.find(({ id }) => id === resource)
    if (workload && !this.#firstReplicas.has(resource))
      this.#firstReplicas.set(resource, new FirstReplica(this.#courseContext(), workload))
    return this.#firstReplicas.get(resource)
  }

  #courseContext(): CourseContext {
    return {
      run: this.#run,
      interruption: this.#interruption,
      pending: this.#pending,
      errors: this.errors,
      outages: this.outages,
      requestsFor: (workload) => this.#requestsFor(workload),
      hasOutage: this.#hasOutage,
      hasOldVersionFailed: () => this.oldVersion?.hasFailed === true,
      onStale: (stale) => this.staleFollowers.push(stale),
      fail: (failed) => this.fail(failed),
    }
  }

  #requestsFor(workload: Resource): Promise<readonly ReplicaRequest[]> {
    const run = this.#run
    const find = async () => {
      const tests = (await this.#allRequests()).filter((one) => isServedBy(one, workload, run.plan.rendered))
      if (isDeploy(run)) return tests
      // In an outage, a test pod for every service would delay the one that ends it.
      const proofs = this.#hasOutage() ? tests.filter(({ check }) => check !== undefined) : tests
      return (await isWorthTesting(run, workload, proofs)) ? tests : []
    }
    const requests = this.#workloadRequests.get(workload.id) ?? find()
    this.#workloadRequests.set(workload.id, requests)
    return requests
  }

  async #allRequests(): Promise<readonly ReplicaRequest[]> {
    const run = this.#run
    if (!this.#compares || run.previous === undefined) return []
    const next = { rendered: run.plan.rendered, description: descriptionOf(run) }
    // A rollback sends the running version the checks of its destination.
    const running = { ...(run.unfinished?.[0] ?? run.previous), description: next.description }
    const releases = { old: isDeploy(run) ? run.previous : running, next }
    // Routes that cannot be read must not hold up a release. The final checks report them.
    this.#requests ??= unchangedRequests(run, run.before, releases).catch(mayFail({ fallback: [] }))
    return this.#requests
  }
}

function changesDeadWorkload(run: VerifiedRun): boolean {
  const reach = reachOf(run)
  return workloadsOf(run.plan.rendered).some(
    ({ component, isJob }) => !isJob && reach.changes(component) && isDead(component, run.before),
  )
}
