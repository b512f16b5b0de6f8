import { whyPodsAreHeld } from '@windlass/target/object-traits'
import type { Resource } from '@windlass/target/resource'
import type { ResourceStep } from './plan-context.ts'

/** Whether the pods of a workload take variables or files from the resource `id`, a ConfigMap or Secret. */
export function readsSettings({ body }: Resource, id: string): boolean {
  const [, kind, name] = /^v1\/(ConfigMap|Secret)\/(.+)$/.exec(id) ?? []
  return kind !== undefined && name !== undefined && refersTo(body, kind, name)
}

function refersTo(part: unknown, kind: string, name: string): boolean {
  if (typeof part !== 'object' || part === null) return false
  const reference = kind === 'Secret' ? /^secret(Ref|KeyRef)?$/ : /^configMap(Ref|KeyRef)?$/
  return Object.entries(part).some(([field, value]) =>
    reference.test(field) ? (value?.name ?? value?.secretName) === name : refersTo(value, kind, name),
  )
}

/**
 * The ordinals of the crashing pods of an unchanged adopted workload whose settings the plan changes. That may be their repair,
 * which the kubelet would try only minutes later. The highest comes first, because a replacement renumbers the younger pods.
 */
export function crashingOnOldSettings({ context, resource, workload }: ResourceStep): readonly number[] {
  const observed = context.observed.get(resource.id)
  if (
    workload ||
    !/^apps\/v1\/(Deployment|StatefulSet|DaemonSet)\//.test(resource.id) ||
    observed?.digest !== resource.digest
  )
    return []
  // The successor of a held pod could get a template that its owner has not released to it.
  if (whyPodsAreHeld(resource.body) !== undefined) return []
  const crashing = observed.replicas.filter(({ readiness }) => /^(CrashLoop|OOMKilled)$/.test(readiness.reason))
  const isNewSetting = ({ id, digest }: Resource) =>
    context.observed.get(id)?.digest !== digest && readsSettings(resource, id)
  if (crashing.length === 0 || !context.rendered.resources.some(isNewSetting)) return []
  return crashing.map(({ ordinal }) => ordinal).toReversed()
}
