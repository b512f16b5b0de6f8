import { quantityOf } from '@windlass/interfaces/quantities'
import type { Rendered } from '@windlass/target/resource'
import type { IStorageClass } from 'kubernetes-models/storage.k8s.io/v1'
import type { ILimitRange, IPersistentVolumeClaim, IPod, IResourceQuota, IService } from 'kubernetes-models/v1'
import { hasEnded, type Live } from '../../../api/live/live-object.ts'
import { isOfRelease } from '../../../pods/component-pods.ts'
import { type CheckResult, fails, type Problem, warns } from '../../check-result.ts'
import { type ClusterFacts, checkOf } from '../preflight-check.ts'
import { type Counted, type CountedRelease, countedRelease, type Usage, usageOf } from '../quota-usage.ts'
import { claimOf, type PodGroup, podGroups } from '../rendered-pods.ts'
import { isMeant } from './storage.ts'

/** Checks that quotas and limit ranges of the namespace that are not part of the release leave room for it. */
export async function checkQuota(facts: ClusterFacts, rendered: Rendered): Promise<CheckResult> {
  const releaseIds = new Set(rendered.resources.map(({ id }) => id))
  const [quotas, ranges, pods, claims, services, classes] = await Promise.all([
    facts.inNamespace<Live<IResourceQuota>>('resourcequotas'),
    facts.inNamespace<Live<ILimitRange>>('limitranges'),
    facts.inNamespace<Live<IPod>>('pods'),
    facts.inNamespace<Live<IPersistentVolumeClaim>>('persistentvolumeclaims'),
    facts.inNamespace<Live<IService>>('services'),
    facts.ifAllowed<Live<IStorageClass>>('/apis/storage.k8s.io/v1/storageclasses'),
  ])
  const defaultClass = classes?.find((candidate) => isMeant(candidate, undefined))?.metadata.name
  const wanted = countedRelease(rendered, defaultClass)
  const claimed = new Set(wanted.most.claims.map(({ name }) => name))
  return judgeQuota({
    quotas: quotas.filter(({ metadata }) => !releaseIds.has(`v1/ResourceQuota/${metadata.name}`)),
    ranges: ranges.filter(({ metadata }) => !releaseIds.has(`v1/LimitRange/${metadata.name}`)),
    present: {
      pods: pods.filter((pod) => !hasEnded(pod) && isOfRelease(facts.scope, pod)).flatMap(({ spec }) => spec ?? []),
      claims: claims.filter(({ metadata }) => claimed.has(metadata.name)).map(claimOf),
      services: services
        .filter(({ metadata }) => releaseIds.has(`v1/Service/${metadata.name}`))
        .flatMap(({ spec }) => spec ?? []),
    },
    wanted,
    groups: podGroups(rendered),
  })
}

/**
 * Compares a release with quotas and limit ranges. `present` counts its existing objects, whose share of a quota is
 * available for their replacements.
 */
export function judgeQuota(options: {
  readonly quotas: readonly Live<IResourceQuota>[]
  readonly ranges: readonly Live<ILimitRange>[]
  readonly present: Counted
  readonly wanted: CountedRelease
  readonly groups: readonly PodGroup[]
}): CheckResult {
  const { quotas, ranges, present, wanted, groups } = options
  const findings: Problem[] = quotas.flatMap((quota) => overQuota(quota, wanted, present))
  for (const range of ranges) findings.push(...groups.flatMap((group) => outOfRange(range, group)))
  const passed =
    quotas.length + ranges.length === 0
      ? 'The namespace has no quotas except those of the release.'
      : 'They leave enough room for the release.'
  return checkOf('quota', findings, passed)
}

function overQuota(
  { metadata, spec = {}, status }: Live<IResourceQuota>,
  wanted: CountedRelease,
  present: Counted,
): readonly Problem[] {
  const [least, most, existing] = [wanted.least, wanted.most, present].map((counted) => usageOf(spec, counted))
  return Object.entries(spec.hard ?? {}).flatMap(([resource, limit]): Problem[] => {
    const used = status?.used?.[resource] ?? 0
    const left = quantityOf(limit) - quantityOf(used)
    const increaseOf = (usage: Usage | undefined) => (usage?.[resource] ?? 0) - (existing?.[resource] ?? 0)
    // Others may already exceed the quota. That does not matter to a release that needs nothing more.
    const exceeds = (more: number) => more > 0 && more > left
    const quota = `The quota ${metadata.name} allows ${limit} of ${resource}, of which ${used} are used`
    if (exceeds(increaseOf(least))) {
      const detail = `${quota}; the release needs ${quantityText(resource, increaseOf(least))} more.`
      return [fails(detail, 'Raise the quota, or request less.')]
    }
    if (!exceeds(increaseOf(most))) return []
    const detail = `${quota}; with all replicas that autoscalers may add, the release needs ${quantityText(resource, increaseOf(most))} more.`
    return [warns(detail, 'Raise the quota, or lower `maxReplicas`.')]
  })
}

function quantityText(resource: string, amount: number): string {
  if (!/memory|storage$/.test(resource)) return String(Math.round(amount * 1_000) / 1_000)
  return amount < 2 ** 30 ? `${Math.ceil(amount / 2 ** 20)}Mi` : `${Math.ceil((amount / 2 ** 30) * 100) / 100}Gi`
}

const boundedResources = ['cpu', 'memory'] as const

/** Reports the containers of a group that a limit range would refuse. */
function outOfRange(range: Live<ILimitRange>, { name, template }: PodGroup): Problem[] {
  // A quantity that is not set is NaN, which exceeds nothing.
  const exceeds = (one: unknown, other: unknown) => quantityOf(one) > quantityOf(other)
  const bounds = (range.spec?.limits ?? []).filter(({ type }) => type === 'Container')
  return bounds.flatMap(({ max = {}, min = {} }) =>
    template.spec.containers.flatMap(({ name: container, resources = {} }) =>
      boundedResources.flatMap((resource): Problem[] => {
        const limit = resources.limits?.[resource]
        const request = resources.requests?.[resource] ?? limit
        const above = exceeds(limit, max[resource])
        const below = exceeds(min[resource], request)
        if (!above && !below) return []
        const bound = above ? `at most ${max[resource]}` : `at least ${min[resource]}`
        const detail = `The limit range ${range.metadata.name} allows ${bound} of ${resource}; ${container} of ${name} has ${above ? limit : request}.`
        return [fails(detail, 'Change the resources of the component, or the limit range.')]
      }),
    ),
  )
}
