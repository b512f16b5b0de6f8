import { describeError } from '@windlass/errors/describe-error'
import { mayFail } from '@windlass/errors/may-fail'
import { type Clock, withDeadline } from '@windlass/facts/clock'
import type { Unverified } from '@windlass/facts/gate-state'
import type { EarlierNodes } from '@windlass/facts/node-baseline'
import { type KeyedNode, sharedKeyCondition } from '@windlass/facts/shared-keys'
import type { Deadlines } from '@windlass/target/deadlines'
import type { MigrationJob } from '@windlass/target/migration-job'
import type { Target } from '@windlass/target/target'
import type { AnyOperation } from '../plan/action-operation.ts'
import type { CheckedPlan } from '../plan/clearance.ts'
import { strategyOf } from '../plan/plan-strategy.ts'
import { bystanderTrouble } from '../plan/release/bystanders.ts'
import type { ReleaseNumbers } from '../traffic/canary-gates.ts'
import { type AwaitMoment, awaitAndReport } from './await-moment.ts'
import { ClearedRun } from './cleared-run.ts'
import { componentChanges } from './component-changes.ts'
import { deadlineMs, defaultDeadlines, limitHint, stopDeadlineMs } from './deadlines.ts'
import type { Migrations } from './migrations.ts'
import type { BackUpStep, OperationProgress } from './operation-context.ts'
import { blamedIn, endOf, type OperationFault, type OperationOutcome, readyNow } from './operation-outcome.ts'
import { OperationQueue, type Postponement } from './operation-queue.ts'
import { PhaseTracker } from './phase-tracker.ts'
import type { Emit, Failure, Stage } from './rollout-event.ts'
import { runOperation } from './run-operation.ts'

/** Records the start and the end of every change. */
export interface OperationJournal {
  record(entry: {
    readonly stage: Stage
    readonly operation: string
    readonly state: 'started' | 'finished'
  }): Promise<void>
}

/** The moment at which an operation is about to run. */
export interface OperationTurn {
  readonly signal: AbortSignal
  /** Lets later operations go ahead, and resolves once nothing else can run. */
  postpone(postponement: Postponement): Promise<void>
  /** Reports what the operation waits for. */
  reportWait(reason: string): void
}

export interface RunPlanOptions {
  readonly plan: CheckedPlan
  /** The numbers of the new and the old release. A plan needs them to run a canary of a new version. */
  readonly numbers?: ReleaseNumbers
  readonly stage: Stage
  readonly target: Target
  readonly clock: Clock
  /** On abort nothing new starts, gates end, and changes in progress finish. */
  readonly signal: AbortSignal
  /** On abort everything is abandoned at once: another command holds the lock. */
  readonly lost?: AbortSignal
  readonly emit: Emit
  /** `stop` by default. */
  readonly onFailure?: 'stop' | 'go-on'
  readonly deadlines?: Partial<Deadlines>
  /** Time limit for the whole plan. */
  readonly timeoutMs?: number | undefined
  /** Start of that time limit; by default now. */
  readonly timedFromMs?: number
  /** The replicas that gates wait for instead of failing. */
  readonly migrations?: Migrations | undefined
  readonly migrationJobs?: ReadonlyMap<string, MigrationJob> | undefined
  /** Holds the ids of the chains whose disagreement with their references is not the fault of the plan. Gates add to it. */
  readonly disputed?: Set<string> | undefined
  /** A gate that fails for a shared validator key adds the nodes that report it. */
  readonly keySharers?: KeyedNode[] | undefined
  readonly journal?: OperationJournal
  readonly backUp?: BackUpStep | undefined
  /** Delays an operation. Its time limit starts afterwards. An `urgent` one runs even if the plan is ending. */
  readonly delay?: (operation: AnyOperation, turn: OperationTurn) => Promise<'urgent' | undefined>
  /** Runs after `delay`. */
  readonly awaitMoment?: AwaitMoment | undefined
  readonly onUnverified?: (unverified: Unverified, operation: AnyOperation) => void
}

export type RunResult =
  | {
      readonly state: 'completed'
      /** Deleted objects that still exist, by resource id, in words; omitted if there are none. */
      readonly left?: ReadonlyMap<string, readonly string[]>
    }
  | { readonly state: 'failed'; readonly failure: Failure }
  | { readonly state: 'interrupted' }

/**
 * Runs a plan that `checkPlan` has passed, each operation as soon as those before it have finished.
 *
 * Stops at the first failure: nothing new starts, gates end, changes in progress are awaited. With `go-on` only
 * the rest of the same resource is dropped. Never throws because an operation failed.
 */
export async function runPlan(options: RunPlanOptions): Promise<RunResult> {
  const { plan, stage, clock, emit } = options
  const { operations, warnings } = plan
  const components = componentChanges(plan)
  emit({ type: 'plan-started', stage, operations: operations.length, components, warnings, atMs: clock.nowMs() })
  return new PlanRun(options).run()
}

