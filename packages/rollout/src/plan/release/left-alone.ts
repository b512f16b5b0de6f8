import type { Resource } from '@windlass/target/resource'
import type { PlanContext } from '../plan-context.ts'
import { planResource } from '../resource/plan-resource.ts'

/** Lists the resources that a deploy would repair or reset, but that lie outside a change of single components. */
export function leftAlone(context: PlanContext): readonly Resource[] {
  const { only, previous, rendered } = context
  if (only === undefined || previous === undefined) return []
  const changed = rendered.resources
    .filter(
      ({ id, digest }) =>
        context.rerunJobs.includes(id) || !previous.resources.some((one) => one.id === id && one.digest === digest),
    )
    .map(({ component }) => component)
  return rendered.resources.filter((resource) => {
    if (only.includes(resource.component) || changed.includes(resource.component)) return false
    const workload = rendered.workloads.find((one) => one.resource === resource.id)
    const trial = { ...context, warnings: [], obstacles: [] }
    return planResource({ context: trial, resource, workload, after: [] }).operations.some(
      ({ kind }) => kind !== 'gate',
    )
  })
}

export function leftAloneWarnings(resources: readonly Resource[]): readonly string[] {
  return [...new Set(resources.map(({ component }) => component))].map(
    (component) => `${component} does not run as its release describes, and is left as it is. A deploy would reset it.`,
  )
}
