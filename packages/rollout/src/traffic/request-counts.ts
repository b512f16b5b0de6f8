import type { Canary } from '@windlass/target/resource'
import type { Target } from '@windlass/target/target'
import { z } from 'zod'
import { askPrometheus } from '../capacity/ask-prometheus.ts'

/** Requests to one version, as an ingress controller counts them. */
export const requestCountsSchema = z.object({
  requests: z.number(),
  /** Answered with a status of 400 or above, or not at all. */
  failed: z.number(),
  /** The sum of all response times. */
  seconds: z.number(),
  /** The failed ones by status. */
  statuses: z.record(z.string(), z.number()),
  /** Answers that took longer than each bound of the histogram, in seconds. */
  slowerThan: z.record(z.string(), z.number()),
})

export type RequestCounts = z.infer<typeof requestCountsSchema>

export const noRequests: RequestCounts = { requests: 0, failed: 0, seconds: 0, statuses: {}, slowerThan: {} }

/** Both versions of a workload. */
export interface VersionCounts {
  readonly old: RequestCounts
  readonly next: RequestCounts
}

/** Metrics of Traefik, with the labels `code` and `service`. */
const metric = /^traefik_service_(requests_total|request_duration_seconds_(?:sum|bucket))\{(.*)\} (\S+)$/gm

/** Reads the counters of each pod of the ingress controller, by its place in the answer; or those of the queries. */
export async function readCounts(
  target: Target,
  { counters, queries }: Pick<Canary, 'counters' | 'queries'>,
  signal: AbortSignal,
): Promise<readonly VersionCounts[]> {
  const total = async (query: string | undefined) => {
    const series = query === undefined ? [] : await askPrometheus(target, { query }, signal)
    return series.reduce((sum, { value }) => sum + (value?.[1] ?? 0), 0)
  }
  const queried = async ({ requests, failed, seconds }: Readonly<Record<string, string>>): Promise<RequestCounts> => ({
    ...noRequests,
    requests: Math.round(await total(requests)),
    failed: Math.round(await total(failed)),
    seconds: await total(seconds),
  })
  if (queries) return [{ old: await queried(queries.old), next: await queried(queries.next) }]
  const pages = (await target.otherPods?.askPods({ pods: counters.pods, path: '/metrics', signal })) ?? []
  if (pages.length === 0) throw new Error('no running pod has the `labels` and `namespace` of the `controller`')
  return pages.map((page) => ({ old: countsIn(page, counters.old), next: countsIn(page, counters.next) }))
}

/** The requests to some services on a page of metrics. In their names, `*` stands for any text and `#` for a number. */
export function countsIn(page: string, services: readonly string[]): RequestCounts {
  const patterns = services.map((name) => name.replaceAll('.', '\\.').replaceAll('*', '.*').replaceAll('#', '\\d+'))
  const own = new RegExp(`^(${patterns.join('|')})$`)
  const counts = structuredClone(noRequests)
  const within: Record<string, number> = {}
  for (const [, name = '', labels = '', text] of page.matchAll(metric)) {
    const label = (key: string) => new RegExp(`(?:^|,)${key}="([^"]*)"`).exec(labels)?.[1] ?? ''
    const [value, status] = [Number(text), label('code')]
    if (!own.test(label('service'))) continue
    if (name === 'requests_total') {
      counts.requests += value
      if (Number(status) < 400) continue
      counts.failed += value
      counts.statuses[status] = (counts.statuses[status] ?? 0) + value
    }
    // Skip streams, whose duration is the connection's lifetime and not a latency.
    else if (['websocket', 'sse'].includes(label('protocol'))) continue
    else if (name.endsWith('sum')) counts.seconds += value
    else within[label('le')] = (within[label('le')] ?? 0) + value
  }
  const { '+Inf': timed = 0, ...bounded } = within
  for (const [bound, count] of Object.entries(bounded)) counts.slowerThan[bound] = timed - count
  return counts
}

/** Sums over all pods. A pod that has restarted counts from zero again. */
export function countedSince(
  version: keyof VersionCounts,
  before: readonly VersionCounts[] = [],
  now: readonly VersionCounts[] = [],
): RequestCounts {
  return now.reduce((sum, pod, index) => {
    const last = pod[version]
    const known = before[index]?.[version] ?? noRequests
    const start = known.requests > last.requests ? noRequests : known
    const added = (read: (counts: RequestCounts) => number | undefined) =>
      (read(sum) ?? 0) + Math.max(0, (read(last) ?? 0) - (read(start) ?? 0))
    const each = (part: 'statuses' | 'slowerThan') =>
      Object.fromEntries(
        Object.keys({ ...sum[part], ...last[part] }).map((key) => [key, added((one) => one[part][key])]),
      )
    return {
      requests: added(({ requests }) => requests),
      failed: added(({ failed }) => failed),
      seconds: added(({ seconds }) => seconds),
      statuses: each('statuses'),
      slowerThan: each('slowerThan'),
    }
  }, noRequests)
}
