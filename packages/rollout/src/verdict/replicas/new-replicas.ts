import { crashOf, hasCondition } from '@windlass/target/condition'
import type { Observation, ObservedReplica, ObservedResource } from '@windlass/target/observation'
import { isJobWorkload, type Rendered } from '@windlass/target/resource'
import { hasKindName, isInGroup } from '@windlass/target/resource-id'
import type { AnyOperation } from '../../plan/action-operation.ts'
import { storeAwayAt, storesBeside } from '../../plan/data/absent-stores.ts'
import type { OperationOf } from '../../plan/plan.ts'
import type { Failure } from '../../run/rollout-event.ts'
import { crashCondition } from './crash-lines.ts'
import { isEvicted, movesOffLostMachine, replacingPods, successorMs } from './evictions.ts'

/** A replica that has passed its readiness gate, and now has to stay up. */
export interface NewReplica {
  readonly gate: OperationOf<'gate'>
  /** The replica's state when the gate passed, or after its last excused crash. */
  first: ObservedReplica
  readonly periodMs: number
  /** Start and end of the time in which it was seen to be ready. */
  fromMs: number
  toMs: number
  /** Until this time, another step of the plan may be the reason why the replica is not ready. */
  graceUntilMs: number
  /** When its pod was evicted, as long as no successor has become ready. */
  evictedAtMs?: number | undefined
}

/** What one observation shows of a new replica. */
type Sighting =
  | { readonly state: 'up' }
  /** It is not ready, which another step of the plan may explain. */
  | { readonly state: 'recovering' }
  /** It has crashed, or has lost its readiness without such an excuse. */
  | { readonly state: 'down'; readonly replica: ObservedReplica }
  | { readonly state: 'stopped'; readonly replica: ObservedReplica }
  /** Its pod is gone, and the controller of its workload owes a successor. */
  | { readonly state: 'replaced'; readonly workload: ObservedResource }
  /** Nothing can be said yet. If that lasts, its period never completes, and the change is not verified. */
  | { readonly state: 'unseen' }

/** Time in which a replica must be ready again after the plan has replaced one of its peers, or a service that it calls. */
const recoveryMs = 30_000
/** A replica of a proven version only has to show that it can start. */
const provenVersionMs = 5_000

/** Whether a replica has been running without interruption since an earlier observation. */
export function ranAt({ resources }: Observation, { name, readiness }: ObservedReplica): boolean {
  const earlier = resources.flatMap(({ replicas }) => replicas).find((replica) => replica.name === name)
  return earlier?.readiness.sinceMs === readiness.sinceMs
}

/** Whether the replicas of a resource are meant to end. */
export function isJob(rendered: Rendered, id: string): boolean {
  return isInGroup(id, 'batch') || isJobWorkload(rendered, id)
}

/**
 * Tracks the replicas that a plan has started, and checks them at every observation until the plan ends.
 *
 * A crash is a failure, unless the plan made a database unavailable. Lost readiness is a failure, unless the plan is
 * changing something that the replica may depend on. In both excused cases, the observation period restarts. It also
 * restarts for the replacement of an evicted pod.
 */
export class NewReplicas {
  readonly #rendered: Rendered
  readonly #before: Observation
  readonly #observeMs: number
  readonly #byName = new Map<string, NewReplica>()
  /** The ids of the workloads that have lost a pod meanwhile. */
  readonly #disrupted = new Set<string>()
  /** The ids of the services whose new version has served clients for a whole period. */
  readonly #proven = new Set<string>()

  constructor(rendered: Rendered, before: Observation, observeMs: number) {
    this.#rendered = rendered
    this.#before = before
    this.#observeMs = observeMs
  }

