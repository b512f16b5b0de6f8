import { quantityOf } from '@windlass/interfaces/quantities'
import type { Rendered } from '@windlass/target/resource'
import type { INode, IPod } from 'kubernetes-models/v1'
import { isReady, type Live } from '../../../api/live/live-object.ts'
import { isOfRelease } from '../../../pods/component-pods.ts'
import { type CheckResult, fails, type Problem, warns } from '../../check-result.ts'
import { type ClusterFacts, checkOf } from '../preflight-check.ts'
import { addDemand, type Demand, demandInWords, demandOf, podDemand, sumDemand } from '../quota-usage.ts'
import { type PodGroup, podGroups } from '../rendered-pods.ts'
import { mayRunOn } from './nodes.ts'

const id = 'room'
const remedy = 'Add machines, lower the requests of the components, or run fewer replicas.'

/** Checks that the nodes have room for all pods of the release and the extra ones that run during an update. */
export async function checkRoom(facts: ClusterFacts, rendered: Rendered): Promise<CheckResult> {
  const [nodes, pods] = await Promise.all([facts.nodes(), facts.pods()])
  if (nodes === undefined || pods === undefined) {
    const detail = 'Cannot list the machines, or the pods of other namespaces.'
    return checkOf(id, [warns(detail, 'Grant `list` of nodes and of all pods.')], '')
  }
  const otherPods = pods.filter((pod) => !isOfRelease(facts.scope, pod))
  return judgeRoom(nodes, otherPods, podGroups(rendered))
}

/** Simulates the scheduling of a release's pods. `otherPods` are not part of it, and stay on their nodes. */
export function judgeRoom(
  nodes: readonly Live<INode>[],
  otherPods: readonly Live<IPod>[],
  groups: readonly PodGroup[],
): CheckResult {
  const machines = nodes
    .filter((node) => isReady(node) && node.spec?.unschedulable !== true)
    .map((node) => machineOf(node, otherPods))
  const daemonSets = groups.filter(({ replicas }) => replicas === 'each-machine')
  for (const group of daemonSets)
    for (const machine of machines) if (mayRunOn(group.template.spec, machine.node)) assignPod(machine, group)

  const replicated = groups.filter(({ kind }) => kind !== 'CronJob' && kind !== 'DaemonSet')
  const pods = expandToPods(replicated, 'replicas')
  const unplaced = placePods(machines, pods)
  const free = sumDemand(machines.map((machine) => machine.free))
  const total = sumDemand(pods.map(({ template }) => podDemand(template.spec)))
  const findings: Problem[] = []
  if (unplaced.length > 0) {
    const freeSlots = machines.reduce((sum, { freePods }) => sum + Math.max(freePods, 0), 0)
    const detail = `${unplaced.length} pods do not fit on any machine: ${podNames(unplaced)}. Without them the machines have ${demandInWords(free)} left, but not in one place, and accept ${freeSlots} more pods.`
    const mayGrow = mayAddMachines(nodes, otherPods)
    findings.push(
      mayGrow ? warns(`${detail} They start only if the cluster adds machines.`, remedy) : fails(detail, remedy),
    )
  } else {
    const unplacedSurge = placePods(machines, expandToPods(replicated, 'surge'))
    const unplacedGrowth = placePods(machines, expandToPods(replicated, 'growth'))
    if (unplacedSurge.length > 0) {
      const detail = `There is room for all pods, but not for the additional ones during an update: ${podNames(unplacedSurge)}. They would wait for each other.`
      findings.push(warns(detail, remedy))
    }
    if (unplacedGrowth.length > 0) {
      const detail = `There is room for all pods, but not for all replicas that autoscalers may add: ${podNames(unplacedGrowth)}.`
      findings.push(warns(detail, 'Add machines, or lower `maxReplicas`.'))
    }
  }
  const detail = `The pods request ${demandInWords(total)}; the machines then have ${demandInWords(free)} left.`
  return checkOf(id, findings, detail)
}

const autoscalerNames = /karpenter|cluster-autoscaler/
const cloudLabels = /^(cloud\.google\.com|eks\.amazonaws\.com|kubernetes\.azure\.com)\//
const fixedProviders = /^(kind|k3s|rke2):/

