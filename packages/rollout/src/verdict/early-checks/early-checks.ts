import { describeError } from '@windlass/errors/describe-error'
import type { Unverified } from '@windlass/facts/gate-state'
import { givenNameOf, isJobObject } from '@windlass/target/object-traits'
import type { Resource } from '@windlass/target/resource'
import type { AnyOperation } from '../../plan/action-operation.ts'
import { lateMigrationsOf } from '../../plan/data/may-migrate.ts'
import { serves } from '../../plan/replica-state.ts'
import { replacesServingPods, whyNotHeld } from '../../plan/resource/rollout-hold.ts'
import { isServedBy, type ReplicaRequest, unchangedRequests } from '../../routes/replica-requests.ts'
import { hasTestRequests } from '../../routes/test-request.ts'
import type { RolloutEvent } from '../../run/rollout-event.ts'
import type { FailedResult } from '../final-checks/final-check.ts'
import { descriptionOf, isDeploy, reachOf, type VerifiedRun } from '../verified-run.ts'
import { awaitCatchUp, mustCatchUp } from './catch-up.ts'
import { type Comparison, compareReplicas } from './compare-replicas.ts'
import { DataContinuity } from './data-continuity.ts'
import { FirstPodErrors } from './first-pod-errors.ts'
import { OldVersionChecks } from './old-version.ts'
import { checkUnderTraffic } from './under-traffic.ts'

const runsPods = /^(apps\/v1|batch\/v1\/Job)\//

/**
 * Checks a deploy while its old replicas still exist: the data of each database, the old version after each migration, and the first new replica of
 * each workload before another old one goes. These checks can only stop a release. The final ones decide whether it is verified.
 */
export class EarlyChecks implements AsyncDisposable {
  readonly oldVersion: OldVersionChecks | undefined
  readonly data: DataContinuity
  readonly errors = new FirstPodErrors()
  /** The followers that got their clients before they had caught up. */
  readonly staleFollowers: Unverified[] = []
  failed: FailedResult | undefined
  /** Resolves once the data of every database that has become ready is compared. */
  dataCompared: Promise<void> = Promise.resolve()
  readonly #run: VerifiedRun
  readonly #stop = new AbortController()
  readonly #unfinished: Set<AnyOperation>
  /** The comparison of each workload that has had one, by its id. */
  readonly #comparisons = new Map<string, Promise<void>>()
  /** The ids of the workloads whose update waits for a comparison. */
  readonly #held = new Set<string>()
  /** The Deployments that keep their old pods for now. */
  readonly #heldRollouts = new Set<Resource>()
  /** The comparisons that have passed and have yet to be repeated under traffic, by the id of the workload. */
  readonly #passed = new Map<string, Comparison>()
  #requests: Promise<readonly ReplicaRequest[]> | undefined

