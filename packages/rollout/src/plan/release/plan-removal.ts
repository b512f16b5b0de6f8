import type { Observation } from '@windlass/target/observation'
import { phases, type Resource } from '@windlass/target/resource'
import { objectName } from '@windlass/target/resource-id'
import type { Operation, Plan } from '../plan.ts'

/** Phase of removals in events and descriptions. They follow all phases. */
export const removalPhase = 'removal'

/** A plan that removes resources in reverse order of phases and needs. */
export function planRemoval(options: {
  readonly ids: readonly string[]
  readonly observation: Observation
  /** Resources of the releases that ran or started to; they determine the order. */
  readonly known: readonly Resource[]
  readonly volumes: 'keep' | 'delete'
  readonly adopted?: ReadonlySet<string>
  readonly leaves?: boolean | undefined
}): Plan {
  const ids = [...new Set(options.ids)].toSorted()
  return {
    intent: { kind: 'remove' },
    ends: 'verified',
    rendered: { resources: [], workloads: [] },
    operations: planRemovals({ ...options, ids, rendered: [], after: [], reason: 'is removed' }),
    warnings: [],
    obstacles: [],
    failedBefore: new Map(),
  }
}

/**
 * Removals of `ids`: dependents go before the resources that they need, later phases before earlier ones.
 *
 * A resource that no known release contained is removed first, since nothing is known to depend on it. If releases
 * disagree about a resource, the first one in `known` counts.
 */
export function planRemovals(options: {
  readonly ids: readonly string[]
  readonly known: readonly Resource[]
  /** Resources that stay or are created. */
  readonly rendered: readonly Resource[]
  readonly observation: Observation
  readonly after: readonly string[]
  readonly volumes: 'keep' | 'delete'
  readonly replicas?: 'give-up-lost' | undefined
  readonly reason: string
  /** Ids of adopted resources that no successful release has contained: they are restored instead of removed. */
  readonly adopted?: ReadonlySet<string>
  /** Whether they are let go of on request, and not because their release failed. */
  readonly leaves?: boolean | undefined
}): Operation[] {
  const { ids, known, rendered, observation, volumes, replicas, reason, adopted } = options
  const resourceOf = (id: string) => known.find((resource) => resource.id === id)
  const componentOf = (id: string) =>
    resourceOf(id)?.component ?? observation.resources.find((seen) => seen.id === id)?.component ?? id
  const objects = Map.groupBy(ids, componentOf)
  const staying = new Set(rendered.map(({ component }) => component))
  const subject = (id: string) => {
    const component = componentOf(id)
    const isWhole = objects.get(component)?.length === 1 && !staying.has(component)
    return isWhole ? component : objectName(id)
  }
  const rank = (id: string) => {
    const resource = resourceOf(id)
    return resource ? phases.indexOf(resource.phase) : phases.length
  }
  const given = options.leaves ? 'stays, outside of any release' : 'existed before and is restored'
  const operations: Operation[] = []
  let barrier = options.after
  for (let level = phases.length; level >= 0; level--) {
    const levelIds = ids.filter((id) => rank(id) === level)
    const removals = dependentsFirst(levelIds, resourceOf).map(({ id, dependents }): Operation => {
      const restores = adopted?.has(id) ?? false
      const end = resourceOf(id)?.stays ? 'is kept, outside of any release' : reason
      return {
        id: removalId(id),
        kind: 'remove',
        component: componentOf(id),
        resource: id,
        phase: removalPhase,
        after: dependents.length > 0 ? dependents.map(removalId) : [...barrier],
        reason: `${subject(id)} ${restores ? given : end}`,
        difference: [],
        safety: volumes === 'delete' && !restores ? 'irreversible' : 'reversible',
        volumes,
        givesBack: restores || undefined,
        replicas,
      }
    })
    if (removals.length > 0) barrier = removals.map((removal) => removal.id)
    operations.push(...removals)
  }
  return operations
}

/** Each id with the ids that need it, ordered so that dependents come first. */
function dependentsFirst(
  ids: readonly string[],
  resourceOf: (id: string) => Resource | undefined,
): { readonly id: string; readonly dependents: readonly string[] }[] {
  const dependentsOf = (id: string) => ids.filter((other) => other !== id && resourceOf(other)?.needs.includes(id))
  const ordered: { id: string; dependents: string[] }[] = []
  const placed = new Set<string>()
  const place = (id: string, path: readonly string[]): void => {
    // Releases may disagree about needs, which can cause a cycle: ignore the edge that closes it.
    if (placed.has(id) || path.includes(id)) return
    for (const dependent of dependentsOf(id)) place(dependent, [...path, id])
    placed.add(id)
    ordered.push({
      id,
      dependents: dependentsOf(id).filter((dependent) => ordered.some((entry) => entry.id === dependent)),
    })
  }
  for (const id of ids.toSorted()) place(id, [])
  return ordered
}

function removalId(id: string): string {
  return `remove:${id}`
}
