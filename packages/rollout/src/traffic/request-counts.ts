import type { Trial } from '@windlass/target/resource'
import type { Target } from '@windlass/target/target'
import { askPrometheus } from '../capacity/ask-prometheus.ts'

/** Requests to one version, as an ingress controller counts them. */
export interface RequestCounts {
  readonly requests: number
  /** Answered with a status of 500 or above, or not at all. */
  readonly failed: number
  /** Time that the answers took together. */
  readonly seconds: number
}

/** Both versions of a workload. */
export interface VersionCounts {
  readonly old: RequestCounts
  readonly next: RequestCounts
}

/** Metrics of Traefik, with the labels `code` and `service`. */
const metric = /^traefik_service_(requests_total|request_duration_seconds_sum)\{(.*)\} (\S+)$/gm

/** Reads the counters of each pod of the ingress controller, by its place in the answer; or those of the queries. */
export async function readCounts(
  target: Target,
  { counters, queries }: Pick<Trial, 'counters' | 'queries'>,
  signal: AbortSignal,
): Promise<readonly VersionCounts[]> {
  const total = async (query: string | undefined) => {
    const series = query === undefined ? [] : await askPrometheus(target, { query }, signal)
    return series.reduce((sum, { value }) => sum + (value?.[1] ?? 0), 0)
  }
  const queried = async ({ requests, failed, seconds }: Readonly<Record<string, string>>): Promise<RequestCounts> => ({
    requests: await total(requests),
    failed: await total(failed),
    seconds: await total(seconds),
  })
  if (queries) return [{ old: await queried(queries.old), next: await queried(queries.next) }]
  const pages = (await target.askPods?.({ pods: counters.pods, path: '/metrics', signal })) ?? []
  return pages.map((page) => ({ old: countsIn(page, counters.old), next: countsIn(page, counters.next) }))
}

function countsIn(page: string, services: readonly string[]): RequestCounts {
  const samples = [...page.matchAll(metric)].map(([, name, labels = '', value]) => {
    const label = (key: string) => new RegExp(`(?:^|,)${key}="([^"]*)"`).exec(labels)?.[1] ?? ''
    // The time of a WebSocket is how long it was open.
    const isTime = name !== 'requests_total' && label('protocol') !== 'websocket'
    return { name, isTime, code: Number(label('code')), service: label('service'), value: Number(value) }
  })
  const own = samples.filter(({ service }) => services.includes(service))
  const total = (counted: typeof own) => counted.reduce((sum, { value }) => sum + value, 0)
  const requests = own.filter(({ name }) => name === 'requests_total')
  return {
    requests: total(requests),
    failed: total(requests.filter(({ code }) => code >= 500)),
    seconds: total(own.filter(({ isTime }) => isTime)),
  }
}
