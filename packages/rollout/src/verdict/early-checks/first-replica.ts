import { describeError } from '@windlass/errors/describe-error'
import { mayFail } from '@windlass/errors/may-fail'
import { givenNameOf } from '@windlass/target/object-traits'
import type { Resource } from '@windlass/target/resource'
import { isKind } from '@windlass/target/resource-id'
import type { AnyOperation } from '../../plan/action-operation.ts'
import { serves } from '../../plan/replica-state.ts'
import { hasCanary, replacesServingPods, whyNotHeld } from '../../plan/resource/rollout-hold.ts'
import type { OperationTurn } from '../../run/run-plan.ts'
import type { FailedResult } from '../final-checks/final-check.ts'
import { isDeploy, type VerifiedRun } from '../verified-run.ts'
import { awaitCatchUp, mustCatchUp } from './catch-up.ts'
import { type Comparison, type ComparisonResult, compareReplicas } from './compare-replicas.ts'
import type { CourseContext } from './course-context.ts'
import { asFailedRollback, isIncident, testEarlierVersion } from './rollback-test.ts'
import { testFirst } from './test-first.ts'
import { checkUnderTraffic } from './under-traffic.ts'
import { findReplicaPair } from './version-pair.ts'

/** The plan is about to run an `operation` on the workload, or begins the `observation` of its first new replica. */
type Moment = 'operation' | 'observation'

/** The operation that waits at a moment. */
interface Turn {
  readonly kind: AnyOperation['kind']
  readonly signal: AbortSignal
  /** This is missing if the operation does not wait for the course. */
  readonly postpone?: OperationTurn['postpone']
}

/** Lets the first new replica of a workload prove its version before the old replicas go. */
export class FirstReplica {
  readonly #context: CourseContext
  readonly #workload: Resource
  readonly #isDeployment: boolean
  readonly #steps: AsyncGenerator<Moment, void, Turn>
  /** Resolves once the course waits for its next moment, or has ended. */
  #paused: Promise<IteratorResult<Moment, void>>
  /** Whether it is a Deployment that keeps its old pods for now. */
  #keepsOldPods = false
  /** Whether a rollback began during an incident. Later failures of a route may come from this replica itself. */
  #wasIncident = false
  /** Whether the new version has passed beside the old one, as a test pod or as a replica. */
  hasPassed = false

  constructor(context: CourseContext, workload: Resource) {
    this.#context = context
    this.#workload = workload
    this.#isDeployment = isKind(workload.id, 'Deployment')
    this.#steps = this.#course()
    this.#paused = this.#steps.next()
  }

  /** The course of the first replica. Each `yield` lets the plan go on until it reaches that moment. */
  async *#course(): AsyncGenerator<Moment, void, Turn> {
    const { pending, fail } = this.#context
    const workload = this.#workload

