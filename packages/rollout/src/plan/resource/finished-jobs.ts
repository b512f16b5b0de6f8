import { runsForVariable } from '@windlass/interfaces/process-environment'
import { hookEventsOf, isJobObject, jobVariableOf } from '@windlass/target/object-traits'
import { isKind, withoutContentHash } from '@windlass/target/resource-id'
import { isRenamed, type ResourceStep } from '../plan-context.ts'

/**
 * Whether a job has run and is applied without running again: a rollback returns to it, someone has cleaned it up, or its
 * component is renamed. A second run of a job with outputs would deploy a second contract, while the release passes on the
 * address of the first. A second run of a chart's hook may empty the tables that it has set up.
 */
export function isFinishedJob({ context, resource, workload }: ResourceStep): boolean {
  const observed = context.observed.get(resource.id)
  const previous = context.previous?.resources.find(({ id }) => id === resource.id)
  const isComplete = observed?.readiness.state === 'ready'
  if (isJobObject(resource) && isComplete && isRenamed(context, resource)) return true
  const events = hookEventsOf(resource)
  if (events !== undefined) {
    if (!context.runsOneTimeSteps) return !events.includes('rollback')
    // The name of a hook changes whenever the hook is to run again.
    return previous !== undefined && (observed === undefined || isComplete)
  }
  if (context.sparedJobs.has(resource.id)) return true
  if (!workload?.gates.some(({ kind }) => kind === 'job-outputs')) return false
  return !context.runsOneTimeSteps || (previous?.digest === resource.digest && observed === undefined)
}

/**
 * Whether an unchanged Job runs again because a component under its `before` or `after` gets new secret values. A Secret is named
 * after its values. A job with outputs does not run for this reason.
 */
export function runsForNewSecrets({ context, resource, workload }: ResourceStep): boolean {
  if (context.sparedJobs.has(resource.id)) return false
  if (!isJobObject(resource) || context.observed.get(resource.id)?.digest !== resource.digest) return false
  if (workload === undefined || workload.gates.some(({ kind }) => kind === 'job-outputs')) return false
  const runsFor = jobVariableOf(resource, runsForVariable)?.split(' ') ?? []
  const former = new Map(context.previous?.resources.map(({ id }) => [withoutContentHash(id), id]))
  return context.rendered.resources.some(({ id, component }) => {
    const isReplaced = isKind(id, 'Secret') && (former.get(withoutContentHash(id)) ?? id) !== id
    return isReplaced && runsFor.some((version) => version.startsWith(`${component}@`))
  })
}