/** Whether machines may come on demand. A managed cluster hides its autoscaler, so every machine of a cloud counts as a sign. */
function mayAddMachines(nodes: readonly Live<INode>[], pods: readonly Live<IPod>[]): boolean {
  const keys = nodes.flatMap(({ metadata }) => Object.keys({ ...metadata.labels, ...metadata.annotations }))
  return (
    nodes.length === 0 ||
    nodes.some(({ spec }) => spec?.providerID && !fixedProviders.test(spec.providerID)) ||
    keys.some((key) => autoscalerNames.test(key) || cloudLabels.test(key)) ||
    pods.some(({ metadata }) => autoscalerNames.test(metadata.name))
  )
}

/** The default pod limit of a kubelet. */
const defaultPodLimit = 110

interface Machine {
  readonly node: Live<INode>
  free: Demand
  /** How many more pods the kubelet accepts. */
  freePods: number
  /** The ids of the release's workloads that have a pod here. */
  readonly workloads: Set<string>
}

function machineOf(node: Live<INode>, otherPods: readonly Live<IPod>[]): Machine {
  const existing = otherPods.filter(({ spec }) => spec?.nodeName === node.metadata.name)
  const taken = sumDemand(existing.flatMap(({ spec }) => spec ?? []).map(podDemand))
  return {
    node,
    free: subtractDemand(demandOf(node.status?.allocatable ?? {}), taken),
    freePods: quantityOf(node.status?.allocatable?.['pods'] ?? defaultPodLimit) - existing.length,
    workloads: new Set(),
  }
}

/** Reserves room on a machine for one pod of a group. */
function assignPod(machine: Machine, group: PodGroup): void {
  machine.free = subtractDemand(machine.free, podDemand(group.template.spec))
  machine.freePods--
  machine.workloads.add(group.resource)
}

/** Assigns pods to nodes, largest first, each to the node with the most free memory. Returns pods that fit nowhere. */
function placePods(machines: readonly Machine[], pods: readonly PodGroup[]): readonly PodGroup[] {
  const largestFirst = pods.toSorted(
    (a, b) => podDemand(b.template.spec).memoryBytes - podDemand(a.template.spec).memoryBytes,
  )
  const unplaced: PodGroup[] = []
  for (const pod of largestFirst) {
    const [roomiest] = machines
      .filter((machine) => fitsOn(machine, pod))
      .toSorted((a, b) => b.free.memoryBytes - a.free.memoryBytes)
    if (roomiest === undefined) unplaced.push(pod)
    else assignPod(roomiest, pod)
  }
  return unplaced
}

function fitsOn({ node, free, freePods, workloads }: Machine, pod: PodGroup): boolean {
  const { cpuMillis, memoryBytes } = podDemand(pod.template.spec)
  const hasRoom = freePods > 0 && free.cpuMillis >= cpuMillis && free.memoryBytes >= memoryBytes
  return hasRoom && mayRunOn(pod.template.spec, node) && !(needsSeparateNodes(pod) && workloads.has(pod.resource))
}

/** Whether the pods of a group must run on different nodes. */
function needsSeparateNodes({ template }: PodGroup): boolean {
  const required = template.spec.affinity?.podAntiAffinity?.requiredDuringSchedulingIgnoredDuringExecution ?? []
  return required.some(({ topologyKey }) => topologyKey === 'kubernetes.io/hostname')
}

/** Lists each group once for every pod that the given field counts. */
function expandToPods(groups: readonly PodGroup[], field: 'replicas' | 'surge' | 'growth'): readonly PodGroup[] {
  return groups.flatMap((group) => Array.from({ length: Number(group[field]) }, () => group))
}

function subtractDemand(a: Demand, b: Demand): Demand {
  return addDemand(a, { cpuMillis: -b.cpuMillis, memoryBytes: -b.memoryBytes })
}

function podNames(pods: readonly PodGroup[]): string {
  const byName = Map.groupBy(pods, ({ name }) => name)
  return [...byName].map(([name, { length }]) => (length === 1 ? name : `${name} (${length})`)).join(', ')
}
