import { CodedError } from '@windlass/errors/coded-error'
import { phases, type Resource } from '@windlass/target/resource'

export function phaseIndex(resource: Resource): number {
  return phases.indexOf(resource.phase)
}

/**
 * Orders resources by phase, and each after the resources that it needs. Otherwise slow resources come first, then the
 * order is by id.
 *
 * Throws `ROLLOUT_ORDER` for a need that does not exist, lies in a later phase, or closes a cycle.
 */
export function orderResources(resources: readonly Resource[]): Resource[] {
  const byId = new Map(resources.map((resource) => [resource.id, resource]))
  const ordered: Resource[] = []
  const settled = new Set<string>()

  const visit = (resource: Resource, path: readonly string[]): void => {
    if (settled.has(resource.id)) return
    if (path.includes(resource.id)) throw orderError([...path, resource.id].join(' needs '))
    for (const id of resource.needs.toSorted()) {
      const needed = byId.get(id)
      if (!needed) throw orderError(`${resource.id} needs ${id}, which is not part of the release`)
      if (phaseIndex(needed) > phaseIndex(resource))
        throw orderError(`${resource.id} in phase ${resource.phase} needs ${id} from the later phase ${needed.phase}`)
      visit(needed, [...path, resource.id])
    }
    settled.add(resource.id)
    ordered.push(resource)
  }

  const inTurn = (a: Resource, b: Resource) =>
    phaseIndex(a) - phaseIndex(b) || Number(b.isSlow ?? false) - Number(a.isSlow ?? false) || (a.id < b.id ? -1 : 1)
  for (const resource of resources.toSorted(inTurn)) visit(resource, [])
  return ordered
}

/**
 * Resources that come from several releases, without the needs that no order can meet, because they are missing, lie in
 * a later phase or close a cycle.
 */
export function withPossibleNeeds(resources: readonly Resource[]): readonly Resource[] {
  const byId = new Map(resources.map((resource) => [resource.id, resource]))
  const needsOf = new Map<string, readonly string[]>()
  const visit = (resource: Resource, path: readonly string[]): void => {
    if (needsOf.has(resource.id)) return
    const possible = resource.needs.filter((id) => {
      const needed = byId.get(id)
      return needed && phaseIndex(needed) <= phaseIndex(resource) && id !== resource.id && !path.includes(id)
    })
    for (const id of possible) visit(byId.get(id) as Resource, [...path, resource.id])
    needsOf.set(resource.id, possible)
  }
  for (const resource of resources) visit(resource, [])
  return resources.map((resource) => ({ ...resource, needs: needsOf.get(resource.id) ?? [] }))
}

function orderError(what: string): CodedError {
  return new CodedError('ROLLOUT_ORDER', `The objects of the release cannot be ordered: ${what}.`, {
    hint: 'Correct `needs` and `phase` of these components.',
  })
}
