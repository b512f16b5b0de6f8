import { quantityOf } from '@windlass/interfaces/quantities'
import type { Rendered } from '@windlass/target/resource'
import type { IStorageClass } from 'kubernetes-models/storage.k8s.io/v1'
import type { ILimitRange, INode, IPersistentVolumeClaim, IPod, IResourceQuota, IService } from 'kubernetes-models/v1'
import { hasEnded, isReady, type Live } from '../../../api/live/live-object.ts'
import { isOfRelease } from '../../../pods/component-pods.ts'
import { type CheckResult, fails, type Problem, warns } from '../../check-result.ts'
import { type ClusterFacts, checkOf } from '../preflight-check.ts'
import {
  addDemand,
  type Counted,
  type CountedRelease,
  countedRelease,
  type Demand,
  demandInWords,
  demandOf,
  podDemand,
  sumDemand,
  type Usage,
  usageOf,
} from '../quota-usage.ts'
import { claimOf, type PodGroup, podGroups } from '../rendered-pods.ts'
import { mayRunOn } from './nodes.ts'
import { isMeant } from './storage.ts'

const id = 'room'
const remedy = 'Add machines, lower the requests of the components, or run fewer replicas.'

/** Checks that the nodes have room for all pods of the release and the extra ones that run during an update. */
export async function checkRoom(facts: ClusterFacts, rendered: Rendered): Promise<CheckResult> {
  const [nodes, pods] = await Promise.all([facts.nodes(), facts.pods()])
  if (nodes === undefined || pods === undefined) {
    const detail = 'Cannot list the machines, or the pods of other namespaces.'
    return checkOf(id, [warns(detail, 'Grant `list` of nodes and of all pods.')], '')
  }
  const others = pods.filter((pod) => !isOfRelease(facts.scope, pod))
  return judgeRoom(nodes, others, podGroups(rendered))
}

/** `others` are the pods that stay unchanged on their nodes. */
export function judgeRoom(
  nodes: readonly Live<INode>[],
  others: readonly Live<IPod>[],
  groups: readonly PodGroup[],
): CheckResult {
  const machines = nodes
    .filter((node) => isReady(node) && node.spec?.unschedulable !== true)
    .map((node) => machineOf(node, others))
  const each = groups.filter(({ replicas }) => replicas === 'each-machine')
  for (const group of each)
    for (const machine of machines) if (mayRunOn(group.template.spec, machine.node)) machine.take(group)

  const counted = groups.filter(({ kind }) => kind !== 'CronJob' && kind !== 'DaemonSet')
  const pods = repeated(counted, 'replicas')
  const missing = scope(machines, pods)
  const free = sumDemand(machines.map((machine) => machine.free))
  const total = sumDemand(pods.map(({ template }) => podDemand(template.spec)))
  const findings: Problem[] = []
  if (missing.length > 0) {
    const places = machines.reduce((sum, { freePods }) => sum + Math.max(freePods, 0), 0)
    const detail = `${missing.length} pods do not fit on any machine: ${names(missing)}. Without them the machines have ${demandInWords(free)} left, but not in one place, and accept ${places} more pods.`
    findings.push(fails(detail, remedy))
  } else {
    const surging = scope(machines, repeated(counted, 'surge'))
    const growing = scope(machines, repeated(counted, 'growth'))
    if (surging.length > 0) {
      const detail = `There is room for all pods, but not for the additional ones during an update: ${names(surging)}. They would wait for each other.`
      findings.push(warns(detail, remedy))
    }
    if (growing.length > 0) {
      const detail = `There is room for all pods, but not for all replicas that autoscalers may add: ${names(growing)}.`
      findings.push(warns(detail, 'Add machines, or lower `maxReplicas`.'))
    }
  }
  const detail = `The pods request ${demandInWords(total)}; the machines then have ${demandInWords(free)} left.`
  return checkOf(id, findings, detail)
}

/** The default pod limit of a kubelet. */
const kubeletPods = 110

interface Machine {
  readonly node: Live<INode>
  free: Demand
  /** How many more pods the kubelet accepts. */
  freePods: number
  readonly take: (group: PodGroup) => void
  readonly holds: Set<string>
}

function machineOf(node: Live<INode>, others: readonly Live<IPod>[]): Machine {
  const existing = others.filter(({ spec }) => spec?.nodeName === node.metadata.name)
  const taken = sumDemand(existing.flatMap(({ spec }) => spec ?? []).map(podDemand))
  const machine: Machine = {
    node,
    free: lessDemand(demandOf(node.status?.allocatable ?? {}), taken),
    freePods: quantityOf(node.status?.allocatable?.['pods'] ?? kubeletPods) - existing.length,
    holds: new Set(),
    take(group) {
      machine.free = lessDemand(machine.free, podDemand(group.template.spec))
      machine.freePods--
      machine.holds.add(group.resource)
    },
  }
  return machine
}

