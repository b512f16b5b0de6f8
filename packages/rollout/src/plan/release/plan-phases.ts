import type { Resource } from '@windlass/target/resource'
import { isInGroup, isKind } from '@windlass/target/resource-id'
import { withPredecessors } from '../operation-graph.ts'
import type { Operation } from '../plan.ts'
import type { PlanContext } from '../plan-context.ts'
import { serves } from '../replica-state.ts'
import { planResource } from '../resource/plan-resource.ts'
import { autoscalerPrerequisites } from './autoscalers.ts'
import { makeRoom, roomFirst, shrinks } from './make-room.ts'
import { orderResources, phaseIndex } from './resource-order.ts'
import { type ServiceOrder, serviceOrderOf } from './service-order.ts'

/** A part of a plan, with the ids of the operations for which the next part waits. */
export interface PlanPart {
  readonly operations: readonly Operation[]
  readonly last: readonly string[]
}

interface PhaseExceptions {
  /** The ids of the resources that are planned elsewhere, or not at all. */
  readonly skipped: ReadonlySet<string | undefined>
  /** The ids of the resources that wait neither for an earlier phase nor for what they need. */
  readonly immediate: ReadonlySet<string | undefined>
}

/** Plans the desired resources phase by phase. `stopped` has the ids of the resources that are removed to make room for them. */
export function planPhases(
  context: PlanContext,
  { skipped, immediate }: PhaseExceptions,
): PlanPart & { readonly stopped: ReadonlySet<string>; readonly followsCallers: readonly string[] } {
  const workloads = new Map(context.rendered.workloads.map((workload) => [workload.resource, workload]))
  const serviceOrder = serviceOrderOf(context)
  const order = new PhaseOrder(serviceOrder)
  const operations: Operation[] = []
  /** Maps the id of a resource that is stopped to make room for another one to its removal. */
  const stops = new Map<string, readonly string[]>()

  for (const resource of withChainsInTurn(context)) {
    order.enter(phaseIndex(resource))
    if (skipped.has(resource.id)) continue
    const usual = immediate.has(resource.id) ? [] : order.prerequisitesOf(resource)
    const prerequisites = autoscalerPrerequisites(context, resource, operations) ?? usual
    const begun = [...prerequisites, ...(stops.get(resource.id) ?? [])]
    const { removals, after } = makeRoom({ context, resource, after: begun, exits: order.exits })
    for (const removal of removals) {
      stops.set(removal.resource, [removal.id])
      context.observed.delete(removal.resource)
    }
    const workload = workloads.get(resource.id)
    const planned = planResource({ context, resource, workload, after })
    const givesRoom =
      context.restoresServiceFirst && workload && shrinks(workload, context.observed.get(resource.id), context.previous)
    operations.push(...removals, ...(givesRoom ? roomFirst(planned.operations, after) : planned.operations))
    if (planned.operations.length > 0) order.addChanged(resource, planned.exits)
    else order.addUnchanged(resource)
  }
  const inTurn = withServicesInTurn(context, operations, serviceOrder.services)
  const followsCallers = context.rendered.resources
    .filter(({ id }) => context.restoresServiceFirst && serviceOrder.services.has(id))
    .filter(({ id, component }) => !isAtFault(context, { resource: id, component }))
    .map(({ id }) => id)
  return { operations: inTurn, last: order.last, stopped: new Set(stops.keys()), followsCallers }
}

/** Tracks which operations a resource waits for: those of what it needs in its own phase, or else all of the phase before. */
class PhaseOrder {
  /** Maps the id of a resource to the operations that must finish before its dependents start. */
  readonly exits = new Map<string, readonly string[]>()
  readonly #services: ServiceOrder
  /** Maps the id of a resource to the operations of its own phase that it waits for. */
  readonly #awaited = new Map<string, readonly string[]>()
  #phase = -1
  #phaseExits = new Set<string>()
  #barrier: readonly string[] = []
  /** Whether an operation of this phase may finish before the earlier phases have. */
  #hasUnphased = false

  constructor(services: ServiceOrder) {
    this.#services = services
  }

  /** The operations after which all phases so far have ended. */
  get last(): readonly string[] {
    return this.#phaseExits.size > 0 ? this.#withBarrier([...this.#phaseExits]) : this.#barrier
  }

