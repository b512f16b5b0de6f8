import type { ResourceDifference } from '@windlass/target/difference'
import { whyPodsAreHeld } from '@windlass/target/object-traits'
import type { Resource } from '@windlass/target/resource'
import type { PlanContext } from '../plan-context.ts'

/**
 * Reviews a workload of manifests or a chart whose controller does not give a new pod template to all pods. The gates would judge
 * the old pods, and a template that never ran would become the one that rollbacks return to. So the change of a user manifest is refused,
 * unless it is not to be verified. Others have always been applied, and get a warning.
 */
export function reviewHeldPods(context: PlanContext, resource: Resource, difference: ResourceDifference): void {
  const { id, body, isGuest } = resource
  const { replicas, way, holder, to } = difference
  const [, kind, name] = /^apps\/v1\/(\w+)\/(.+)$/.exec(id) ?? []
  const pods = holder.kind === 'others' ? holder.pods : context.observed.get(id)?.replicas.length
  if (kind === undefined || !pods || replicas !== 'restart' || way.kind === 'recreate') return
  const held = whyPodsAreHeld(body) ?? whyPodsAreHeld(to)
  if (held === undefined) return
  const why = `${kind} ${name} ${held} would not be replaced, so the change is not verified on them`
  if (!isGuest || context.gates === 'none' || !context.refusesRiskyChanges) {
    context.warnings.push(`${why}. They get it later, without gates.`)
    return
  }
  const gated = kind === 'StatefulSet' ? ', or name it under `chains` if its pods are nodes' : ''
  const hint = `Remove that setting${gated}. To replace the pods yourself, deploy with \`--wait=false\`, then run \`windlass verify\`.`
  context.obstacles.push({ resource: id, code: 'ROLLOUT_PODS_HELD', why, hint })
}
