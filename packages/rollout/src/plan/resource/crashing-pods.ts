import { crashOf } from '@windlass/target/condition'
import { whyPodsAreHeld } from '@windlass/target/object-traits'
import { readsSettings } from '@windlass/target/pod-traits'
import type { Resource } from '@windlass/target/resource'
import { isKind } from '@windlass/target/resource-id'
import type { ResourceStep } from '../plan-context.ts'

/**
 * The ordinals of the crashing pods of an unchanged adopted workload whose settings the plan changes. That may be their repair,
 * which the kubelet would try only minutes later. The highest comes first, because a replacement renumbers the younger pods.
 */
export function crashingOnOldSettings({ context, resource, workload }: ResourceStep): readonly number[] {
  const observed = context.observed.get(resource.id)
  if (
    workload ||
    !isKind(resource.id, 'Deployment', 'StatefulSet', 'DaemonSet') ||
    observed?.digest !== resource.digest
  )
    return []
  // The successor of a held pod could get a template that its owner has not released to it.
  if (whyPodsAreHeld(resource.body) !== undefined) return []
  const crashing = observed.replicas.filter((replica) => crashOf(replica)?.phase === 'looping')
  const isNewSetting = ({ id, digest }: Resource) =>
    context.observed.get(id)?.digest !== digest && readsSettings(resource, id)
  if (crashing.length === 0 || !context.rendered.resources.some(isNewSetting)) return []
  return crashing.map(({ ordinal }) => ordinal).toReversed()
}
