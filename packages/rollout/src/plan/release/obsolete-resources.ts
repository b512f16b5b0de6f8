import type { Resource } from '@windlass/target/resource'
import { isInGroup, withoutVersion } from '@windlass/target/resource-id'
import type { Operation } from '../plan.ts'
import type { PlanContext } from '../plan-context.ts'
import { hiddenRemovalWarnings } from '../resource/hidden-resources.ts'
import { reviewExchange } from '../resource/user-manifest-losses.ts'
import { isRemovedFirst } from './make-room.ts'
import { planRemovals } from './plan-removal.ts'

interface PlannedSoFar {
  /** The resources that the plan creates for its canaries. */
  readonly temporary: readonly Resource[]
  /** The ids of the resources that it removes already, to make room. */
  readonly stopped: ReadonlySet<string>
  /** The components whose canary it abandons. */
  readonly abandoned: ReadonlySet<string | undefined>
  readonly last: readonly string[]
}

/**
 * Plans the removal of what the release no longer has, and adds the warnings about it. Volumes are kept. Autoscalers are
 * returned apart, because they go before everything else.
 */
export function planObsolete(
  context: PlanContext,
  { temporary, stopped, abandoned, last }: PlannedSoFar,
): Record<'autoscalers' | 'others', readonly Operation[]> {
  const { rendered, leftovers, observed, previous, observation } = context
  const desired = new Set(rendered.resources.map(({ id }) => withoutVersion(id)))
  const isObsolete = (id: string) => !desired.has(withoutVersion(id))
  const isOfAbandonedCanary = (id: string) => abandoned.has(observed.get(id)?.component)
  // Always remove an abandoned canary, even if a killed command started it.
  const stays = (id: string) => context.keptIds.has(id) && !isOfAbandonedCanary(id)
  const present = new Set([...observed.keys(), ...[...leftovers, ...temporary].map(({ id }) => id)])
  const removed = [...present].toSorted().filter((id) => isObsolete(id) && !stays(id) && !stopped.has(id))

  reviewExchange(context, removed)
  const former = previous?.resources ?? []
  const dropped = former.filter(({ id }) => isObsolete(id))
  context.warnings.push(...hiddenRemovalWarnings(observation, dropped))

  const groups = Object.groupBy(removed, (id) => {
    if (isInGroup(id, 'autoscaling')) return 'autoscalers'
    return isRemovedFirst(context, observed.get(id)) && !isOfAbandonedCanary(id) ? 'broken' : 'working'
  })
  const remove = (ids: readonly string[] | undefined, after: readonly string[]) =>
    planRemovals({
      ids: ids ?? [],
      after,
      known: [...temporary, ...leftovers, ...former],
      rendered: rendered.resources,
      observation,
      volumes: 'keep',
      replicas: context.recreate ? 'give-up-lost' : undefined,
      reason: 'is no longer part of the release',
      adopted: context.adopted,
    })
  return {
    others: [...remove(groups.broken, []), ...remove(groups.working, last)],
    autoscalers: remove(groups.autoscalers, []),
  }
}
