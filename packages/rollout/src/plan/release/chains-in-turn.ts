import type { Resource } from '@windlass/target/resource'
import type { PlanContext } from '../plan-context.ts'
import { orderResources } from './resource-order.ts'

/**
 * The resources in their order, where adopted nodes that change wait for each other. Their sets may be the two clients of
 * the same nodes, or one validator each, and no quorum counts across them. A rollback begins with the set that was changed
 * last, which is the one that failed.
 */
export function withChainsInTurn({ rendered, observed, restoresServiceFirst }: PlanContext): readonly Resource[] {
  const ordered = orderResources(rendered.resources)
  const gated = new Set(rendered.workloads.map(({ resource }) => resource))
  const changes = ({ id, digest }: Resource) => {
    const seen = observed.get(id)
    return seen !== undefined && [seen, ...seen.replicas].some((one) => one.digest !== digest)
  }
  const sets = ordered.filter((resource) => resource.isGuest && gated.has(resource.id) && changes(resource))
  if (sets.length < 2) return ordered
  const needs = new Map(ordered.map((resource) => [resource.id, resource.needs]))
  const waitsFor = (id: string, other: string, seen = new Set<string>()): boolean =>
    id === other || (!seen.has(id) && (needs.get(id) ?? []).some((need) => waitsFor(need, other, seen.add(id))))
  const turns = restoresServiceFirst ? sets.toReversed() : sets
  for (const [index, next] of turns.entries()) {
    const before = turns[index - 1]
    if (before?.phase === next.phase && !waitsFor(before.id, next.id)) needs.set(next.id, [...next.needs, before.id])
  }
  return orderResources(ordered.map((resource) => ({ ...resource, needs: needs.get(resource.id) ?? [] })))
}
