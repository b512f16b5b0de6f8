import type { Rendered } from '@windlass/target/resource'
import type { Amounts, Machine, Survey, VolumeUse } from '@windlass/target/survey'
import type { TargetContext } from '../store/target-context.ts'
import { adviseContainers, bytesText, type ContainerAdvice, containerRules, volumeRules } from './container-advice.ts'
import { type Components, maxSharingReplicas, sizingOf } from './sizing.ts'

/** Recommended resources of a release, derived from its measured usage. */
export interface Capacity {
  readonly window: { readonly fromMs: number; readonly toMs: number; readonly samples: number }
  readonly containers: readonly ContainerAdvice[]
  readonly replicas: readonly ReplicaAdvice[]
  readonly volumes: readonly VolumeAdvice[]
  readonly fit: { readonly present: Fit; readonly advised: Fit }
  /** Data that could not be measured, and why. */
  readonly gaps: readonly string[]
}

/** Derives recommendations from `samples` of one release, the first of which includes the nodes. Pure. */
export function capacityOf(
  samples: readonly Survey[],
  rendered: Pick<Rendered, 'workloads'>,
  components: Components = {},
): Capacity {
  const containers = adviseContainers(samples, components)
  const machines = samples.find((sample) => sample.machines.length > 0)?.machines ?? []
  return {
    window: { fromMs: samples[0]?.atMs ?? 0, toMs: samples.at(-1)?.atMs ?? 0, samples: samples.length },
    containers,
    replicas: adviseReplicas(containers, rendered, components),
    volumes: adviseVolumes(samples),
    fit: {
      present: fitOn(machines, loads(containers, 'present')),
      advised: fitOn(machines, loads(containers, 'should')),
    },
    gaps: [...new Set(samples.flatMap(({ gaps }) => gaps.map(({ reason }) => reason)))],
  }
}

/** Every existing replica, with its present or recommended requests. */
function loads(containers: readonly ContainerAdvice[], which: 'present' | 'should'): readonly Load[] {
  return [...Map.groupBy(containers, ({ component }) => component)].flatMap(([component, own]) => {
    const requested = (amount: 'cpu' | 'memory') =>
      own.reduce((sum, { advice }) => {
        const request = advice.find((candidate) => candidate.amount === amount && candidate.of === 'request')
        return sum + (request?.[which] ?? 0)
      }, 0)
    const load = { component, cpuMillis: requested('cpu'), memoryBytes: requested('memory') }
    return Array.from({ length: Math.max(...own.map(({ replicas }) => replicas)) }, () => load)
  })
}

type Demand = Required<Amounts>

interface Fit {
  readonly state: 'fits' | 'does-not-fit' | 'unseen'
  readonly detail: string
}

/** One replica, which must fit on one node as a whole. */
interface Load extends Demand {
  readonly component: string
}

/**
 * Whether the loads fit on the nodes in addition to those of others. Places the largest first, each on the node with
 * the most memory left. Pure.
 */
function fitOn(machines: readonly Machine[], loads: readonly Load[]): Fit {
  const usable = machines.filter((machine) => machine.usable)
  if (machines.length === 0) return { state: 'unseen', detail: 'the nodes could not be read' }
  const free = usable.map(({ allocatable, takenByOthers }) => ({
    cpuMillis: allocatable.cpuMillis - takenByOthers.cpuMillis,
    memoryBytes: allocatable.memoryBytes - takenByOthers.memoryBytes,
  }))
  const left = loads
    .toSorted((a, b) => b.memoryBytes - a.memoryBytes || b.cpuMillis - a.cpuMillis)
    .filter((load) => {
      const roomy = free
        .filter(({ cpuMillis, memoryBytes }) => cpuMillis >= load.cpuMillis && memoryBytes >= load.memoryBytes)
        .toSorted((a, b) => b.memoryBytes - a.memoryBytes)[0]
      if (roomy === undefined) return true
      roomy.cpuMillis -= load.cpuMillis
      roomy.memoryBytes -= load.memoryBytes
      return false
    })
  const asked = inWords(sum(loads))
  if (left.length === 0) return { state: 'fits', detail: `${asked} requested, ${inWords(sum(free))} left` }
  const names = [...new Set(left.map(({ component }) => component))].join(', ')
  const unplaced = `${left.length} of ${loads.length} replicas fit on no node: ${names}`
  return { state: 'does-not-fit', detail: `${asked} requested, ${unplaced}` }
}

function sum(demands: readonly Demand[]): Demand {
  return {
    cpuMillis: demands.reduce((total, { cpuMillis }) => total + cpuMillis, 0),
    memoryBytes: demands.reduce((total, { memoryBytes }) => total + memoryBytes, 0),
  }
}

function inWords({ cpuMillis, memoryBytes }: Demand): string {
  return `${Math.round(cpuMillis / 10) / 100} CPUs and ${bytesText(memoryBytes)}`
}

interface ReplicaAdvice {
  readonly component: string
  readonly present: number
  /** Recommended number if the requests stay as they are. */
  readonly should: number
  readonly reason: string
}

/**
 * Recommends the number of replicas that would use the targeted share of the requested CPU, by the formula of
 * autoscalers; half as many again if the CPU limit throttles them. The number is kept where replicas do not share
 * the load, and never exceeds what the stack file allows. Pure.
 */