    // Hold: the old replicas stay, while the plan starts a new one. If nothing needs a hold, the course stays here.
    let turn = yield 'operation'
    this.#wasIncident = !isDeploy(this.#context.run) && isIncident(this.#context)
    while ((await this.#hold(turn)) === 'starting') turn = yield 'operation'
    const run = { ...this.#context.run, signal: turn.signal }
    const comparison = await this.#comparison(turn)

    // Catch up, and compare: the new replica must reach the height of an old one, and pass the same requests.
    const catchUp = () => awaitCatchUp(run, workload, this.#context.onStale)
    const stalled = mustCatchUp(run, workload) ? await pending.whileHeld(workload, catchUp) : undefined
    const result = stalled ?? (comparison && (await this.#compare(comparison, turn)))
    if (result && !this.#accepts(result)) return

    // Admit: on one machine, it gets clients. A Deployment goes on to replace its pods.
    await this.#admit(turn.signal)

    // Observe: on one machine, it must keep passing with clients, while `ObservedRun` sees that it stays up.
    const { signal } = yield 'observation'
    const relapse = comparison && (await checkUnderTraffic({ ...run, signal }, workload, comparison))
    if (relapse) fail(relapse)
  }

  /** Delays an operation on the workload until the course lets it run. */
  async before({ kind }: AnyOperation, turn: OperationTurn): Promise<void> {
    if (this.#isDeployment) return this.#beforeDeploymentStep(kind, turn)
    if (kind === 'apply' || kind === 'replace-replica') await this.#reach('operation', { ...turn, kind })
  }

  /** Runs the last part of the course, if the replica has been admitted. */
  async observe({ kind }: AnyOperation, signal: AbortSignal): Promise<void> {
    await this.#reach('observation', { kind, signal })
  }

  /** Ends the hold of a Deployment that has no old pod left. */
  async endHold(signal: AbortSignal): Promise<void> {
    if (this.#keepsOldPods) await this.#admit(signal)
  }

  /** Resolves once no part of the course runs. */
  async idle(): Promise<void> {
    await this.#paused.catch(mayFail())
  }

  /** Resumes the course if it waits for this moment, and resolves at its next pause. */
  #reach(moment: Moment, turn: Turn): Promise<unknown> {
    this.#paused = this.#paused.then((paused) => (paused.value === moment ? this.#steps.next(turn) : paused))
    return this.#paused
  }

  /** Takes the result of a test or a comparison. Returns false after a failure, which ends the plan. */
  #accepts(result: ComparisonResult): boolean {
    const { pending, fail } = this.#context
    this.hasPassed = result.state === 'passed'
    if (result.state === 'failed') fail(withHookAdvice(result, pending.laterParts(this.#workload)))
    return result.state !== 'failed'
  }

  /** Tests a Deployment before it is applied. If that decides nothing, holds its rollout instead. */
  async #testOrHold(turn: OperationTurn): Promise<void> {
    const result = await testFirst(this.#context, this.#workload, turn)
    this.#accepts(result)
    if (result.state === 'undecided')
      await this.#reach('operation', { kind: 'apply', signal: this.#context.run.signal })
  }

  /** The controller of a Deployment replaces the pods, so the course runs beside the gate that waits for them. */
  async #beforeDeploymentStep(kind: Turn['kind'], turn: OperationTurn): Promise<void> {
    const { run, fail } = this.#context
    const { target, before, signal } = run
    const workload = this.#workload
    if (kind === 'apply') await this.#testOrHold(turn)
    else if (this.#keepsOldPods && kind === 'gate')
      this.#reach('operation', { kind, signal }).catch((error: unknown) => {
        if (!signal.aborted) fail(resultOfTargetError(run, workload, error))
      })
    else if (!this.#keepsOldPods && kind !== 'gate' && kind !== 'remove') {
      const isAbandoned = before.resources.some((one) => one.id === workload.id && one.isOnProbation)
      if (isAbandoned) await target.probation?.end(workload, signal)
    }
  }

  /** Keeps the old replicas in service during an operation. Returns `started` once there is a new replica to judge. */
  #hold(turn: Turn): Promise<'starting' | 'started'> {
    return this.#isDeployment ? this.#holdPods(turn) : this.#holdReplicas(turn)
  }

  /** Holds a workload whose replicas the plan replaces one by one. */
  async #holdReplicas({ kind, signal }: Turn): Promise<'starting' | 'started'> {
    const { run, requestsFor } = this.#context
    const workload = this.#workload
    const { id, digest } = workload
    if (!run.plan.operations.some((one) => one.kind === 'replace-replica' && one.resource === id)) return 'starting'
    const hasRequests = (await requestsFor(workload)).length > 0
    if (!hasRequests && !mustCatchUp(run, workload)) return 'starting'
    const { resources } = await run.target.observe({ isQuick: true, signal })
    const hasNewReplica = resources.some(
      (one) => one.id === id && one.replicas.some((replica) => replica.digest === digest && serves(replica)),
    )
    if (hasNewReplica && kind !== 'apply') return 'started'
    // A rollback may return to a version that still runs, which must keep its clients.
    if (hasRequests || !hasNewReplica) await run.target.probation?.begin(workload, signal)
    return 'starting'
  }

  /** Makes a Deployment keep its old pods when it is applied, if they can be compared with a new one. Its gate waits for that one. */
  async #holdPods({ kind, signal }: Turn): Promise<'starting' | 'started'> {
    const { run, requestsFor, hasOldVersionFailed } = this.#context
    const workload = this.#workload
    if (kind === 'gate') {
      await awaitFirstPod(run, workload)
      return 'started'
    }
    if (canHold(run, workload) && (await requestsFor(workload)).length > 0 && !hasOldVersionFailed()) {
      this.#keepsOldPods = true
      await run.target.probation?.begin(workload, signal)
    }
    return 'starting'
  }

  /** Returns what to compare, unless the old version is no measure, or the new one may need a change that has yet to come. */
  async #comparison({ postpone }: Turn): Promise<Comparison | undefined> {
    const { run, pending, errors, requestsFor, hasOldVersionFailed } = this.#context
    const workload = this.#workload
    const tests = await requestsFor(workload)
    if (tests.length === 0 || hasOldVersionFailed()) return undefined
    // The callees of a rollback go back last, so the comparison is repeated after them instead.
    if (pending.awaitsCallee(workload) && (isDeploy(run) || postpone === undefined)) return undefined
    const findPair = (comparing: VerifiedRun) => findReplicaPair(comparing, workload)
    return { tests, findPair, errors, awaitsOthers: () => pending.mayAwaitOtherUpdate(workload) }
  }

  async #compare(comparison: Comparison, { signal, postpone }: Turn): Promise<ComparisonResult> {
    const course = this.#context
    const workload = this.#workload
    const run = { ...course.run, signal }
    const test = () => course.pending.whileHeld(workload, () => compareReplicas(run, workload, comparison))
    if (isDeploy(run)) return test()
    const wasIncident = this.#wasIncident
    if (postpone) return testEarlierVersion(course, workload, { test, postpone, wasIncident })
    const result = await test()
    return result.state === 'failed' ? asFailedRollback(result, wasIncident) : result
  }

  async #admit(signal: AbortSignal): Promise<void> {
    await this.#context.run.target.probation?.end(this.#workload, signal)
    this.#keepsOldPods = false
  }
}

function canHold({ plan, before }: VerifiedRun, deployment: Resource): boolean {
  const isCompared = hasCanary(plan, deployment)
  return !isCompared && replacesServingPods(deployment, before) && whyNotHeld(deployment, before) === undefined
}

/** Waits until a new pod serves, or no old one does. */
async function awaitFirstPod({ target, signal }: VerifiedRun, { id, digest }: Resource): Promise<void> {
  for await (const { resources } of target.watch({ signal })) {
    const serving = resources.find((one) => one.id === id)?.replicas.filter(serves) ?? []
    if (serving.length === 0 || serving.some((one) => one.digest === digest)) break
  }
  signal.throwIfAborted()
}

function resultOfTargetError({ clock }: VerifiedRun, { id, component }: Resource, error: unknown): FailedResult {
  const { message: detail, code, hint } = describeError(error)
  return {
    state: 'failed',
    name: component,
    failure: { cause: 'target-error', component, detail, code, hint, atMs: clock.nowMs(), ordinals: [] },
    fault: { kind: 'gate', component, resource: id },
  }
}

/** Says that a hook has not run, because Windlass cannot recognize every migration that a new pod may need. */
function withHookAdvice(result: FailedResult, hooks: readonly Resource[]): FailedResult {
  if (hooks.length === 0 || result.fault.kind === 'gate') return result
  const { failure } = result
  const advice = `${hooks.map(givenNameOf).join(', ')} did not run; a post-upgrade hook that migrates data needs the setting \`migrates\``
  return { ...result, failure: { ...failure, detail: `${failure.detail} (${advice})` } }
}
