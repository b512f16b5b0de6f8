import type { Resource, Workload } from '@windlass/target/resource'
import { isInGroup } from '@windlass/target/resource-id'
import type { Operation } from '../plan.ts'
import type { PlanContext } from '../plan-context.ts'
import { replicaCount } from '../replica-state.ts'

/*
 * The gates of a workload wait for a number of replicas that a running autoscaler controls. So the autoscaler must get its new
 * limits, or be removed, before those gates can pass.
 */

/**
 * Returns the planned operations that the autoscaler of a running workload waits for: only the workload's apply, so that added
 * replicas get the new revision. Returns `undefined` for any other resource, or if the workload does not change.
 */
export function autoscalerPrerequisites(
  { observed }: PlanContext,
  { id, needs }: Resource,
  planned: readonly Operation[],
): readonly string[] | undefined {
  if (!isInGroup(id, 'autoscaling')) return undefined
  const workload = needs.find((need) => isInGroup(need, 'apps') && observed.has(need))
  const operations = planned.filter(({ resource }) => resource === workload)
  const apply = operations.find(({ kind }) => kind === 'apply')
  return apply ? [apply.id] : operations[0]?.after
}

/** Puts the removals of autoscalers before all other operations. */
export function afterAutoscalerRemovals(removals: readonly Operation[], operations: readonly Operation[]): Operation[] {
  const after = removals.map(({ id }) => id)
  // Operations of the removal phase are postponed until the release is verified.
  const first = removals.map((removal) => ({ ...removal, phase: 'infrastructure' }))
  return [...first, ...operations.map((one) => (one.after.length > 0 ? one : { ...one, after }))]
}

/** Warns that a lower minimum removes no replica by itself. */
export function lowerMinimumWarnings({ rendered, previous, observed }: PlanContext): string[] {
  const minimumBefore = ({ resource }: Workload) =>
    previous?.workloads.find((one) => one.resource === resource)?.replicas ?? 0
  return rendered.workloads.flatMap((workload) => {
    const { component, resource, replicas: minimum } = workload
    const count = replicaCount(workload, observed.get(resource))
    if (count <= minimum || minimumBefore(workload) <= minimum) return []
    return `${component} keeps ${count} replicas for now. Its autoscaler scales down to ${minimum} when the load allows.`
  })
}
