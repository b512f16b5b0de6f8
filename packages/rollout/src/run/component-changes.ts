import { reloadsConfig } from '@windlass/target/process-set'
import { isJobWorkload, type Rendered } from '@windlass/target/resource'
import { processBody } from '@windlass/target/resource-body'
import { isProcessSet } from '@windlass/target/resource-id'
import type { AnyOperation, RunnablePlan } from '../plan/action-operation.ts'
import { hasEffect } from '../plan/operation-effect.ts'
import { changesOnlyBackup } from '../plan/plan-context.ts'
import { isRollingService, isScaling } from '../plan/resource/service-turns.ts'
import type { ComponentChange } from './rollout-event.ts'

/** Lists the components that a plan changes. Deleting old objects of a component that stays is no change of it. */
export function componentChanges({ operations, rendered, keptStops = [] }: RunnablePlan): readonly ComponentChange[] {
  return [...Map.groupBy(operations, ({ component }) => component)].flatMap(([component, all]) => {
    const stays = rendered.resources.some((resource) => resource.component === component)
    const changes = all
      .filter((one) => one.kind !== 'gate' && !(one.kind === 'back-up' && one.owner))
      .filter((one) => !(one.kind === 'apply' && one.hasRun) && !(one.kind === 'remove' && stays))
    if (changes.length === 0) return []
    // A quota that is lifted during a rollout has existed before.
    const isReapplied = changes.every(({ resource }) =>
      all.some((one) => one.kind === 'remove' && one.resource === resource),
    )
    const workload = rendered.workloads.find((one) => one.component === component)
    const stops = keptStops.filter(({ resource }) => resource === workload?.resource)
    const staysStopped = stops.length > 0 && stops.length === workload?.replicas
    const found = staysStopped ? 'created' : effectOf(changes, rendered)
    const effect = found === 'created' && isReapplied ? 'updated' : found
    // A stopped replica has no gates.
    const isReplaced = (effect === 'updated' || effect === 'restarted') && all.some(({ kind }) => kind === 'gate')
    const keepsRunning =
      changesOnlyBackup(changes.flatMap(({ difference }) => difference)) || changesOnlyCheckout(changes, rendered)
    const takesTurns =
      isRollingService(workload) && changes.some((one) => one.kind === 'apply' && one.replicas === 'hold')
    const isBeside = takesTurns && workload?.replicas === 1
    const hasOutage =
      isReplaced && !keepsRunning && !isBeside && changes.some((one) => replacesAllProcesses(one, rendered))
    // Objects that only Windlass needs, such as the record of `--set`, are deleted beside those that it hands back.
    const removals = changes.filter((one) => one.kind === 'remove')
    const isHandedBack =
      (removals.length === changes.length && removals.some(({ givesBack }) => givesBack)) || undefined
    return {
      component,
      replicas: chosenReplicas(changes, rendered),
      effect: effect === 'updated' ? effectOfRestore(changes) : effect,
      operations: all.length,
      hasOutage,
      isHandedBack,
    }
  })
}

/** Whether an unchanged build comes from another checkout. It runs in its release directory, so it does not restart. */
function changesOnlyCheckout(changes: readonly AnyOperation[], { resources }: Rendered): boolean {
  return changes.every(({ resource, difference }) => {
    const isBuilt = processBody(resources.find(({ id }) => id === resource)?.body).prepare !== undefined
    return isBuilt && difference.length === 1 && difference[0]?.path === 'directory'
  })
}

function chosenReplicas(changes: readonly AnyOperation[], { workloads }: Rendered): readonly string[] | undefined {
  const names = changes.flatMap((one) => {
    if (one.kind === 'restart-replica') return one.name
    return one.kind === 'stop-replicas' || one.kind === 'start-replicas' ? one.replicas.map(({ name }) => name) : []
  })
  const own = workloads.filter(({ component }) => component === changes[0]?.component)
  const isWhole = new Set(names).size === own.reduce((total, { replicas }) => total + replicas, 0)
  return names.length === 0 || isWhole ? undefined : [...new Set(names)]
}

function effectOf(changes: readonly AnyOperation[], rendered: Rendered): ComponentChange['effect'] {
  const areAll = (kind: AnyOperation['kind']) => changes.every((one) => one.kind === kind)
  if (areAll('remove')) return 'removed'
  if (areAll('stop-replicas')) return 'stopped'
  if (changes.some((one) => one.kind === 'apply' && one.joins)) return 'adopted'
  if (changes.every(({ resource }) => isJobWorkload(rendered, resource))) return 'done'
  if (areAll('start-replicas')) return 'started'
  if (changes.every((one) => hasEffect(one, 'create')))
    return rendered.workloads.some(({ component }) => component === changes[0]?.component) ? 'started' : 'created'
  return areAll('restart-replica') || areAll('replace-replica') ? 'restarted' : 'updated'
}

/** Tells the data that a restore replaces, and the clients that it stops and starts, from an update. */
function effectOfRestore(changes: readonly AnyOperation[]): ComponentChange['effect'] {
  if (changes.some(({ kind }) => kind === 'fill-volumes' || kind === 'exchange-volumes')) return 'restored'
  return changes.every(({ kind }) => kind === 'stop-replicas' || kind === 'start-replicas') ? 'restarted' : 'updated'
}

function replacesAllProcesses(operation: AnyOperation, { workloads, resources }: Rendered): boolean {
  const { kind, resource, difference } = operation
  const isReloaded = kind === 'apply' && difference.every(({ path }) => path.startsWith('config.apps.'))
  if (isReloaded && reloadsConfig(resources.find(({ id }) => id === resource)?.body)) return false
  const workload = workloads.find((one) => one.resource === resource)
  const hasNoTurns = operation.kind === 'apply' && operation.replicas === 'all' && isRollingService(workload)
  const isAtOnce = workload?.replicas === 1 || (kind === 'apply' && workload?.rolling.kind === 'together') || hasNoTurns
  const replacesLastReplica = workload?.replicas === 1 && !difference.every(isScaling)
  return isAtOnce && isProcessSet(resource) && (replacesLastReplica || !difference.some(isScaling))
}
