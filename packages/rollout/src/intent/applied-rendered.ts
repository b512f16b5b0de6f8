import type { Rendered } from '@windlass/target/resource'
import { withPossibleNeeds } from '../plan/release/resource-order.ts'
import { brokenOffRelease, expectedRelease } from '../records/history.ts'
import type { ActionFacts } from './action-intent.ts'

/**
 * The release as the target has it. After a release that failed and was not rolled back, some resources are as that one
 * describes them, and others as the one before.
 */
export function appliedRendered({ releases, observation }: Pick<ActionFacts, 'releases' | 'observation'>): Rendered {
  const { resources = [], workloads = [] } = expectedRelease(releases)?.rendered ?? {}
  const later = brokenOffRelease(releases)?.rendered
  const applied = new Map(observation.resources.map(({ id, digest }) => [id, digest]))
  const changed = new Map(
    later?.resources.filter(({ id, digest }) => applied.get(id) === digest).map((resource) => [resource.id, resource]),
  )
  const kept = resources.filter(({ id }) => !changed.has(id))
  return {
    resources: withPossibleNeeds([...kept, ...changed.values()]),
    workloads: [
      ...workloads.filter(({ resource }) => !changed.has(resource)),
      ...(later?.workloads ?? []).filter(({ resource }) => changed.has(resource)),
    ],
  }
}