/** State of a run in progress. */
class PlanRun {
  readonly #options: RunPlanOptions
  readonly #phases: PhaseTracker
  readonly #cleared: ClearedRun
  readonly #queue: OperationQueue
  /** Maps the id of a running operation to what ends it alone. */
  readonly #running = new Map<string, AbortController>()
  /**
   * Resolves when any running operation ends or is postponed. One promise for all: a new `Promise.race` each time would keep
   * every race in memory.
   */
  #nextEnd = Promise.withResolvers<void>()
  /** Replicas that needed no replacement after all, as `resource:ordinal`. */
  readonly #untouched = new Set<string>()
  readonly #stop = new AbortController()
  /** Aborts when the time limit for the whole plan has expired. */
  readonly #expired = new AbortController()
  readonly #never = new AbortController().signal
  /** Ids of resources that wait for something to be provisioned, such as a volume or a node. */
  readonly #provisioning = new Set<string>()
  readonly #left = new Map<string, readonly string[]>()
  readonly #earlierNodes: Map<string, EarlierNodes> | undefined
  #failure: Failure | undefined
  /** The condition that each started operation waited for last. */
  readonly #waits = new Map<AnyOperation, string>()
  /** Resolves when the end of the last finished change is recorded; earlier ones are recorded by then. */
  #endWritten: Promise<void> = Promise.resolve()

  constructor(options: RunPlanOptions) {
    this.#options = options
    this.#cleared = new ClearedRun(options.plan)
    this.#queue = new OperationQueue(options.plan.operations, this.#cleared)
    this.#phases = new PhaseTracker(options)
    // A rollback may have to undo a change of keys or blocks.
    const isDeploy = options.stage === 'release' && strategyOf(options.plan.intent).trustsRunningVersion
    const isRestart = options.plan.operations.every(({ kind }) => kind === 'restart-replica' || kind === 'gate')
    const isExchange = options.plan.operations.some(({ kind }) => kind === 'exchange-volumes')
    if (isDeploy || isRestart || isExchange) this.#earlierNodes = new Map()
  }