/** Assigns pods to nodes, largest first, each to the node with the most free memory. Returns pods that fit nowhere. */
function scope(machines: readonly Machine[], pods: readonly PodGroup[]): readonly PodGroup[] {
  const largestFirst = pods.toSorted(
    (a, b) => podDemand(b.template.spec).memoryBytes - podDemand(a.template.spec).memoryBytes,
  )
  return largestFirst.filter((pod) => {
    const { cpuMillis, memoryBytes } = podDemand(pod.template.spec)
    const [roomiest] = machines
      .filter(({ free, freePods }) => freePods > 0 && free.cpuMillis >= cpuMillis && free.memoryBytes >= memoryBytes)
      .filter(
        (machine) => mayRunOn(pod.template.spec, machine.node) && !(isApart(pod) && machine.holds.has(pod.resource)),
      )
      .toSorted((a, b) => b.free.memoryBytes - a.free.memoryBytes)
    roomiest?.take(pod)
    return roomiest === undefined
  })
}

/** Whether the pods of a group must run on different nodes. */
function isApart({ template }: PodGroup): boolean {
  const required = template.spec.affinity?.podAntiAffinity?.requiredDuringSchedulingIgnoredDuringExecution ?? []
  return required.some(({ topologyKey }) => topologyKey === 'kubernetes.io/hostname')
}

function repeated(groups: readonly PodGroup[], times: 'replicas' | 'surge' | 'growth'): readonly PodGroup[] {
  return groups.flatMap((group) => Array.from({ length: Number(group[times]) }, () => group))
}

function lessDemand(a: Demand, b: Demand): Demand {
  return addDemand(a, { cpuMillis: -b.cpuMillis, memoryBytes: -b.memoryBytes })
}

function names(pods: readonly PodGroup[]): string {
  const byName = Map.groupBy(pods, ({ name }) => name)
  return [...byName].map(([name, { length }]) => (length === 1 ? name : `${name} (${length})`)).join(', ')
}

/** Checks that quotas and limit ranges of the namespace that are not part of the release leave room for it. */
export async function checkQuota(facts: ClusterFacts, rendered: Rendered): Promise<CheckResult> {
  const ours = new Set(rendered.resources.map(({ id }) => id))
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
    quotas: quotas.filter(({ metadata }) => !ours.has(`v1/ResourceQuota/${metadata.name}`)),
    ranges: ranges.filter(({ metadata }) => !ours.has(`v1/LimitRange/${metadata.name}`)),
    present: {
      pods: pods.filter((pod) => !hasEnded(pod) && isOfRelease(facts.scope, pod)).flatMap(({ spec }) => spec ?? []),
      claims: claims.filter(({ metadata }) => claimed.has(metadata.name)).map(claimOf),
      services: services
        .filter(({ metadata }) => ours.has(`v1/Service/${metadata.name}`))
        .flatMap(({ spec }) => spec ?? []),
    },
    wanted,
    groups: podGroups(rendered),
  })
}

/** `present` are the existing objects of the release: their share of the quota is available for their replacements. */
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
    const moreOf = (usage: Usage | undefined) => (usage?.[resource] ?? 0) - (existing?.[resource] ?? 0)
    // Others may already exceed the quota. That does not matter to a release that needs nothing more.
    const exceeds = (more: number) => more > 0 && more > left
    const quota = `The quota ${metadata.name} allows ${limit} of ${resource}, of which ${used} are used`
    if (exceeds(moreOf(least))) {
      const detail = `${quota}; the release needs ${shown(resource, moreOf(least))} more.`
      return [fails(detail, 'Raise the quota, or request less.')]
    }
    if (!exceeds(moreOf(most))) return []
    const detail = `${quota}; with all replicas that autoscalers may add, the release needs ${shown(resource, moreOf(most))} more.`
    return [warns(detail, 'Raise the quota, or lower `maxReplicas`.')]
  })
}

function shown(resource: string, amount: number): string {
  if (!/memory|storage$/.test(resource)) return String(Math.round(amount * 1_000) / 1_000)
  return amount < 2 ** 30 ? `${Math.ceil(amount / 2 ** 20)}Mi` : `${Math.ceil((amount / 2 ** 30) * 100) / 100}Gi`
}

const boundedResources = ['cpu', 'memory'] as const

/** The containers of a group that a limit range would refuse. */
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
