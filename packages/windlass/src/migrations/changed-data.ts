import { migratingResources } from '@windlass/rollout/migrations'
import type { Plan } from '@windlass/rollout/plan'
import { originalNameOf } from '@windlass/stack/former-name'
import type { Stack } from '@windlass/stack/stack'
import type { DescribedRelease } from '@windlass/target/holders-of'
import { isJobWorkload, type Rendered } from '@windlass/target/resource'

/** The components whose data a plan may change in a way that the running programs cannot read, each with the reason. */
export function changedData({ components }: Stack, { operations, rendered }: Plan): ReadonlyMap<string, string> {
  const running = operations.filter((operation) => operation.kind !== 'apply' || !operation.hasRun)
  const reasons = running.flatMap(({ kind, component: by, resource, safety }): [string, string][] => {
    const component = components[by]
    if (component?.kind === 'chain' && component.client !== 'windlass' && safety === 'needs-snapshot')
      return [[by, 'its new client may convert the database']]
    if (kind === 'apply' && resource.startsWith('processes/') && (component?.kind ?? 'compose') === 'compose')
      return neededByComposeJob(rendered, resource).map((used) => [used, `${by} may migrate its data`])
    if (component?.kind !== 'job' || kind !== 'apply' || component.schedule !== undefined) return []
    if (!resource.startsWith('batch/v1/Job/') && resource !== `processes/${originalNameOf({ components }, by)}`)
      return []
    const isTest = component.after.some((tested) => components[tested]?.kind !== 'database')
    if (isTest && component.before.length === 0) return []
    return [...component.needs, ...component.talksTo, ...component.after]
      .filter((used) => components[used]?.kind !== 'chain')
      .map((used) => [used, `${by} may migrate its data`])
  })
  return new Map(reasons)
}

/** Returns the components that the resource `id` depends on if it is a job, except for chains and other jobs. */
function neededByComposeJob(rendered: Rendered, id: string): readonly string[] {
  const job = rendered.resources.find((resource) => resource.id === id && isJobWorkload(rendered, id))
  return rendered.workloads
    .filter(({ resource }) => job?.needs.includes(resource) && !isJobWorkload(rendered, resource))
    .filter(({ gates }) => gates.every(({ kind }) => kind !== 'chain'))
    .map(({ component }) => component)
}

/** Returns the ids of the local databases and compose services that may convert their data. */
export function changedStores(
  stack: Stack,
  { rendered, operations }: Plan,
  current: DescribedRelease,
): ReadonlySet<string> {
  const migrating = migratingResources({ rendered, description: stack }, current)
  const changed = rendered.resources.filter(
    ({ id, component }) =>
      id.startsWith('processes/') &&
      ['compose', 'database'].includes(stack.components[component]?.kind ?? 'compose') &&
      operations.some(({ kind, resource }) => kind === 'apply' && resource === id),
  )
  const withNewCode = operations
    .filter(({ difference }) => difference.some(({ path }) => path.startsWith('file ')))
    .map(({ resource }) => resource)
  return new Set(changed.filter((one) => migrating.includes(one) || withNewCode.includes(one.id)).map(({ id }) => id))
}