  constructor(run: VerifiedRun) {
    const { plan, previous, signal, lost = signal } = run
    const applies =
      isDeploy(run) && previous && plan.ends !== 'applied' && hasTestRequests(plan.rendered, descriptionOf(run))
    this.#run = { ...run, signal: AbortSignal.any([signal, lost, this.#stop.signal]) }
    this.#unfinished = new Set(plan.operations)
    this.data = new DataContinuity(this.#run)
    this.oldVersion = applies ? new OldVersionChecks(run) : undefined
  }

  /** Aborts once a check has failed. */
  get signal(): AbortSignal {
    return this.#stop.signal
  }

  follow(event: RolloutEvent): void {
    if (event.type !== 'operation-finished') return
    const operation = [...this.#unfinished].find(({ id }) => id === event.operation)
    if (operation === undefined) return
    this.#unfinished.delete(operation)
    if (isReadinessGate(operation) && this.data.covers(operation.resource)) this.#compareData(operation)
  }

  #compareData({ resource, component }: AnyOperation): void {
    const isLast = ![...this.#unfinished].some((one) => one.resource === resource && isReadinessGate(one))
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
  async before(operation: AnyOperation, signal: AbortSignal): Promise<void> {
    await this.dataCompared
    signal.throwIfAborted()
    await this.data.before(operation)
    const hasFinished = (job: string) => !this.#pendingChanges().some(({ resource }) => resource === job)
    if (operation.kind !== 'gate') await this.oldVersion?.before(operation, hasFinished, signal)
    const workload = this.#run.plan.rendered.resources.find(({ id }) => id === operation.resource)
    if (workload?.id.startsWith('apps/v1/Deployment/')) await this.#beforeDeploymentStep(operation, workload)
    else if (workload) await this.#beforeReplacement(operation, workload, signal)
    signal.throwIfAborted()
  }

  /** Repeats the comparison of a workload on one machine while its first new replica has clients. */
  async underTraffic({ resource }: AnyOperation, signal: AbortSignal): Promise<void> {
    const comparison = this.#passed.get(resource)
    const workload = this.#run.plan.rendered.resources.find(({ id }) => id === resource)
    if (comparison === undefined || workload === undefined) return
    this.#passed.delete(resource)
    const failed = await checkUnderTraffic({ ...this.#run, signal }, workload, comparison)
    if (failed) this.fail(failed)
  }

  /** Ends the holds of a completed plan, whose Deployments have no old pod left. If that fails, the confirmation reports it. */
  async endHolds(): Promise<void> {
    const { lost, signal } = this.#run
    await Promise.allSettled([...this.#heldRollouts].map((workload) => this.#endProbation(workload, lost ?? signal)))
  }

  /** Ends the comparisons, so that none ends a probation after its plan. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#stop.abort()
    await Promise.allSettled(this.#comparisons.values())
  }

  /** Guards a workload whose replicas the plan replaces one by one. */
  async #beforeReplacement({ kind }: AnyOperation, workload: Resource, signal: AbortSignal): Promise<void> {
    const { target, plan } = this.#run
    const { id, digest } = workload
    const isReplaced = plan.operations.some((one) => one.kind === 'replace-replica' && one.resource === id)
    if (!isReplaced || (kind !== 'apply' && kind !== 'replace-replica')) return
    if (this.#comparisons.has(id)) return this.#comparisons.get(id)
    const hasRequests = (await this.#requestsFor(workload)).length > 0
    if (!hasRequests && !mustCatchUp(this.#run, workload)) return
    const { resources } = await target.observe({ isQuick: true, signal })
    const hasNewReplica = resources.some(
      (one) => one.id === id && one.replicas.some((replica) => replica.digest === digest && serves(replica)),
    )
    // A rollback may return to a version that still runs, which must keep its clients.
    if (kind === 'apply' && hasNewReplica && !hasRequests) return
    if (kind === 'apply' || !hasNewReplica) return target.probation?.begin(workload, signal)
    this.#comparisons.set(id, this.#compare(workload, signal))
    return this.#comparisons.get(id)
  }

  /** Guards a Deployment. Its controller replaces the pods, so the comparison runs beside the gate that waits for them. */
  async #beforeDeploymentStep({ kind }: AnyOperation, workload: Resource): Promise<void> {
    const { target, before, signal } = this.#run
    const { id, component } = workload
    if (kind === 'apply') return this.#holdRollout(workload)
    if (!this.#heldRollouts.has(workload)) {
      const isAbandoned = before.resources.some((one) => one.id === id && one.isOnProbation)
      if (isAbandoned && kind !== 'gate' && kind !== 'remove') await target.probation?.end(workload, signal)
      return
    }
    if (kind !== 'gate' || this.#comparisons.has(id)) return
    const guard = async () => {
      await this.#awaitFirstPod(workload)
      await this.#compare(workload, signal)
    }
    const guarding = guard().catch((error: unknown) => {
      const { message: detail, code, hint } = describeError(error)
      const failure = { cause: 'target-error', component, detail, code, hint, atMs: this.#run.clock.nowMs() } as const
      if (!signal.aborted)
        this.fail({
          state: 'failed',
          name: component,
          failure: { ...failure, ordinals: [] },
          fault: { kind: 'gate', component, resource: id },
        })
    })
    this.#comparisons.set(id, guarding)
  }

  /** Makes a Deployment keep its old pods, if its first new one can be compared with them. */
  async #holdRollout(workload: Resource): Promise<void> {
    const { target, plan, before, signal } = this.#run
    // A canary has compared the versions already.
    const hasCanary = plan.rendered.workloads.some(({ resource, trial }) => resource === workload.id && trial)
    if (hasCanary || !replacesServingPods(workload, before) || whyNotHeld(workload, before) !== undefined) return
    if ((await this.#requestsFor(workload)).length === 0 || this.oldVersion?.hasFailed) return
    this.#heldRollouts.add(workload)
    await target.probation?.begin(workload, signal)
  }

  /** Waits until a new pod serves, or no old one does. */
  async #awaitFirstPod({ id, digest }: Resource): Promise<void> {
    const { target, signal } = this.#run
    for await (const { resources } of target.watch({ signal })) {
      const serving = resources.find((one) => one.id === id)?.replicas.filter(serves) ?? []
      if (serving.length === 0 || serving.some((one) => one.digest === digest)) break
    }
    signal.throwIfAborted()
  }

  async #endProbation(workload: Resource, signal: AbortSignal): Promise<void> {
    await this.#run.target.probation?.end(workload, signal)
    this.#heldRollouts.delete(workload)
  }

  /** Compares the first new replica with an old one, and ends its probation unless it has failed. */
  async #compare(workload: Resource, signal: AbortSignal): Promise<void> {
    const requests = await this.#requestsFor(workload)
    const isComparable = requests.length > 0 && !this.oldVersion?.hasFailed && !this.#awaitsCallee(workload)
    const run = { ...this.#run, signal }
    const awaitsOthers = () => this.#isAdopted(workload) && this.#isAnyUpdateRolling()
    const comparison = { tests: requests, awaitsOthers, errors: this.errors }
    this.#held.add(workload.id)
    const failed =
      (mustCatchUp(run, workload) && (await awaitCatchUp(run, workload, (stale) => this.staleFollowers.push(stale)))) ||
      (isComparable && (await compareReplicas(run, workload, comparison)))
    this.#held.delete(workload.id)
    if (isComparable && !failed) this.#passed.set(workload.id, comparison)
    if (failed) this.fail(withHookAdvice(failed, this.#laterParts(workload)))
    else await this.#endProbation(workload, signal)
  }

  /** Whether a workload calls a component that the plan has yet to change, and whose new version it may need. */
  #awaitsCallee(workload: Resource): boolean {
    const { component } = workload
    const migrations = lateMigrationsOf({ rendered: this.#run.plan.rendered, description: descriptionOf(this.#run) })
    if (this.#laterParts(workload).some((part) => !isJobObject(part) || migrations.includes(part))) return true
    const reach = reachOf(this.#run)
    const callees = reach.dependenciesOf({ component, backends: [component] }).filter((name) => name !== component)
    return this.#pendingChanges().some((one) => callees.includes(one.component) && reach.changes(one.component))
  }

  /** Lists the unfinished operations, except for gates that only confirm what an interrupted release has completed. Those run last. */
  #pendingChanges(): readonly AnyOperation[] {
    const { plan, before } = this.#run
    const isComplete = (id: string) =>
      before.resources.some((one) => one.id === id && one.readiness.state === 'ready') &&
      plan.operations.every(({ kind, resource }) => resource !== id || kind === 'gate')
    return [...this.#unfinished].filter(({ resource }) => !isComplete(resource))
  }

  /** Lists the programs of the same chart that have not started by now, and so wait for this workload, as post-upgrade hooks do. */
  #laterParts(workload: Resource): readonly Resource[] {
    if (!this.#isAdopted(workload)) return []
    const ids = [...this.#unfinished].flatMap(({ kind, resource }) => (kind === 'apply' ? resource : []))
    return this.#run.plan.rendered.resources.filter(
      ({ id, component }) => component === workload.component && runsPods.test(id) && ids.includes(id),
    )
  }

  /** Whether a workload comes from a chart or manifests, which do not say what it calls. */
  #isAdopted({ id }: Resource): boolean {
    return !this.#run.plan.rendered.workloads.some(({ resource }) => resource === id)
  }

  /** Whether a gate is waiting for pods that no comparison holds back. */
  #isAnyUpdateRolling(): boolean {
    const unfinished = [...this.#unfinished]
    return unfinished
      .filter((one) => isReadinessGate(one) && runsPods.test(one.resource) && !this.#held.has(one.resource))
      .some(({ after }) => !unfinished.some(({ id }) => after.includes(id)))
  }

  async #requestsFor(workload: Resource): Promise<readonly ReplicaRequest[]> {
    return (await this.#allRequests()).filter((request) => isServedBy(request, workload, this.#run.plan.rendered))
  }

  async #allRequests(): Promise<readonly ReplicaRequest[]> {
    const run = this.#run
    if (this.oldVersion === undefined || run.previous === undefined) return []
    const { rendered } = run.plan
    const releases = { old: run.previous, next: { rendered, description: descriptionOf(run) } }
    // Routes that cannot be read must not hold up a release. The final checks report them.
    this.#requests ??= unchangedRequests(run, run.before, releases).catch(() => [])
    return this.#requests
  }

  /** Ends the plan with a failure. */
  fail(failed: FailedResult): void {
    this.failed ??= failed
    this.#stop.abort()
  }
}

function isReadinessGate(operation: AnyOperation): boolean {
  return operation.kind === 'gate' && operation.gate.kind === 'replicas-ready'
}

/** Says that a hook has not run, because Windlass cannot recognize every migration that a new pod may need. */
function withHookAdvice(result: FailedResult, hooks: readonly Resource[]): FailedResult {
  if (hooks.length === 0) return result
  const { failure } = result
  const advice = `${hooks.map(givenNameOf).join(', ')} did not run; a post-upgrade hook that migrates data needs the setting \`migrates\``
  return { ...result, failure: { ...failure, detail: `${failure.detail} (${advice})` } }
}
