import { quantityOf } from '@windlass/interfaces/quantities'
import type { Observation } from '@windlass/target/observation'
import type { IDeployment } from 'kubernetes-models/apps/v1'
import type { IPodSpec, IResourceQuota } from 'kubernetes-models/v1'
import { listObjects } from '../api/live/collection.ts'
import type { Live } from '../api/live/live-object.ts'
import type { NamespaceScope } from '../api/ownership.ts'
import { usageOf } from '../checks/preflight/quota-usage.ts'

/**
 * Counts how many of the Deployments that would restart can start their extra pods at once, if the quotas of the namespace have no
 * room for all. A ReplicaSet whose pod is refused tries again ever more slowly, so such rollouts had better take turns.
 */
export async function roomForUpdates(
  { connection, namespace }: NamespaceScope,
  { resources, differences = [], tightQuota }: Observation,
  signal: AbortSignal,
): Promise<number | undefined> {
  const extras = differences
    .filter(({ id, replicas }) => id.startsWith('apps/v1/Deployment/') && replicas === 'restart')
    .map(({ id, to }) => extraPodsOf(to as IDeployment, resources.find((one) => one.id === id)?.desiredReplicas))
  if (extras.length < 2) return undefined
  const path = `/api/v1/namespaces/${namespace}/resourcequotas`
  const quotas = await listObjects<Live<IResourceQuota>>({ connection, path, ifAllowed: true, signal })
  // A plan lifts its own quota if that is too tight.
  const lasting = quotas.filter(({ metadata }) => `v1/ResourceQuota/${metadata.name}` !== tightQuota)
  const room = Math.min(...lasting.map((quota) => fittingCount(quota, extras)))
  return room < extras.length ? room : undefined
}

function extraPodsOf({ spec }: IDeployment, replicas = 1): readonly IPodSpec[] {
  const { maxSurge = '25%' } = spec?.strategy?.rollingUpdate ?? {}
  const count = typeof maxSurge === 'number' ? maxSurge : Math.ceil((Number.parseInt(maxSurge, 10) * replicas) / 100)
  const pod = spec?.strategy?.type === 'Recreate' ? undefined : spec?.template.spec
  return pod ? Array.from({ length: count }, () => pod) : []
}

/** Returns how many of these groups of pods fit into what is left of a quota, whichever of them run together. */
export function fittingCount(
  { spec = {}, status }: Pick<IResourceQuota, 'spec' | 'status'>,
  groups: readonly (readonly IPodSpec[])[],
): number {
  const usages = groups.map((pods) => usageOf(spec, { pods, claims: [], services: [] }))
  const counts = Object.entries(status?.hard ?? {}).map(([name, hard]) => {
    let left = Math.max(0, quantityOf(hard) - quantityOf(status?.used?.[name] ?? 0))
    const largestFirst = usages.map((usage) => usage[name] ?? 0).toSorted((one, other) => other - one)
    const firstTooMuch = largestFirst.findIndex((amount) => {
      left -= amount
      // Sums of fractions of a CPU are not exact.
      return left < -1e-6
    })
    return firstTooMuch < 0 ? groups.length : firstTooMuch
  })
  return Math.min(groups.length, ...counts)
}
