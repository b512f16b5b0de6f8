import { deleteOwn } from '@windlass/data/own-files'
import { stoppedReason } from '@windlass/target/observation'
import { phases } from '@windlass/target/resource'
import type { DesiredSet } from '../state/desired-set.ts'
import { type SetStatus, statusPath } from '../state/set-status.ts'
import { readStartRules, type StartRules } from '../state/start-rules.ts'
import { endedReplicas, idleReplicas, isJustWritten } from './idle-replicas.ts'
import { interrupted } from './judge-end.ts'
import type { RunnerContext, RunningReplicas } from './runner-context.ts'
import { createSetRunner, type SetRunner } from './set-runner.ts'

interface SetRunnersOptions {
  /** The number of the supervisor's claim. */
  readonly supervisor: number
  readonly halt: AbortSignal | undefined
  /** Reads the desired state again, and passes it to {@link SetRunners.apply}. */
  readonly reconcile: () => void
}

/** Keeps one runner for each process set of a home. Orders their starts after a boot, and their stops during a halt. */
export class SetRunners {
  readonly #context: RunnerContext
  readonly #options: SetRunnersOptions
  readonly #runners = new Map<string, SetRunner>()
  /** The statuses that the previous supervisor left, by set id. */
  readonly #adoptedStatuses = new Map<string, SetStatus>()
  /** The sets of the first desired state whose turn to start has not come yet, with the generations that they had then. */
  readonly #startQueue = new Map<string, number>()
  #hasQueuedStarts = false

  constructor(context: Omit<RunnerContext, 'running'>, options: SetRunnersOptions) {
    this.#context = { ...context, running: () => this.runningReplicas() }
    this.#options = options
  }

