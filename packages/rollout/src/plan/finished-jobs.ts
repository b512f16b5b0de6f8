import { runsForVariable } from '@windlass/contract/process-environment'
import type { Resource } from '@windlass/target/resource'
import { isRenamed, type ResourceStep } from './plan-context.ts'
import { withoutContentHash } from './secrets.ts'

/**
 * Whether a job has run and is applied without running again: a rollback returns to it, someone has cleaned it up, or its
 * component is renamed. A second run of a job with outputs would deploy a second contract, while the release passes on the
 * address of the first. A second run of a chart's hook may empty the tables that it has set up.
 */
export function isFinishedJob({ context, resource, workload }: ResourceStep): boolean {
  const observed = context.observed.get(resource.id)
  const previous = context.previous?.resources.find(({ id }) => id === resource.id)
  const isRollback = context.intent.kind === 'rollback'
  const isComplete = observed?.readiness.state === 'ready'
  if (isJobObject(resource) && isComplete && isRenamed(context, resource)) return true
  const events = hookEventsOf(resource)
  if (events !== undefined) {
    if (isRollback) return !events.includes('rollback')
    // The name of a hook changes whenever the hook is to run again.
    return previous !== undefined && (observed === undefined || isComplete)
  }
  if (!workload?.gates.some(({ kind }) => kind === 'job-outputs')) return false
  return isRollback || (previous?.digest === resource.digest && observed === undefined)
}

function isJobObject({ id }: Resource): boolean {
  return id.startsWith('batch/v1/Job/')
}

/** The events of a hook that Windlass has made from a chart, and named after its content; `undefined` for other resources. */
function hookEventsOf(resource: Resource): string | undefined {
  if (!isJobObject(resource) || !/-[0-9a-f]{8}$/.test(resource.id)) return undefined
  const { metadata } = resource.body as { readonly metadata?: { readonly annotations?: Record<string, string> } }
  return metadata?.annotations?.['helm.sh/hook']
}

interface JobBody {
  readonly spec: { template: { spec: { containers: { env?: { name: string; value?: string }[] }[] } } }
}

/**
 * Whether an unchanged Job runs again because a component under its `before` or `after` gets new secret values. A Secret is named
 * after its values. A job with outputs does not run for this reason.
 */
export function runsForNewSecrets({ context, resource, workload }: ResourceStep): boolean {
  if (!isJobObject(resource) || context.observed.get(resource.id)?.digest !== resource.digest) return false
  if (workload === undefined || workload.gates.some(({ kind }) => kind === 'job-outputs')) return false
  const variables = (resource.body as Partial<JobBody>).spec?.template.spec.containers.flatMap(({ env = [] }) => env)
  const runsFor = variables?.find(({ name }) => name === runsForVariable)?.value?.split(' ') ?? []
  const former = new Map(context.previous?.resources.map(({ id }) => [withoutContentHash(id), id]))
  return context.rendered.resources.some(({ id, component }) => {
    const isReplaced = id.startsWith('v1/Secret/') && (former.get(withoutContentHash(id)) ?? id) !== id
    return isReplaced && runsFor.some((version) => version.startsWith(`${component}@`))
  })
}