function adviseReplicas(
  containers: readonly ContainerAdvice[],
  { workloads }: Pick<Rendered, 'workloads'>,
  components: Components,
): readonly ReplicaAdvice[] {
  return [...Map.groupBy(containers, ({ component }) => component)].map(([component, own]) => {
    const present = Math.max(...own.map(({ replicas }) => replicas))
    const workload = workloads.find((candidate) => candidate.component === component)
    const keep = (reason: string): ReplicaAdvice => ({ component, present, should: present, reason })
    const most = maxSharingReplicas(components, component)
    if (most === undefined || workload?.rolling.kind === 'one-at-a-time') return keep('replicas do not share the load')
    const advise = (needed: number, reason: string): ReplicaAdvice => ({
      component,
      present,
      should: Math.max(present, Math.min(needed, most)),
      reason: needed > most ? `${reason}; the stack file allows at most ${most}` : reason,
    })
    const used = own.reduce((sum, { cpu }) => sum + (cpu?.mean ?? 0), 0)
    const requested = own.reduce((sum, { advice }) => sum + (cpuRequest(advice) ?? 0), 0)
    if (own.some(({ isThrottled }) => isThrottled)) {
      const should = present + Math.max(1, Math.ceil(present / 2))
      return advise(should, 'the CPU limit throttles it: add half as many, then measure again')
    }
    if (requested === 0) return keep('it requests no CPU')
    const { cpuTarget = containerRules.targetUtilisation } = sizingOf(components, component)
    const share = used / requested
    const percent = `${Math.round(share * 100)} % of the requested CPU is used, the target is ${Math.round(cpuTarget * 100)} %`
    const should = Math.max(Math.ceil((present * share) / cpuTarget), workload?.replicas ?? 1)
    return advise(should, percent)
  })
}

function cpuRequest(advice: ContainerAdvice['advice']): number | undefined {
  return advice.find(({ amount, of }) => amount === 'cpu' && of === 'request')?.present
}

const gibibyte = 2 ** 30
const dayMs = 86_400_000

interface VolumeAdvice {
  readonly component: string
  readonly claim: string
  readonly requestedBytes: number
  /** The usage may be unknown. */
  readonly usedBytes?: number | undefined
  readonly shouldBytes: number
  readonly reason: string
}

/** Recommends the size of volumes from their usage; never smaller than they are, since volumes cannot shrink. Pure. */
function adviseVolumes(samples: readonly Survey[]): readonly VolumeAdvice[] {
  const first = samples[0]
  const last = samples.at(-1)
  if (first === undefined || last === undefined) return []
  return last.volumes.map((volume) => {
    const before = first.volumes.find(({ name }) => name === volume.name)
    return adviseVolume(volume, before && growthPerDay(before, volume, last.atMs - first.atMs))
  })
}

function adviseVolume(volume: VolumeUse, growsPerDay: number | undefined): VolumeAdvice {
  const { component, name, requestedBytes, capacityBytes } = volume
  const same = { component, claim: name, requestedBytes, shouldBytes: requestedBytes }
  const used = usedBytesOf(volume)
  if (used === undefined || capacityBytes === undefined) return { ...same, reason: 'its usage could not be measured' }
  if (capacityBytes > volumeRules.sharedFrom * requestedBytes)
    return { ...same, reason: `its file system of ${bytesText(capacityBytes)} is shared, so its own usage is unknown` }
  const days = growsPerDay === undefined || growsPerDay <= 0 ? undefined : (capacityBytes - used) / growsPerDay
  const grows = days === undefined ? '' : `; at this rate it is full in ${Math.floor(days)} days`
  const share = `${Math.round((used / capacityBytes) * 100)} % is used, the target is at most ${volumeRules.targetShare * 100} %${grows}`
  const needed = Math.ceil(used / volumeRules.targetShare / gibibyte) * gibibyte
  return { ...same, usedBytes: used, shouldBytes: Math.max(needed, requestedBytes), reason: share }
}

function usedBytesOf({ capacityBytes, availableBytes }: VolumeUse): number | undefined {
  return capacityBytes === undefined || availableBytes === undefined ? undefined : capacityBytes - availableBytes
}

function growthPerDay(before: VolumeUse, after: VolumeUse, ms: number): number | undefined {
  const [from, to] = [usedBytesOf(before), usedBytesOf(after)]
  if (from === undefined || to === undefined || ms === 0) return undefined
  return ((to - from) / ms) * dayMs
}

/** Metrics are collected every 10 to 60 seconds: more frequent samples would repeat the same values. */
const intervalMs = 10_000

/** Takes surveys during `forMs`, the first at once; 0 takes a single one. Throws only the reason of `signal`. */
export async function takeSamples(options: TargetContext & { readonly forMs: number }): Promise<readonly Survey[]> {
  const { target, clock, signal, forMs } = options
  const endMs = clock.nowMs() + forMs
  const samples = [await target.survey({ parts: ['use', 'volumes', 'machines'], signal })]
  while (clock.nowMs() < endMs) {
    await clock.sleep({ ms: Math.min(intervalMs, endMs - clock.nowMs()), signal })
    samples.push(await target.survey({ parts: ['use', 'volumes'], signal }))
  }
  return samples
}
