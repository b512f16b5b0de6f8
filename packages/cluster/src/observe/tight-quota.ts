import { quantityOf } from '@windlass/interfaces/quantities'
import type { Observation } from '@windlass/target/observation'
import type { AppliedResource } from '@windlass/target/resource'
import type { IResourceQuota } from 'kubernetes-models/v1'
import type { NamespaceScope } from '../api/ownership.ts'
import { boundsOf, foreignBounds } from '../rights/namespace-bounds.ts'

/**
 * The id of the wanted quota, if the pods that run now may use it up: it is lower than the present one, or they belong to
 * workloads that are only removed at the end.
 */
export async function tightQuota(
  scope: NamespaceScope,
  { resources, differences }: Observation,
  { wanted, signal }: { readonly wanted: readonly AppliedResource[]; readonly signal: AbortSignal },
): Promise<string | undefined> {
  const quota = boundsOf(wanted).find(({ id }) => id.startsWith('v1/ResourceQuota/'))
  const running = resources.filter(({ id, replicas }) => replicas.length > 0 && !id.startsWith('batch/'))
  if (quota === undefined || running.length === 0) return undefined
  const { from, to } = differences?.find(({ id }) => id === quota.id) ?? {}
  const [present, next] = [from, to].map((object) => (object as IResourceQuota | undefined)?.spec?.hard ?? {})
  const isLower = Object.entries(next ?? {}).some(([name, limit]) => {
    const before = present?.[name]
    // Without a quota, as after a release that was interrupted, pods may use anything.
    return before === undefined || quantityOf(limit) < quantityOf(before)
  })
  if (isLower) return quota.id
  if (running.every(({ id }) => wanted.some((resource) => resource.id === id))) return undefined
  return (await foreignBounds({ scope, signal }, wanted)).ids.has(quota.id) ? undefined : quota.id
}
