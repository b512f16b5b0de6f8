import type { ResourceDifference } from '@windlass/target/difference'
import { scalingOf, unavailableLimitOf } from '@windlass/target/object-traits'
import type { Resource } from '@windlass/target/resource'
import { isKind, nameInId, objectName } from '@windlass/target/resource-id'
import type { PlanContext } from '../plan-context.ts'
import { serves } from '../replica-state.ts'

/**
 * Reviews a StatefulSet that loses replicas whose volumes Kubernetes then deletes: a rollback would bring them back empty. The
 * change of a user manifest is refused. Others have always been applied, and get a warning, as does a rollback.
 */
export function reviewScaledVolumes(context: PlanContext, resource: Resource, { from, to }: ResourceDifference): void {
  if (!isKind(resource.id, 'StatefulSet')) return
  const name = nameInId(resource.id)
  const { replicas: before = 0 } = scalingOf(from)
  const { replicas = before, deletesVolumes } = scalingOf(to)
  if (!deletesVolumes || replicas >= before) return
  const why = `StatefulSet ${name} goes from ${before} to ${replicas} replicas with \`whenScaled: Delete\`: Kubernetes deletes the volumes of the others, and no rollback brings them back`
  if (!resource.isGuest || !context.refusesRiskyChanges) context.warnings.push(`${why}.`)
  else {
    const hint = `Set \`whenScaled: Retain\`. To delete the volumes, first run \`kubectl scale statefulset ${name} --replicas ${replicas}\`.`
    context.obstacles.push({ resource: resource.id, code: 'ROLLOUT_IMMUTABLE', why, hint })
  }
}

/** Refuses an update that the controller of a StatefulSet would never begin, because stopped pods use up its `maxUnavailable`. */
export function reviewStoppedPods(context: PlanContext, { id }: Resource, { to, replicas }: ResourceDifference): void {
  const { stopped = [], replicas: running = [] } = context.observed.get(id) ?? {}
  const limit = unavailableLimitOf(to) ?? Number.POSITIVE_INFINITY
  if (replicas !== 'restart' || stopped.length < limit || !running.some(serves)) return
  const names = stopped.map(({ name }) => name)
  const why = `Kubernetes updates no pod of StatefulSet ${nameInId(id)} while ${names.join(', ')} ${names.length === 1 ? 'is' : 'are'} stopped`
  const hint = `Run \`windlass start ${names.join(' ')}\`, or raise its \`maxUnavailable\`.`
  if (context.refusesRiskyChanges) context.obstacles.push({ resource: id, code: 'ROLLOUT_IMMUTABLE', why, hint })
  else context.warnings.push(`${why}. ${hint}`)
}

/**
 * Refuses files that exchange every workload of a user manifest for others. They are usually those of a second application whose stack
 * has the same name, and would delete the first.
 */
export function reviewExchange(context: PlanContext, removed: readonly string[]): void {
  if (!context.refusesRiskyChanges || context.owned === 'take') return
  const [former, next] = [
    userManifestWorkloads(context.previous?.resources ?? []),
    userManifestWorkloads(context.rendered.resources),
  ]
  const [first] = former
  if (first === undefined || next.length === 0 || !former.every((id) => removed.includes(id))) return
  const names = former.map(objectName)
  context.obstacles.push({
    resource: first,
    code: 'ROLLOUT_NAME_TAKEN',
    why: `a stack of this name runs here already, and these files would delete all of its workloads: ${names.join(', ')}`,
    hint: 'For a second application, change `name` in the stack file. To replace the workloads, pass `--force-conflicts`; renamed ones get new, empty volumes.',
    consent: 'conflicts',
  })
}

/** Warns of the Jobs that an adoption starts: one that has set up the data may have been deleted since. */
export function reviewNewJobs({ rendered, observed, differences, warnings }: PlanContext): void {
  for (const { id, isGuest } of rendered.resources) {
    if (!isGuest || !isKind(id, 'Job') || observed.has(id) || differences.get(id)?.holder.kind === 'others') continue
    warnings.push(
      `${objectName(id)} is not in the cluster, so it runs now. If it must not run twice, remove it from the files.`,
    )
  }
}

function userManifestWorkloads(resources: readonly Resource[]): readonly string[] {
  return resources.flatMap(({ id, isGuest }) =>
    isGuest && isKind(id, 'StatefulSet', 'Deployment', 'DaemonSet') ? [id] : [],
  )
}
