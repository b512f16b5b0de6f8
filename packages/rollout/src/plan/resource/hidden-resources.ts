import type { Unverified } from '@windlass/facts/gate-state'
import type { Observation } from '@windlass/target/observation'
import type { Resource } from '@windlass/target/resource'
import { hasKindName, objectName } from '@windlass/target/resource-id'
import type { PlanContext } from '../plan-context.ts'

/** Whether the user may not list the kind of this resource, so that its state is unknown. */
export function isHidden({ hidden = [] }: Observation, id: string): boolean {
  return hidden.some((prefix) => id.startsWith(prefix))
}

/** Adds an obstacle if the release changes a hidden resource, because no gate could verify that change. */
export function reviewHidden({ previous, unproven, obstacles }: PlanContext, { id, digest }: Resource): void {
  if (!unproven.has(id) && previous?.resources.some((one) => one.id === id && one.digest === digest)) return
  obstacles.push({
    resource: id,
    code: 'ROLLOUT_KIND_HIDDEN',
    why: `${objectName(id)} would change, but you may not list objects of its kind`,
    hint: 'Use an account with more permissions. `windlass preflight` prints the Role that is needed.',
  })
}

/** Administrators usually manage these objects, and other accounts leave them out of their releases. */
const isOfAdministrators = (id: string) => hasKindName(id, 'Namespace', 'PriorityClass')

/** Warns about obsolete resources that cannot be removed because they are hidden. */
export function hiddenRemovalWarnings(observation: Observation, obsolete: readonly Resource[]): string[] {
  const names = obsolete
    .filter(({ id }) => isHidden(observation, id) && !isOfAdministrators(id))
    .map(({ id }) => objectName(id))
  return names.length === 0
    ? []
    : [`These objects are not removed, because you may not list them: ${names.join(', ')}.`]
}

/** Reports the ingresses whose routes could not be tested because they are hidden. */
export function unverifiedHiddenIngresses(observation: Observation, resources: readonly Resource[]): Unverified[] {
  return resources
    .filter(({ id }) => hasKindName(id, 'Gateway', 'Ingress') && isHidden(observation, id))
    .map(({ id }) => ({
      what: `the routes of ${objectName(id)} were not tested, because your account may not list it`,
      command: 'windlass preflight',
      kind: 'unobserved',
    }))
}