  enter(phase: number): void {
    if (phase === this.#phase) return
    this.#barrier = this.last
    this.#phase = phase
    this.#phaseExits = new Set()
    this.#hasUnphased = false
  }

  prerequisitesOf(resource: Resource): readonly string[] {
    const own = this.#services.unphased.get(resource.id)
    if (own) return [...new Set(own.flatMap((id) => this.exits.get(id) ?? []))].toSorted()
    const needed = this.#neededInPhase(resource)
    return needed.length > 0 ? this.#withBarrier([...new Set(needed)].toSorted()) : this.#barrier
  }

  addChanged(resource: Resource, exits: readonly string[]): void {
    this.#awaited.set(resource.id, this.#neededInPhase(resource))
    this.exits.set(resource.id, exits)
    for (const exit of exits) this.#phaseExits.add(exit)
    this.#hasUnphased ||= this.#services.unphased.has(resource.id)
  }

  /** Lets the dependents of an unchanged resource wait for the operations that it would have waited for. */
  addUnchanged(resource: Resource): void {
    const awaited = this.#neededInPhase(resource)
    this.#awaited.set(resource.id, awaited)
    this.exits.set(resource.id, awaited)
  }

  #neededInPhase(resource: Resource): readonly string[] {
    return resource.needs
      .flatMap((id) => (this.#services.passesBy(resource, id) ? this.#awaited : this.exits).get(id) ?? [])
      .filter((id) => this.#phaseExits.has(id))
  }

  #withBarrier(ofPhase: readonly string[]): readonly string[] {
    return this.#hasUnphased ? [...this.#barrier, ...ofPhase] : ofPhase
  }
}

/**
 * The resources in their order, where adopted nodes that change wait for each other. Their sets may be the two clients of
 * the same nodes, or one validator each, and no quorum counts across them. A rollback begins with the set that was changed
 * last, which is the one that failed.
 */
function withChainsInTurn({ rendered, observed, restoresServiceFirst }: PlanContext): readonly Resource[] {
  const ordered = orderResources(rendered.resources)
  const gated = new Set(rendered.workloads.map(({ resource }) => resource))
  const changes = ({ id, digest }: Resource) => {
    const seen = observed.get(id)
    return seen !== undefined && [seen, ...seen.replicas].some((one) => one.digest !== digest)
  }
  const sets = ordered.filter((resource) => resource.isGuest && gated.has(resource.id) && changes(resource))
  if (sets.length < 2) return ordered
  const needs = new Map(ordered.map((resource) => [resource.id, resource.needs]))
  const waitsFor = (id: string, other: string, seen = new Set<string>()): boolean =>
    id === other || (!seen.has(id) && (needs.get(id) ?? []).some((need) => waitsFor(need, other, seen.add(id))))
  const turns = restoresServiceFirst ? sets.toReversed() : sets
  for (const [index, next] of turns.entries()) {
    const before = turns[index - 1]
    if (before?.phase === next.phase && !waitsFor(before.id, next.id)) needs.set(next.id, [...next.needs, before.id])
  }
  return orderResources(ordered.map((resource) => ({ ...resource, needs: needs.get(resource.id) ?? [] })))
}

/**
 * Shares scarce room among services that would change at once. The one at fault starts first, and if a quota has room for only some
 * extra pods, the others take turns. In a rollback, callers get the first turns.
 */
function withServicesInTurn(
  context: PlanContext,
  planned: readonly Operation[],
  services: ReadonlySet<string>,
): readonly Operation[] {
  const { rendered, observed, previous } = context
  // A workload that shrinks frees room, which the others may need.
  const shrinking = rendered.workloads.filter((one) => shrinks(one, observed.get(one.resource), previous))
  const isServiceChange = ({ kind, resource }: Operation) =>
    kind === 'apply' &&
    isKind(resource, 'Deployment') &&
    services.has(resource) &&
    !shrinking.some((one) => one.resource === resource)
  if (planned.filter(isServiceChange).length < 2) return planned

  const faulty = planned.find((one) => isServiceChange(one) && isAtFault(context, one))
  const first = withPredecessors(planned, ({ resource }) => resource === faulty?.resource)
  const lanes = Math.max(1, context.observation.roomForUpdates ?? Number.POSITIVE_INFINITY)
  const unordered = planned.filter(isServiceChange)
  const callersFirst = context.restoresServiceFirst && lanes < unordered.length ? unordered.toReversed() : []
  const turns = callersFirst.flatMap((change) => withPredecessors(planned, (one) => one.resource === change.resource))
  const operations = [...new Set([...first, ...turns, ...planned])]
  const changes = operations.filter(isServiceChange)
  // The scheduler places pods in the order of their creation. No service waits for more than this one request, though.
  const startsAtOnce =
    faulty && first.every(({ resource }) => resource === faulty.resource || !isInGroup(resource, 'apps', 'batch'))
  return operations.map((operation) => {
    const turn = changes.indexOf(operation)
    if (turn <= 0) return operation
    const before = changes[turn - lanes]
    const ofLane = before ? operations.findLast(({ resource }) => resource === before.resource) : undefined
    const awaited = [ofLane?.id ?? [], startsAtOnce ? faulty.id : []].flat()
    return { ...operation, after: [...new Set([...operation.after, ...awaited])] }
  })
}

/** Whether a rollback undoes a failure of this service, or it does not serve. */
function isAtFault(
  { restoresServiceFirst, faultyComponent, observed }: PlanContext,
  { resource, component }: Pick<Operation, 'resource' | 'component'>,
): boolean {
  if (!restoresServiceFirst) return false
  if (faultyComponent !== undefined) return component === faultyComponent
  const { readiness, replicas = [] } = observed.get(resource) ?? {}
  return readiness?.state === 'failed' || !replicas.some(serves)
}
