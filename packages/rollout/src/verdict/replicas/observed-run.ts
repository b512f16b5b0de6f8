import { describeError } from '@windlass/errors/describe-error'
import { mayFail } from '@windlass/errors/may-fail'
import { withDeadline } from '@windlass/facts/clock'
import type { Unverified } from '@windlass/facts/gate-state'
import type { Observation } from '@windlass/target/observation'
import { hasSpareReplica } from '@windlass/target/process-set'
import type { AnyOperation } from '../../plan/action-operation.ts'
import { chainGateOf } from '../../plan/chain-gate.ts'
import { isRollingService } from '../../plan/resource/service-turns.ts'
import { deadlineMs, defaultDeadlines } from '../../run/deadlines.ts'
import type { Failure, RolloutEvent } from '../../run/rollout-event.ts'
import { runOperation } from '../../run/run-operation.ts'
import { type OperationTurn, type RunPlanOptions, type RunResult, runPlan } from '../../run/run-plan.ts'
import type { ChangeTimeline } from '../change-timeline.ts'
import { withCrashLines } from './crash-lines.ts'
import { type NewReplica, NewReplicas } from './new-replicas.ts'

interface ObservedRunOptions extends RunPlanOptions {
  readonly before: Observation
  readonly observeMs: number
  /** Ends the waiting without a failure. */
  readonly cutShort: AbortSignal | undefined
  /** Whether all replicas are replaced first and observed afterwards, because the old ones are broken. */
  readonly isUrgent: () => boolean
  /** Checks the first new replica of a local service during its observation, before `operation` stops an old one. */
  readonly checkUnderTraffic: (operation: AnyOperation, signal: AbortSignal) => Promise<void>
  /** Whether an ingress sends clients to a component, so that its first new replica can prove the version for the others. */
  readonly isProvenByClients: (component: string) => boolean
  readonly timeline: ChangeTimeline
  readonly forgetStall: (component: string) => void
  readonly onUnverified: (unverified: Unverified, operation?: AnyOperation) => void
}

const lookMs = 500
/** A replica whose state stays unreadable for this long is no longer waited for. */
const unreadableMs = 30_000

/**
 * Runs a plan while it observes the replicas that the plan has started. Their times overlap with the rest of the plan. The run
 * only waits before the second replica of a chain or a local service is replaced, and at its end.
 */
export class ObservedRun {
  readonly #options: ObservedRunOptions
  readonly #replicas: NewReplicas
  readonly #running = new Set<AnyOperation>()
  /** The ids of the local services whose first new replica has been observed with clients. */
  readonly #tried = new Set<string>()
  readonly #ended = new AbortController()
  readonly #signal: AbortSignal
  /** Observations are judged one after the other. */
  #looked: Promise<void> = Promise.resolve()
  #failure: Failure | undefined
  /** Whether all operations have run. Until then, one failure must not keep a rollback from restoring the rest. */
  #isFinishing = false

  constructor(options: ObservedRunOptions) {
    const { plan, before, observeMs, signal, lost = signal } = options
    this.#options = options
    this.#replicas = new NewReplicas(plan.rendered, before, observeMs)
    this.#signal = AbortSignal.any([signal, lost, this.#ended.signal])
  }

