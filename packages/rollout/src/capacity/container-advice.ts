import type { Amounts, ContainerUse, Survey } from '@windlass/target/survey'
import { type Components, type Sizing, sizingOf } from './sizing.ts'

/** Rules for the recommendations on containers; printed with them. */
export const containerRules = {
  /** Factor over the highest measured value. */
  headroom: 1.15,
  /** Share of its requested CPU that a container should use on average, unless its autoscaler has a target. */
  targetUtilisation: 0.7,
  /** Factor of a memory limit over the highest measured value. */
  memoryLimitHeadroom: 1.3,
  /** Share of a limit from which on the container might have used more without the limit. */
  atLimit: 0.9,
  /** Differences below this share are ignored. */
  tolerance: 0.2,
} as const

/** Rules for the recommended size of a volume. */
export const volumeRules = {
  /** Maximum share of a volume that should be used. */
  targetShare: 0.7,
  /** A file system more than this many times as large as the requested size holds more than this volume. */
  sharedFrom: 1.5,
} as const

const leastCpuMillis = 10
const leastMemoryBytes = 32 * 2 ** 20
const memoryStepBytes = 16 * 2 ** 20

interface Measured {
  readonly mean: number
  readonly peak: number
}

/** Present and recommended value of one request or limit. */
export interface AmountAdvice {
  readonly amount: 'cpu' | 'memory'
  readonly of: 'request' | 'limit'
  /** This is omitted if the container sets no amount. */
  readonly present?: number | undefined
  readonly should: number
  readonly verdict: 'keep' | 'raise' | 'lower' | 'set'
}

export interface ContainerAdvice {
  readonly component: string
  readonly container: string
  readonly replicas: number
  /** Usage of a single replica, in thousandths of a CPU and in bytes; omitted if it was not measured. */
  readonly cpu?: Measured | undefined
  readonly memory?: Measured | undefined
  readonly advice: readonly AmountAdvice[]
  /** Whether the CPU limit throttles the container, so that its real demand is unknown. */
  readonly isThrottled: boolean
}

/** Recommends requests and limits for the containers of each component, from the usage of all its replicas. Pure. */
export function adviseContainers(samples: readonly Survey[], components: Components): readonly ContainerAdvice[] {
  const uses = samples.flatMap(({ containers }) => containers)
  const groups = Map.groupBy(uses, ({ component, container }) => `${component}/${container}`)
  return [...groups.values()].map((group) => adviseContainer(group, components))
}

function adviseContainer(uses: readonly ContainerUse[], components: Components): ContainerAdvice {
  const { component, container, requests, limits } = uses[0] as ContainerUse
  const set = { requests, limits, ...sizingOf(components, component, container) }
  const cpu = measuredOf(uses, 'cpuMillis')
  const memory = measuredOf(uses, 'memoryBytes')
  const isThrottled = cpu !== undefined && cpu.peak >= containerRules.atLimit * (set.limits.cpuMillis ?? Infinity)
  return {
    component,
    container,
    isThrottled,
    replicas: new Set(uses.map(({ replica }) => replica)).size,
    cpu,
    memory,
    advice: [...(cpu ? cpuAdvice(cpu, set, isThrottled) : []), ...(memory ? memoryAdvice(memory, set) : [])],
  }
}

function measuredOf(uses: readonly ContainerUse[], amount: keyof Amounts): Measured | undefined {
  const values = uses.flatMap(({ used }) => used[amount] ?? [])
  if (values.length === 0) return undefined
  return { mean: values.reduce((sum, value) => sum + value, 0) / values.length, peak: Math.max(...values) }
}

type Settings = Pick<ContainerUse, 'requests' | 'limits'> & Sizing

function cpuAdvice(
  cpu: Measured,
  { requests, limits, cpuTarget }: Settings,
  isThrottled: boolean,
): readonly AmountAdvice[] {
  const { headroom, targetUtilisation } = containerRules
  const scalesAt = cpuTarget === undefined ? 0 : cpu.mean / cpuTarget
  const needed = Math.max(cpu.peak * headroom, scalesAt * headroom || cpu.mean / targetUtilisation, leastCpuMillis)
  const request = judged(
    { amount: 'cpu', of: 'request', should: roundUp(needed, 10), present: requests.cpuMillis },
    scalesAt,
  )
  if (limits.cpuMillis === undefined) return [request]
  const limitNeeded = Math.max(limits.cpuMillis * (isThrottled ? 1.5 : 1), request.should)
  const should = roundUp(limitNeeded, 10)
  return [request, judged({ amount: 'cpu', of: 'limit', should, present: limits.cpuMillis })]
}

function memoryAdvice(
  memory: Measured,
  { requests, limits, memoryTarget, reservedBytes = 0 }: Settings,
): readonly AmountAdvice[] {
  const { headroom, memoryLimitHeadroom } = containerRules
  const scalesAt = memoryTarget === undefined ? 0 : memory.peak / memoryTarget
  const needed = roundUp(
    Math.max(Math.max(memory.peak, scalesAt, reservedBytes) * headroom, leastMemoryBytes),
    memoryStepBytes,
  )
  const request = judged({ amount: 'memory', of: 'request', should: needed, present: requests.memoryBytes }, scalesAt)
  const least = roundUp(Math.max(memory.peak * memoryLimitHeadroom, needed, request.should), memoryStepBytes)
  // A memory limit that is higher than needed costs nothing, and protects the container from being killed.
  const should = Math.max(least, limits.memoryBytes ?? 0)
  return [request, judged({ amount: 'memory', of: 'limit', should, present: limits.memoryBytes })]
}

/** A request of `scalesAt` or less makes an autoscaler add replicas, so it is never kept. */
function judged({ amount, of, should, present }: Omit<AmountAdvice, 'verdict'>, scalesAt = 0): AmountAdvice {
  if (present === undefined) return { amount, of, should, verdict: 'set' }
  const isClose = present > scalesAt && Math.abs(should - present) <= containerRules.tolerance * present
  // A limit that is too low is never kept, however close it is.
  if (isClose && (of === 'request' || should <= present))
    return { amount, of, present, should: present, verdict: 'keep' }
  return { amount, of, present, should, verdict: should > present ? 'raise' : 'lower' }
}

function roundUp(value: number, step: number): number {
  return Math.ceil(value / step) * step
}

const mebibyte = 2 ** 20
const gibibyte = 2 ** 30

/** Thousandths of a CPU as Kubernetes writes them: `250m`. */
export function cpuText(millis: number): string {
  return `${Math.round(millis)}m`
}

/** Memory or storage as Kubernetes writes it: `96Mi`, `1.5Gi`. */
export function bytesText(bytes: number): string {
  return bytes >= gibibyte ? `${Math.round((bytes / gibibyte) * 10) / 10}Gi` : `${Math.round(bytes / mebibyte)}Mi`
}
