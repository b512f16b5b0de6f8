import type { ObservedResource } from '@windlass/target/observation'
import type { Rendered, Workload } from '@windlass/target/resource'
import type { Operation } from '../plan.ts'
import { type PlanContext, type ResourceStep, subjectOf } from '../plan-context.ts'
import type { PlanStrategy } from '../plan-strategy.ts'
import { planResource } from '../resource/plan-resource.ts'
import { duplicateRoutes } from '../transition/duplicate-routes.ts'
import { planRemovals } from './plan-removal.ts'

/**
 * Plans the removal of existing resources that use what `resource` is to get, such as a key or a port, and
 * returns it with the operations that the resource then waits for.
 *
 * One that is still wanted is created again in its turn. If it was planned before, it has moved already, and if it must
 * keep its quorum, it is not stopped as a whole.
 */
export function makeRoom(
  options: Omit<ResourceStep, 'workload'> & {
    /** Maps the id of an already planned resource to the operations after which it is in its wanted state. */
    readonly exits: ReadonlyMap<string, readonly string[]>
  },
): { readonly removals: readonly Operation[]; readonly after: readonly string[] } {
  const { context, resource, after, exits } = options
  const { observation, observed, rendered, previous, leftovers } = context
  // A resource that passes a key on and is planned first ends in its own turn.
  const collisions = [...(context.collisions ?? []), ...duplicateRoutes(context, resource)].filter(
    ({ wanted, present, mustEnd }) =>
      (wanted === resource.id || (mustEnd && present === resource.id)) && observed.has(present),
  )
  if (collisions.length === 0) return { removals: [], after }
  const moved = collisions.flatMap(({ present }) => exits.get(present) ?? [])
  const inTheWay = new Map(
    collisions
      .filter(({ present }) => !exits.has(present) && mayStop(present, context))
      .map((one) => [one.present, one]),
  )
  const removals = [...inTheWay.values()].flatMap(({ present, because }) =>
    planRemovals({
      ids: [present],
      known: [...leftovers, ...(previous?.resources ?? [])],
      rendered: rendered.resources,
      observation,
      after,
      volumes: 'keep',
      replicas: context.recreate ? 'give-up-lost' : undefined,
      reason: `is stopped first, because ${because}`,
    }).map((removal) => ({ ...removal, phase: resource.phase })),
  )
  return { removals, after: [...new Set([...after, ...removals.map(({ id }) => id), ...moved])] }
}

function mayStop(id: string, { rendered, keptIds, adopted, consents }: PlanContext): boolean {
  if (adopted.has(id)) return false
  if (!rendered.resources.some((resource) => resource.id === id)) return !keptIds.has(id)
  const workload = rendered.workloads.find(({ resource }) => resource === id)
  return consents.has('quorum-loss') || workload?.rolling.kind !== 'one-at-a-time' || workload.replicas === 1
}

/**
 * Adds a quota that has no room for the old and the new replicas together to a plan: it is applied after `last`. If the
 * plan may start replicas, the present quota is removed first.
 */
export function withQuotaLast(
  context: PlanContext,
  operations: readonly Operation[],
  last: readonly string[],
): readonly Operation[] {
  const { observation, observed, rendered } = context
  const resource = rendered.resources.find(({ id }) => id === observation.tightQuota)
  if (resource === undefined) return operations
  const starts = operations.some(({ kind }) => kind === 'apply' || kind === 'replace-replica')
  const lifted = planRemovals({
    ids: starts && observed.delete(resource.id) ? [resource.id] : [],
    known: [],
    rendered: rendered.resources,
    observation,
    after: [],
    volumes: 'keep',
    reason: 'is lifted while old and new replicas run together',
  }).map((removal) => ({ ...removal, phase: resource.phase }))
  const first = lifted.map(({ id }) => id)
  const applied = planResource({ context, resource, workload: undefined, after: last }).operations
  const returns = lifted.length > 0 && { reason: `${subjectOf(context, resource)} is applied again` }
  return [
    ...lifted,
    ...operations.map((operation) => (operation.after.length > 0 ? operation : { ...operation, after: first })),
    ...applied.map((operation) => ({ ...operation, ...returns, phase: 'quota' })),
  ]
}

/** Whether a workload gets fewer replicas than it has, or than the previous release wanted. */
export function shrinks(
  workload: Workload,
  observed: ObservedResource | undefined,
  previous: Rendered | undefined,
): boolean {
  if (workload.rolling.kind === 'one-at-a-time' || observed === undefined) return false
  const before = previous?.workloads.find(({ resource }) => resource === workload.resource)?.replicas ?? 0
  return Math.max(before, observed.replicas.length) > workload.replicas
}

/** Whether the removal of a resource starts the plan: in a rollback, a failed one only takes capacity from others. */
export function isRemovedFirst(strategy: PlanStrategy, observed: ObservedResource | undefined): boolean {
  return strategy.restoresServiceFirst && observed?.readiness.state === 'failed'
}

/**
 * Lets a resource be applied at once, without waiting for its dependencies; its gates still wait for them.
 *
 * In a rollback, a workload that shrinks frees capacity (a quota, a node) that others may need to be updated at all.
 */
export function roomFirst(operations: readonly Operation[], after: readonly string[]): readonly Operation[] {
  const [first, ...rest] = operations
  if (first?.kind !== 'apply') return operations
  const waiting = rest.map((operation) =>
    operation.after.includes(first.id)
      ? { ...operation, after: [...new Set([...operation.after, ...after])].toSorted() }
      : operation,
  )
  return [{ ...first, after: [] }, ...waiting]
}