  /** The replicas in the order in which they became ready. */
  get all(): readonly NewReplica[] {
    return [...this.#byName.values()]
  }

  /** Returns the remaining observation time of a replica. */
  leftMs({ fromMs, toMs, periodMs }: NewReplica): number {
    return Math.max(0, fromMs + periodMs - toMs)
  }

  /** Shortens the period of a service's later replicas, because its first one has served clients for a whole period. */
  markProven(resource: string): void {
    this.#proven.add(resource)
  }

  /** Adds the replicas of a readiness gate that has passed, except for jobs and for those that have run long enough. */
  add(gate: OperationOf<'gate'>, { resources }: Observation, nowMs: number): void {
    if (isJob(this.#rendered, gate.resource)) return
    const periodMs = this.#proven.has(gate.resource) ? Math.min(this.#observeMs, provenVersionMs) : this.#observeMs
    for (const first of resources.find(({ id }) => id === gate.resource)?.replicas ?? []) {
      const { name, ordinal, readiness } = first
      const isInScope = gate.scope.kind !== 'replicas' || gate.scope.ordinals.includes(ordinal)
      const isOlder = ranAt(this.#before, first)
      const hasPassed = readiness.state === 'ready' || (!isOlder && readiness.condition.kind === 'crashed')
      if (!isInScope || !hasPassed || hasCondition(first, 'completed') || this.#byName.has(name)) continue
      const fromMs = isOlder ? Math.min(nowMs, readiness.sinceMs) : nowMs
      const replica = { gate, first, periodMs, fromMs, toMs: nowMs, graceUntilMs: 0 }
      if (this.leftMs(replica) > 0) this.#byName.set(name, replica)
    }
  }

  /** Forgets the replicas that an operation stops on purpose. */
  forget(operation: AnyOperation): void {
    for (const [name, { gate, first }] of this.#byName) {
      if (operation.kind === 'gate' || operation.resource !== gate.resource) continue
      if (operation.kind === 'restart-replica' && operation.name !== name) continue
      if (operation.kind === 'replace-replica' && operation.ordinal !== first.ordinal) continue
      this.#byName.delete(name)
    }
  }

  /** Returns the failure of the first replica that has not stayed up. `running` are the operations in progress. */
  judge(observation: Observation, running: readonly AnyOperation[], nowMs: number): Failure | undefined {
    const replacing = replacingPods(this.#before, observation)
    for (const id of replacing) this.#disrupted.add(id)
    const changing = [...running.map(({ resource }) => resource), ...replacing]
    for (const known of this.all) {
      if (this.#mayDependOn(known, changing)) known.graceUntilMs = nowMs + recoveryMs
      const failure = this.#track(known, observation, nowMs)
      if (failure) return failure
    }
    return undefined
  }

  /** Whether a replica may lose its readiness while these resources change. Its own workload counts only if it has peers there. */
  #mayDependOn({ gate }: NewReplica, changing: readonly string[]): boolean {
    const rolling = this.#rendered.workloads.find(({ resource }) => resource === gate.resource)?.rolling.kind
    const hasPeers = rolling === 'one-at-a-time' || rolling === 'in-turn'
    return changing.some((id) => hasPeers || id !== gate.resource)
  }

  /** Extends or restarts the period of a replica, or returns its failure. */
  #track(known: NewReplica, observation: Observation, nowMs: number): Failure | undefined {
    const sighting = this.#sightingOf(known, observation, nowMs)
    switch (sighting.state) {
      case 'stopped':
        return failureOf(known, sighting.replica, nowMs)
      case 'replaced':
        return this.#followSuccessor(known, sighting.workload, nowMs)
      case 'unseen':
        return undefined
      case 'down':
        if (!this.#lostItsStore(known.gate, sighting.replica, observation))
          return failureOf(known, sighting.replica, nowMs)
        known.first = sighting.replica
        known.fromMs = nowMs
        break
      case 'recovering':
        known.fromMs = nowMs
        break
      case 'up':
        break
    }
    known.toMs = nowMs
    return undefined
  }

  #sightingOf(known: NewReplica, { resources }: Observation, nowMs: number): Sighting {
    const { gate, first } = known
    const workload = resources.find(({ id }) => id === gate.resource)
    const stopped = workload?.stopped?.find(({ name }) => name === first.name)
    if (stopped) return { state: 'stopped', replica: stopped }
    const replica = workload?.replicas.find(({ name }) => name === first.name)
    const isGone =
      !replica || isEvicted(replica) || movesOffLostMachine(gate.resource, replica) || known.evictedAtMs !== undefined
    if (isGone && workload?.desiredReplicas !== undefined) return { state: 'replaced', workload }
    if (!replica || hasCondition(replica, 'terminating') || replica.readiness.state === 'unknown')
      return { state: 'unseen' }
    if (hasCondition(replica, 'exited') && this.leftMs(known) > 0) return { state: 'unseen' }
    if (replica.restarts > first.restarts) return { state: 'down', replica }
    // While a restart tries to add a pod, those that it has already replaced count as outdated. They still serve.
    if (replica.readiness.state === 'ready' || hasCondition(replica, 'outdated')) return { state: 'up' }
    const isExcused = replica.readiness.state !== 'failed' && nowMs < known.graceUntilMs
    return isExcused ? { state: 'recovering' } : { state: 'down', replica }
  }

  /** Tracks an evicted pod's replacement once it is ready. Returns a failure if the replacement cannot start. */
  #followSuccessor(known: NewReplica, observed: ObservedResource, nowMs: number): Failure | undefined {
    const { gate, first } = known
    const { replicas, desiredReplicas = 0, readiness } = observed
    if (readiness.state === 'unknown') return undefined
    known.evictedAtMs ??= nowMs
    if (nowMs - known.evictedAtMs > successorMs) return undefined
    known.fromMs = nowMs
    known.toMs = nowMs
    const keepsName = hasKindName(gate.resource, 'StatefulSet')
    const successor = replicas
      .filter((one) => one.digest === first.digest && !isEvicted(one))
      .findLast(({ name }) => name === first.name || (!keepsName && !this.#byName.has(name)))
    if (successor?.readiness.state === 'failed') return failureOf(known, successor, nowMs)
    const isScaledDown = successor === undefined && readiness.state === 'ready' && desiredReplicas > 0
    if (successor?.readiness.state !== 'ready' && !isScaledDown) return undefined
    this.#byName.delete(first.name)
    known.evictedAtMs = undefined
    if (successor) {
      known.first = successor
      this.#byName.set(successor.name, known)
    } else known.fromMs -= known.periodMs
    return undefined
  }

  /** Whether a replica last exited while a data store was down because of the plan, an eviction or its own startup. */
  #lostItsStore(
    { resource }: AnyOperation,
    { lastEnd, readiness }: ObservedReplica,
    observation: Observation,
  ): boolean {
    if (lastEnd === undefined || !(readiness.state === 'ready' || readiness.condition.kind === 'crashed')) return false
    const digestIn = ({ resources }: Rendered | Observation, id: string) =>
      resources.find((one) => one.id === id)?.digest
    const starting = this.#before.resources.filter((one) => one.readiness.state === 'progressing').map(({ id }) => id)
    const changed = storesBeside(this.#rendered, resource).filter(
      (id) =>
        starting.includes(id) || this.#disrupted.has(id) || digestIn(this.#rendered, id) !== digestIn(this.#before, id),
    )
    return storeAwayAt(lastEnd.atMs, changed, observation) !== undefined
  }
}

function failureOf({ gate, first }: NewReplica, replica: ObservedReplica, atMs: number): Failure {
  const { name, ordinal, restarts, readiness, lastEnd } = replica
  // The restart count rises only when the next run begins. Running out of memory is reported as a separate cause.
  const crash = crashOf(replica)
  const hasEnded = hasCondition(replica, 'exited') || (crash !== undefined && !crash.isOutOfMemory)
  const what =
    restarts > first.restarts
      ? `it ${lastEnd?.detail ?? 'was started again'}`
      : `it is no longer ready (${readiness.reason}): ${readiness.detail}`
  return {
    operation: gate.id,
    component: gate.component,
    resource: gate.resource,
    ordinals: [ordinal],
    cause: 'gate-failed',
    condition: restarts > first.restarts || hasEnded ? crashCondition : undefined,
    detail: `${name} did not stay up: ${what}`,
    hint: 'It was ready at first, but a new version must stay up for `timeouts.observeSeconds`.',
    atMs,
  }
}