  async run(): Promise<RunResult> {
    const { plan, timeoutMs, observeMs } = this.#options
    const waits = plan.rendered.workloads.filter((one) => chainGateOf(one) || isRollingService(one)).length
    this.#keepLooking().catch(mayFail())
    try {
      const ran = await runPlan({
        ...this.#options,
        // Observing the first replica of each workload does not count against the timeout.
        timeoutMs: timeoutMs && timeoutMs + waits * observeMs,
        signal: this.#signal,
        emit: (event) => this.#follow(event),
        delay: (operation, turn) => this.#delay(operation, turn),
      })
      if (ran.state === 'failed') return ran
      if (ran.state === 'completed') await this.#finish()
      if (this.#failure === undefined) return ran
    } catch (error) {
      if (!this.#signal.aborted) throw error
    } finally {
      this.#ended.abort()
    }
    return this.#failure ? { state: 'failed', failure: this.#failure } : { state: 'interrupted' }
  }

  #follow(event: RolloutEvent): void {
    const { plan, emit } = this.#options
    emit(event.type === 'operation-stopped' && this.#failure ? { ...event, detail: 'the release has failed' } : event)
    if (event.type !== 'operation-finished' && event.type !== 'operation-failed') return
    const operation = plan.operations.find(({ id }) => id === event.operation)
    if (operation) this.#running.delete(operation)
    if (operation && plan.bystanders?.has(operation.resource)) return
    if (event.type === 'operation-finished' && operation?.kind === 'gate' && operation.gate.kind === 'replicas-ready')
      void this.#look(operation)
  }

  async #delay(operation: AnyOperation, turn: OperationTurn): Promise<'urgent' | undefined> {
    const { kind, resource } = operation
    const { signal } = turn
    const urgency = await this.#options.delay?.(operation, turn)
    if (kind !== 'gate' && !urgency) await this.#looked
    this.#replicas.forget(operation)
    const workload = this.#options.plan.rendered.workloads.find((one) => one.resource === resource)
    const first = this.#replicas.all.find(({ gate }) => gate.resource === resource)
    const replacesNode = chainGateOf(workload) && (kind === 'replace-replica' || kind === 'restart-replica')
    const triesVersion =
      isRollingService(workload) && kind === 'replace-replica' && this.#options.plan.intent?.kind !== 'rollback'
    if (!this.#options.isUrgent()) {
      if (triesVersion) await this.#tryVersion(first, operation, signal)
      else if (first && replacesNode) await this.#waitFor([first], operation, signal)
    }
    if (!urgency) signal.throwIfAborted()
    this.#running.add(operation)
    return urgency
  }

  /** Observes the first new replica of a local service. Its time starts only now, because it had no clients until it passed its checks. */
  async #tryVersion(first: NewReplica | undefined, operation: AnyOperation, signal: AbortSignal): Promise<void> {
    const { clock, plan, timeline, checkUnderTraffic, isProvenByClients } = this.#options
    const { resource, component } = operation
    // After an interrupted deploy, a side-by-side version may have run for a whole period without clients.
    const isBeside = plan.rendered.resources.some(({ id, body }) => id === resource && hasSpareReplica(body))
    if ((first || isBeside) && !this.#tried.has(resource)) {
      this.#tried.add(resource)
      timeline.admit(component, clock.nowMs())
      if (first) first.fromMs = clock.nowMs()
    }
    await Promise.all([first && this.#waitFor([first], operation, signal), checkUnderTraffic(operation, signal)])
    if (first && this.#replicas.leftMs(first) === 0 && isProvenByClients(component)) this.#replicas.markProven(resource)
  }

  async #keepLooking(): Promise<void> {
    for (;;) {
      await this.#options.clock.sleep({ ms: lookMs, signal: this.#signal })
      if (this.#replicas.all.length > 0) await this.#look()
    }
  }

  /** Judges the known replicas, and those of a gate that has just `passed`. */
  #look(passed?: NewReplica['gate'], { isPolled = true } = {}): Promise<void> {
    const { target, clock, onUnverified } = this.#options
    this.#looked = this.#looked.then(async () => {
      try {
        const observation = await target.observe({ isPolled, signal: this.#signal })
        if (passed) this.#replicas.add(passed, observation, clock.nowMs())
        const failure = this.#replicas.judge(observation, [...this.#running], clock.nowMs())
        if (failure) this.#fail(await withCrashLines(failure, observation, { target, clock, signal: this.#signal }))
      } catch (error) {
        const what = `${passed?.component} could not be observed: ${describeError(error).message}`
        if (passed) onUnverified({ what, command: 'windlass verify', kind: 'unobserved' })
      }
    })
    return this.#looked
  }

  #fail(failure: Failure): void {
    if (this.#signal.aborted || this.#failure) return
    this.#failure = failure
    const gate = this.#options.plan.operations.find(({ id }) => id === failure.operation)
    if (gate) this.#options.emit({ type: 'operation-failed', ...this.#event(gate), tookMs: 0, failure })
    if (this.#isFinishing || this.#options.stage !== 'rollback') this.#ended.abort()
  }

  /** Waits until the replicas have completed their observation period, and reports this as the progress of `operation`. */
  async #waitFor(replicas: readonly NewReplica[], operation: AnyOperation, signal: AbortSignal): Promise<void> {
    const { clock, emit, cutShort } = this.#options
    while (!cutShort?.aborted) {
      const open = replicas.filter((one) => this.#replicas.leftMs(one) > 0 && clock.nowMs() - one.toMs < unreadableMs)
      if (open.length === 0) return
      const seconds = Math.ceil(Math.max(...open.map((one) => this.#replicas.leftMs(one))) / 1000)
      const evicted = open.filter(({ evictedAtMs }) => evictedAtMs !== undefined)
      const reason =
        evicted.length > 0
          ? `waiting for the successor of ${namesOf(evicted)}`
          : `${namesOf(open)} must stay up for ${seconds} s more`
      emit({ type: 'operation-progress', ...this.#event(operation), verdict: { state: 'waiting', reason } })
      const dueInMs = Math.max(...open.map((one) => one.toMs + this.#replicas.leftMs(one))) - clock.nowMs()
      const isLastWait = dueInMs > 0 && dueInMs <= lookMs
      await clock.sleep({ ms: isLastWait ? dueInMs : lookMs, signal })
      if (isLastWait) await this.#look()
    }
  }

  async #finish(): Promise<void> {
    this.#isFinishing = true
    await this.#looked
    if (this.#failure) return
    const { stage, plan, emit, clock } = this.#options
    const isRollback = stage === 'rollback' || plan.intent?.kind === 'rollback'
    const reason = 'the earlier version serves again, and is now observed'
    if (isRollback && this.#replicas.all.length > 0) emit({ type: 'rollback-serving', reason, atMs: clock.nowMs() })
    const byResource = Map.groupBy(this.#replicas.all, ({ gate }) => gate.resource)
    await Promise.all([...byResource.values()].map((replicas) => this.#finishResource(replicas)))
    await this.#look(undefined, { isPolled: false })
  }

  /** Completes the observation of one resource's replicas. Reporters show the wait as a second run of the readiness gate. */
  async #finishResource(replicas: readonly NewReplica[]): Promise<void> {
    const { clock, emit, observeMs, cutShort, onUnverified } = this.#options
    const gate = replicas.at(-1)?.gate
    if (gate === undefined) return
    const startedMs = clock.nowMs()
    emit({ type: 'operation-started', ...this.#event(gate), reason: `${gate.component} must stay up` })
    await this.#waitFor(replicas, gate, this.#signal)
    const open = replicas.filter((one) => this.#replicas.leftMs(one) > 0)
    if (open.length > 0) {
      const isEvicted = open.some(({ evictedAtMs }) => evictedAtMs !== undefined)
      const obstacle = isEvicted ? 'no successor became ready after an eviction' : 'the state could not be read'
      const why = cutShort?.aborted ? 'a new edit ended the wait' : obstacle
      const what = `${namesOf(open)} could not be observed for ${observeMs / 1000} s, because ${why}`
      onUnverified({ what, command: 'windlass verify', kind: 'unobserved' })
    } else await this.#askAgain(gate.resource)
    this.#signal.throwIfAborted()
    emit({ type: 'operation-finished', ...this.#event(gate), tookMs: clock.nowMs() - startedMs })
  }

  /** Reruns the resource's last chain or endpoint gate, because a replica can stay ready while it hangs or loses its peers. */
  async #askAgain(resource: string): Promise<void> {
    const { plan, clock, deadlines, emit } = this.#options
    const gates = plan.operations.filter((one) => one.kind === 'gate').filter((one) => one.resource === resource)
    const operation =
      gates.findLast(({ gate }) => gate.kind === 'chain') ??
      gates.findLast(({ gate }) => gate.kind === 'endpoint-answers')
    if (operation === undefined) return
    const { id, component } = operation
    this.#options.forgetStall(component)
    let detail = 'it does not answer'
    const result = await withDeadline({
      clock,
      ms: deadlineMs(operation, plan.rendered, { ...defaultDeadlines, ...deadlines }),
      signal: this.#signal,
      task: (signal) =>
        runOperation(operation, {
          ...this.#options,
          stopSignal: signal,
          abandonSignal: signal,
          report: ({ state, reason }) => {
            detail = reason
            emit({ type: 'operation-progress', ...this.#event(operation), verdict: { state, reason } })
          },
        }),
    }).catch((error: unknown) => {
      detail = describeError(error).message
    })
    const ended = result?.state === 'done' ? result.value : undefined
    if (ended && ended.state !== 'failed')
      return emit({ type: 'operation-finished', ...this.#event(operation), tookMs: 0 })
    const { excuse, condition } = ended ?? {}
    const blamed = { operation: id, component, resource, ordinals: [] }
    this.#fail({ ...blamed, cause: 'gate-failed', detail, excuse, condition, atMs: clock.nowMs() })
  }

  #event({ id, kind, component, phase }: AnyOperation) {
    const { stage, clock } = this.#options
    return { stage, operation: id, kind, component, phase, atMs: clock.nowMs() }
  }
}

function namesOf(replicas: readonly NewReplica[]): string {
  return replicas.map(({ first }) => first.name).join(', ')
}