  async run(): Promise<RunResult> {
    const { signal, lost = this.#never } = this.#options
    const ended = new AbortController()
    this.#watchTime(ended.signal)
    const halted = AbortSignal.any([signal, lost, this.#stop.signal])
    try {
      for (;;) {
        if (!halted.aborted) for (const operation of this.#queue.takeReady()) this.#begin(operation, halted)
        if (this.#running.size === 0) break
        this.#queue.resumeIfIdle(this.#running.size)
        await this.#nextEnd.promise
        this.#nextEnd = Promise.withResolvers()
      }
    } finally {
      ended.abort()
    }
    await this.#endWritten
    if (this.#failure) return { state: 'failed', failure: this.#failure }
    if (this.#queue.unfinished.length > 0) return { state: 'interrupted' }
    return this.#left.size === 0 ? { state: 'completed' } : { state: 'completed', left: this.#left }
  }

  #begin(operation: AnyOperation, halted: AbortSignal): void {
    const moot = new AbortController()
    this.#running.set(operation.id, moot)
    this.#perform(operation, AbortSignal.any([halted, moot.signal]))
      .finally(() => this.#running.delete(operation.id))
      .then(
        () => this.#nextEnd.resolve(),
        (error) => this.#nextEnd.reject(error),
      )
  }

  async #perform(operation: AnyOperation, halted: AbortSignal): Promise<void> {
    const { emit, clock } = this.#options
    const startedAtMs = clock.nowMs()
    const tookMs = () => clock.nowMs() - startedAtMs
    this.#phases.started(operation)
    emit({ type: 'operation-started', ...this.#event(operation), reason: operation.reason })
    try {
      const outcome = await this.#doWithinTime(operation, halted)
      if (outcome.state === 'failed') {
        const { state: _, ...found } = outcome
        return this.#fail(operation, tookMs(), found)
      }
      this.#queue.finish(operation)
      emit({ type: 'operation-finished', ...this.#event(operation), tookMs: tookMs(), ...endOf(outcome) })
      this.#phases.finished(operation)
    } catch (error) {
      const { message: detail, hint, code, details } = describeError(error)
      if (halted.aborted)
        emit({ type: 'operation-stopped', ...this.#event(operation), tookMs: tookMs(), detail: this.#haltedBy(detail) })
      else {
        const condition = typeof details?.reason === 'string' ? { condition: details.reason } : {}
        this.#fail(operation, tookMs(), { cause: 'target-error', detail, hint: hint || undefined, code, ...condition })
      }
    }
  }

  /** Handles a failed operation. The first failure becomes the run's result, and later ones are only reported. */
  #fail(operation: AnyOperation, tookMs: number, found: OperationFault): void {
    const failure = { ...blamedIn(operation), ...found, atMs: this.#options.clock.nowMs() }
    const isExcused = this.#isOfBystander(operation) && found.condition !== sharedKeyCondition
    if (isExcused) this.#options.onUnverified?.(bystanderTrouble(operation.component, found.detail), operation)
    else this.#failure ??= failure
    const goesOn = isExcused || this.#options.onFailure === 'go-on'
    const moot = goesOn ? this.#queue.giveUp(operation, { isCertain: this.#failure !== undefined }) : []
    for (const { id } of moot) this.#running.get(id)?.abort()
    if (!goesOn) this.#stop.abort()
    this.#options.emit({
      type: 'operation-failed',
      ...this.#event(operation),
      tookMs,
      failure,
      isExcused: isExcused || undefined,
    })
  }

  #isOfBystander({ resource }: AnyOperation): boolean {
    return this.#options.plan.bystanders?.has(resource) ?? false
  }

  #turnOf(operation: AnyOperation, signal: AbortSignal): OperationTurn {
    const postpone = (postponement: Postponement) => {
      this.#nextEnd.resolve()
      return this.#queue.postpone(operation, postponement, signal)
    }
    const reportWait = (reason: string) =>
      this.#options.emit({
        type: 'operation-progress',
        ...this.#event(operation),
        verdict: { state: 'waiting', reason },
      })
    return { signal, postpone, reportWait }
  }

  async #doWithinTime(operation: AnyOperation, halted: AbortSignal): Promise<OperationOutcome> {
    const { plan, clock, emit, deadlines, awaitMoment, lost = this.#never } = this.#options
    const urgency = this.#options.delay && (await this.#options.delay(operation, this.#turnOf(operation, halted)))
    if (awaitMoment && urgency !== 'urgent')
      await awaitAndReport(operation, { awaitMoment, signal: halted }, (progress) =>
        emit({ type: 'operation-progress', ...this.#event(operation), ...progress }),
      )
    const covered = this.#coveredLater(operation)
    if (covered) return { state: 'skipped', reason: covered }

    const held = this.#cleared.whyHeld(operation)
    if (held) return { state: 'failed', cause: 'gate-failed', detail: held }

    const limits = { ...defaultDeadlines, ...deadlines }
    const { drainMs } = this.#cleared.conditionsOf(operation)
    const ms = Math.max(deadlineMs(operation, plan.rendered, limits), stopDeadlineMs(operation, drainMs, limits))
    let last = ''
    let reported = ''
    let mostReady = 0
    const report = (progress: OperationProgress, renew: () => void) => {
      if (progress.isUntimed) renew()
      // A gate judges again at every observed change, mostly of other resources: skip repeated reports.
      const text = JSON.stringify(progress)
      if (text === reported) return
      reported = text
      const { state, reason, facts, isProvisioning } = progress
      if (isProvisioning) this.#provisioning.add(operation.resource)
      else if (operation.kind === 'gate' && operation.gate.kind === 'replicas-ready')
        this.#provisioning.delete(operation.resource)
      const ready = readyNow(facts)
      if (ready > mostReady) {
        mostReady = ready
        renew()
      }
      last = `: ${reason}`
      this.#waits.set(operation, reason)
      const verdict = { state, reason }
      emit({ type: 'operation-progress', ...this.#event(operation), verdict, facts })
    }
    await this.#record(operation, 'started')
    await this.#cleared.recordSigners(operation, this.#options.target.records, lost)
    const result = await withDeadline({
      clock,
      ms,
      signal: this.#cutShortBy(operation, { halted, lost }),
      isAdvancing: () => operation.kind === 'gate' && this.#provisioning.has(operation.resource),
      task: (abandonSignal, renew) => {
        const signals = { stopSignal: AbortSignal.any([halted, abandonSignal]), abandonSignal }
        const context = { ...this.#options, ...signals, earlierNodes: this.#earlierNodes }
        return runOperation(operation, { ...context, report: (now) => report(now, renew) })
      },
    })
    if (result.state === 'expired' && this.#mayGoLater(operation) && !this.#cleared.isRequired(operation)) {
      const left = [`${operation.resource} is still being deleted after ${Math.round(ms / 1000)} s`]
      this.#left.set(operation.resource, left)
      return { state: 'done', left }
    }
    if (result.state === 'expired') {
      const since = mostReady > 0 ? ' since the last replica became ready' : ''
      const detail = `not done within ${Math.round(ms / 1000)} s${since}${last}`
      return { state: 'failed', cause: 'deadline', detail, hint: limitHint(operation, plan.rendered) }
    }
    if (result.value.state === 'failed') return { cause: 'gate-failed', ...result.value }
    if (result.value.state === 'skipped' && operation.kind === 'replace-replica')
      this.#untouched.add(`${operation.resource}:${operation.ordinal}`)
    if (operation.kind === 'remove') this.#cleared.markEnded(operation)
    await this.#record(operation, 'finished')
    if (result.value.state === 'done' && result.value.left) this.#left.set(operation.resource, result.value.left)
    return result.value
  }

  /**
   * Whether a deletion may finish after the run: a release is complete without it, unless the resource is to be
   * recreated.
   */
  #mayGoLater({ kind, resource }: AnyOperation): boolean {
    const { plan, stage } = this.#options
    const isCreatedAgain = plan.operations.some((other) => other.kind === 'apply' && other.resource === resource)
    return kind === 'remove' && stage !== 'removal' && stage !== 'action' && !isCreatedAgain
  }

  /**
   * The signal that ends an operation early. A gate ends as soon as the run stops. A change in progress is finished,
   * but waiting for replicas to stop or start ends when the time limit for the whole plan expires: the rollback
   * determines their state.
   */
  #cutShortBy({ kind }: AnyOperation, { halted, lost }: Readonly<Record<'halted' | 'lost', AbortSignal>>): AbortSignal {
    if (kind === 'gate') return halted
    const waits = kind === 'replace-replica' || kind === 'restart-replica' || kind === 'remove'
    return waits ? AbortSignal.any([lost, this.#expired.signal]) : lost
  }

  /** A gate is skipped if its replicas needed no replacement and a later gate of the resource judges them too. */
  #coveredLater(operation: AnyOperation): string | undefined {
    if (operation.kind !== 'gate' || operation.scope.kind !== 'replicas') return undefined
    const { moved } = operation.scope
    if (!moved.every((ordinal) => this.#untouched.has(`${operation.resource}:${ordinal}`))) return undefined
    const { operations } = this.#options.plan
    const later = operations.slice(operations.indexOf(operation) + 1)
    const more = later.some((next) => next.kind === 'replace-replica' && next.resource === operation.resource)
    return more ? 'nothing was replaced; the next gate covers it' : undefined
  }

  /**
   * A change starts once its start is recorded; in a rollback, also if it cannot be recorded. No operation waits for its
   * end to be recorded. Gates change nothing and are not recorded.
   */
  async #record(operation: AnyOperation, state: 'started' | 'finished'): Promise<void> {
    const { journal, stage } = this.#options
    if (journal === undefined || operation.kind === 'gate') return
    const recorded = journal.record({ stage, operation: operation.id, state })
    if (state === 'finished') this.#endWritten = recorded.catch(mayFail())
    else await (stage === 'rollback' ? recorded.catch(mayFail()) : recorded)
  }

  #event({ id, kind, component, phase }: AnyOperation) {
    const { stage, clock } = this.#options
    return { stage, operation: id, kind, component, phase, atMs: clock.nowMs() }
  }

  /** Returns why an operation was aborted, which its own error does not say. */
  #haltedBy(detail: string): string {
    if (this.#failure) return 'the release has failed'
    return this.#options.signal.aborted ? 'interrupted by the user' : detail
  }

  #watchTime(ended: AbortSignal): void {
    const { timeoutMs, timedFromMs, clock } = this.#options
    if (timeoutMs === undefined) return
    const spentMs = timedFromMs === undefined ? 0 : clock.nowMs() - timedFromMs
    clock.sleep({ ms: Math.max(0, timeoutMs - spentMs), signal: ended }).then(
      () => this.#expire(timeoutMs),
      () => undefined,
    )
  }

  #expire(timeoutMs: number): void {
    const open = this.#queue.unfinished
    if (open.every((one) => this.#isOfBystander(one))) {
      const detail = `it was not ready within ${timeoutMs / 1000} s`
      for (const one of open) this.#fail(one, timeoutMs, { cause: 'deadline', detail })
    } else this.#failure ??= this.#lateFailure(timeoutMs)
    this.#stop.abort()
    this.#expired.abort()
  }

  /** Builds the failure for a plan that timed out, blaming the operation that has waited longest. */
  #lateFailure(timeoutMs: number): Failure {
    const isRunning = (one: AnyOperation) => this.#running.has(one.id) && !this.#isOfBystander(one)
    const [waiting] = [...this.#waits].filter(([operation]) => isRunning(operation))
    const operation = waiting?.[0] ?? this.#options.plan.operations.find(isRunning)
    const blamed = operation ? blamedIn(operation) : { ordinals: [] }
    return {
      ...blamed,
      cause: 'deadline',
      detail: `not done within ${timeoutMs / 1000} s${waiting ? `: ${waiting[1]}` : ''}`,
      hint: 'If it is only slow, raise --timeout.',
      atMs: this.#options.clock.nowMs(),
    }
  }
}
