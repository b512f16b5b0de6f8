import { omitEmpty } from '@windlass/interfaces/omit-empty'
import type { Rendered } from '@windlass/target/resource'
import { hasKindName, nameInId } from '@windlass/target/resource-id'
import type { Amounts, ContainerUse, Survey } from '@windlass/target/survey'
import type { Target } from '@windlass/target/target'
import { askPrometheus, type Series } from './ask-prometheus.ts'

const dayMs = 86_400_000
/** Number of measurements over the whole time. */
const points = 120
/** Growth that fills something only later than this says nothing. */
const horizonDays = 365

/**
 * Past surveys of a release out of Prometheus, oldest first, and `now` as the last one. Requests, limits and claims are
 * those of `now`. Only `now` if no Prometheus knows the namespace.
 */
export async function pastSurveys(options: {
  readonly target: Target
  readonly rendered: Pick<Rendered, 'workloads'>
  readonly namespace: string
  readonly now: Survey
  readonly sinceMs: number
  readonly signal: AbortSignal
}): Promise<readonly Survey[]> {
  const { target, rendered, namespace, now, sinceMs, signal } = options
  const stepSeconds = Math.max(60, Math.round(sinceMs / 1000 / points))
  const range = { start: `${(now.atMs - sinceMs) / 1000}`, end: `${now.atMs / 1000}`, step: `${stepSeconds}` }
  const read = (query: string) => askPrometheus(target, { query, ...range }, signal)
  const selector = `{namespace="${namespace}",container!="",container!="POD"}`
  const claims = `{namespace="${namespace}"}`
  const [cpu, memory, capacity, available] = await Promise.all([
    read(
      `sum by (pod, container) (rate(container_cpu_usage_seconds_total${selector}[${Math.max(300, stepSeconds)}s])) * 1000`,
    ),
    read(`sum by (pod, container) (container_memory_working_set_bytes${selector})`),
    read(`max by (persistentvolumeclaim) (kubelet_volume_stats_capacity_bytes${claims})`),
    read(`max by (persistentvolumeclaim) (kubelet_volume_stats_available_bytes${claims})`),
  ])
  const times = [...new Set([...memory, ...available].flatMap(({ values }) => values.map(([second]) => second)))]
  const past = times
    .toSorted((one, other) => one - other)
    .map((second): Survey => {
      const at = (series: Series | undefined) => series?.values.find(([other]) => other === second)?.[1]
      const containers = memory.flatMap((series): readonly ContainerUse[] => {
        const { pod = '', container } = series.metric
        const component = rendered.workloads.find(({ resource }) => isPodOf(pod, resource))?.component
        const present = now.containers.filter((one) => one.component === component && one.container === container)
        // Pods come and go: each takes the name of one that runs now, so that their number stays the present one.
        const like = present[[...pod].reduce((sum, letter) => sum + letter.charCodeAt(0), 0) % present.length]
        const used = at(series)
        if (like === undefined || used === undefined) return []
        const cpuMillis = at(cpu.find(({ metric }) => metric['pod'] === pod && metric['container'] === container))
        return [{ ...like, used: omitEmpty<Amounts>({ memoryBytes: used, cpuMillis }) }]
      })
      const volumes = now.volumes.map((volume) => {
        const find = (all: readonly Series[]) =>
          at(all.find(({ metric }) => metric['persistentvolumeclaim'] === volume.name))
        const [capacityBytes, availableBytes] = [find(capacity), find(available)]
        const { capacityBytes: _, availableBytes: __, ...rest } = volume
        return capacityBytes === undefined || availableBytes === undefined
          ? rest
          : { ...rest, capacityBytes, availableBytes }
      })
      return { atMs: second * 1000, containers, volumes, machines: [], gaps: [] }
    })
  return [...past, now]
}

/** Whether a pod has the name that the controller of this workload gives its pods. */
function isPodOf(pod: string, resource: string): boolean {
  const name = nameInId(resource)
  const rest = pod.startsWith(`${name}-`) ? pod.slice(name.length + 1) : ''
  return hasKindName(resource, 'StatefulSet') ? /^\d+$/.test(rest) : /^[a-z0-9]+(-[a-z0-9]+)?$/.test(rest)
}

/** When growing use will reach what is requested, in sentences; volumes have their own advice. */
export function fullRequests(samples: readonly Survey[]): readonly string[] {
  const half = Math.floor(samples.length / 2)
  const days = ((samples.at(-1)?.atMs ?? 0) - (samples[0]?.atMs ?? 0)) / dayMs
  const mean = (part: readonly Survey[], key: string, amount: 'cpuMillis' | 'memoryBytes') => {
    const uses = part.flatMap(({ containers }) => containers).filter((one) => keyOf(one) === key)
    const values = uses.flatMap(({ used }) => used[amount] ?? [])
    return values.reduce((sum, value) => sum + value, 0) / values.length
  }
  const present = new Map(samples.at(-1)?.containers.map((one) => [keyOf(one), one]))
  return [...present].flatMap(([key, { component, requests }]) =>
    (['cpuMillis', 'memoryBytes'] as const).flatMap((amount): readonly string[] => {
      const { [amount]: requested = Number.POSITIVE_INFINITY } = requests
      const [before, after] = [mean(samples.slice(0, half), key, amount), mean(samples.slice(half), key, amount)]
      // The mean of the later half was reached a quarter of the time ago.
      const left = ((requested - after) * days) / 2 / (after - before) - days / 4
      const what = `the ${amount === 'cpuMillis' ? 'CPU' : 'memory'} that ${component} uses`
      if (after > requested) return [`${what} is above its request`]
      // Within a day, growth is warm-up or the time of day.
      if (days < 1 || !(after > before) || left > horizonDays || after < requested / 10) return []
      return [`${what} reaches its request in ${Math.max(0, Math.floor(left))} days`]
    }),
  )
}

function keyOf({ component, container }: ContainerUse): string {
  return `${component}/${container}`
}