  /** Whether no set has a replica left. */
  get isIdle(): boolean {
    return [...this.#runners.values()].every((runner) => runner.replicas.length === 0)
  }

  /** Returns the replicas that have a process, by process id. */
  runningReplicas(): RunningReplicas {
    const running = new Map<number, { name: string; draining: boolean }>()
    for (const { status, draining } of [...this.#runners.values()].flatMap((runner) => runner.replicas))
      if (status.process !== null) running.set(status.process.pid, { name: status.name, draining })
    return running
  }

  /** Takes over a set from the previous supervisor. */
  adopt(status: SetStatus): void {
    this.#adoptedStatuses.set(status.id, status)
    // The command that has started this supervisor may already have stopped or removed them.
    for (const name of endedReplicas(status)) this.#context.powerCut.noteIdle(status, name)
    this.#addRunner(status)
  }

  /** Passes each runner its part of the desired state. */
  apply(desiredSets: readonly DesiredSet[]): void {
    const { supervisor, halt } = this.#options
    if (!this.#hasQueuedStarts) this.#queueStarts(desiredSets)
    this.#context.powerCut.follow(desiredSets)
    for (const { id, component } of desiredSets) {
      if (!this.#runners.has(id)) this.#addRunner({ id, component, supervisor, generation: 0, replicas: [] })
    }
    const rules = this.#startQueue.size > 0 ? readStartRules(this.#context.home) : {}
    for (const runner of this.#runners.values()) {
      if (halt?.aborted) this.#stopInOrder(runner, desiredSets)
      else this.#update(runner, desiredSets, rules)
    }
  }

  #queueStarts(desiredSets: readonly DesiredSet[]): void {
    for (const set of desiredSets) noteIdle(this.#context, set, this.#adoptedStatuses.get(set.id))
    for (const { id, generation } of desiredSets) this.#startQueue.set(id, generation)
    this.#hasQueuedStarts = true
  }

  /** Drains a set, unless it is running and others must stop first. */
  #stopInOrder(runner: SetRunner, desiredSets: readonly DesiredSet[]): void {
    const desired = desiredSets.find(({ id }) => id === runner.id)
    const isRunning = runner.replicas.some(({ status }) => status.process !== null)
    const keepsRunning = desired !== undefined && isRunning && !mayStop(desired, desiredSets, this.#runners)
    runner.want(keepsRunning ? desired : undefined, undefined)
  }

  /** Gives a runner its desired set, and the component that blocks its start, if any. Removes a runner that has finished. */
  #update(runner: SetRunner, desiredSets: readonly DesiredSet[], rules: StartRules): void {
    const desired = desiredSets.find(({ id }) => id === runner.id)
    // A set that a command has changed leaves the queue, because the command decides the start order.
    const isQueued =
      desired !== undefined && this.#startQueue.get(runner.id) === desired.generation && !runner.isOutdatedBy(desired)
    const blocker = isQueued ? awaitedSet(desired, { all: desiredSets, runners: this.#runners, rules }) : undefined
    if (blocker === undefined) this.#startQueue.delete(runner.id)
    // A removal leaves a desired set without replicas. A missing set means that its file was lost, so its replicas
    // keep running.
    if (desired !== undefined || runner.replicas.length === 0) runner.want(desired, blocker)
    if (desired === undefined && runner.replicas.length === 0) this.#removeRunner(runner.id)
  }

  #addRunner(status: SetStatus): void {
    const { supervisor, reconcile } = this.#options
    const listeners = { onReplicaGone: reconcile, onChange: () => this.#onStatusChange() }
    this.#runners.set(status.id, createSetRunner(this.#context, { ...status, supervisor }, listeners))
  }

  #removeRunner(id: string): void {
    this.#runners.delete(id)
    deleteOwn(statusPath(this.#context.home, id))
  }

  #onStatusChange(): void {
    const { halt, reconcile } = this.#options
    const replicasOf = (id: string) => this.#runners.get(id)?.replicas.map(({ status }) => status) ?? []
    for (const runner of this.#runners.values()) for (const replica of runner.replicas) replica.followNeeds(replicasOf)
    // It may now be another set's turn to start or to stop.
    if (this.#startQueue.size > 0 || halt?.aborted) setImmediate(reconcile)
  }
}

/** Notes the replicas of a set that a new supervisor finds without a process, as after a boot. */
function noteIdle(context: RunnerContext, set: DesiredSet, status: SetStatus | undefined): void {
  const isCommanded = isJustWritten(context.home, set, status)
  // A command checks the keys of a set that it creates, as after `down`. Those that a power cut has hit are still marked.
  if (isCommanded && set.generation === 1) return
  for (const { name, revision } of idleReplicas(context.home, set, status)) {
    context.powerCut.noteIdle(set, name)
    if (!isCommanded) context.plannedStops.noteBoot(set.id, name, revision)
  }
}

interface Boot {
  readonly all: readonly DesiredSet[]
  readonly runners: ReadonlyMap<string, SetRunner>
  readonly rules: StartRules
}

/**
 * The component that a set has to wait for when a supervisor continues a release, as after a power loss: one that it needs and
 * that has no ready replica, or one of an earlier phase that is still starting. `undefined` if it may start.
 */
function awaitedSet(desired: DesiredSet, { all, runners, rules }: Boot): string | undefined {
  const { order } = desired
  const { startsFirst, isRestartable, startedNeeds = [] } = rules[desired.id] ?? {}
  if (order === undefined || startsFirst) return undefined
  // A service that would not be retried must not start too early.
  const isRetried = isRestartable || desired.replicas.every(({ care }) => care.restart.budget > 0)
  const hasStarted = (id: string) => runners.get(id)?.replicas.some(({ status }) => status.process !== null)
  // A set that needs a failed one never starts. It must not hold up later phases.
  const isStuck = (id: string, through: readonly string[] = []): boolean =>
    runners.get(id)?.replicas.some(({ status }) => status.readiness.state === 'failed') ||
    (all.find((set) => set.id === id)?.order?.needs ?? []).some(
      (need) => !through.includes(need) && isStuck(need, [...through, id]),
    )
  return all.find(({ id, order: other, replicas }) => {
    if (isRetried && startedNeeds.includes(id) && hasStarted(id)) return false
    const found = runners.get(id)?.replicas.map(({ status }) => status.readiness) ?? []
    if (found.length > 0 && found.every(({ reason }) => reason === stoppedReason)) return false
    // The programs that ran before an interrupted migration serve again.
    if (found.some(({ reason }) => reason === interrupted.reason)) return false
    const states = found.map(({ state }) => state)
    if (replicas.length === 0 || states.includes('ready')) return false
    const isEarlier = other !== undefined && phases.indexOf(other.phase) < phases.indexOf(order.phase)
    return order.needs.includes(id) || (isEarlier && !isStuck(id))
  })?.component
}

/** Whether it is the turn of a set when all are stopped: nothing that needs it, and nothing of a later phase, is left. */
function mayStop(
  { id, order }: DesiredSet,
  all: readonly DesiredSet[],
  runners: ReadonlyMap<string, SetRunner>,
): boolean {
  const rankOf = (one: DesiredSet['order']) => phases.indexOf(one?.phase ?? 'core')
  return !all.some(
    (other) =>
      (other.order?.needs.includes(id) || rankOf(other.order) > rankOf(order)) &&
      runners.get(other.id)?.replicas.some(({ status }) => status.process !== null),
  )
}
