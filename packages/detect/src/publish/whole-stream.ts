import { mayFail } from '@windlass/errors/may-fail'
import type { DetectorCondition, MonitorStatus, SourceStatus, StreamStatus } from '@windlass/interfaces/stream-status'
import { pause } from '../read/waiting/wait.ts'
import type { ConsumerReport, ConsumerReports } from '../store/redis/consumer-reports.ts'

const reportEveryMs = 2_000
/** A consumer whose report is this much older than that of another has been killed. */
const replacedMs = 10_000
/** A restart of the only consumer takes less. */
const silentMs = 60_000
/** Consumers that have been silent for a week are no longer part of the system. */
const forgottenMs = 7 * 24 * 60 * 60 * 1000

const phasesWorstFirst: readonly SourceStatus['phase'][] = ['failed', 'away', 'reading', 'waiting', 'done']

/** Publishes the status of a consumer until `signal` aborts. It never rejects: readiness reports a Redis that fails. */
export async function keepReporting(options: {
  readonly name: string
  readonly reports: ConsumerReports
  readonly status: () => Promise<StreamStatus>
  readonly now: () => number
  readonly signal: AbortSignal
}): Promise<void> {
  const { name, reports, status, now, signal } = options
  let isFirst = true
  const publish = async () => {
    const { sources, monitors, limits, problems, conditions, notes } = await status()
    await reports.publish({
      version: 1,
      name,
      atMs: now(),
      isLast: signal.aborted,
      status: { sources, monitors, limits, problems, conditions, notes },
    })
    if (!isFirst) return
    // Each new pod has another name, so the reports of earlier ones would accumulate.
    for (const report of await reports.list()) if (now() - report.atMs > silentMs) await reports.remove(report.name)
    isFirst = false
  }
  while (!signal.aborted) {
    await pause(reportEveryMs, signal).catch(mayFail())
    await publish().catch(mayFail())
  }
}

/** Adds the reports of the running consumers to the status of an API replica; if none runs, those of the last ones. */
export function withConsumers(own: StreamStatus, reports: readonly ConsumerReport[], nowMs: number): StreamStatus {
  const latestMs = Math.max(...reports.map(({ atMs }) => atMs))
  if (nowMs - latestMs > forgottenMs) return own
  const latest = reports
    .filter(({ atMs }) => latestMs - atMs < replacedMs)
    .sort((one, other) => one.name.localeCompare(other.name))
  const isSilent = nowMs - latestMs > silentMs
  const running = isSilent ? [] : latest.filter(({ isLast }) => !isLast)
  const shown = running.length > 0 ? running : latest
  const sources = joinSources(shown.flatMap(({ status }) => status.sources))
  const monitors = activeMonitors(shown.flatMap(({ status }) => status.monitors ?? []))
  const limits = shown.flatMap(({ status }) => status.limits ?? [])
  const silence = `no consumer has reported since ${new Date(latestMs).toISOString()}; the lag and the counts are from then`
  const conditions: DetectorCondition[] = isSilent
    ? [{ kind: 'impaired', text: silence }]
    : running.flatMap(({ name, status }) => (status.conditions ?? []).map((one) => ({ ...one, consumer: name })))
  const problems = conditions.map(({ consumer, text }) => (consumer === undefined ? text : `${consumer}: ${text}`))
  const notes = [...new Set([own, ...shown.map(({ status }) => status)].flatMap((status) => status.notes ?? []))]
  return {
    ...own,
    sources: running.length > 0 ? sources : sources.map((source) => ({ ...source, phase: 'away' })),
    monitors: monitors.length > 0 ? monitors : own.monitors,
    limits:
      limits.length > 0 ? [...new Map(limits.map((one) => [`${one.source} ${one.address}`, one])).values()] : undefined,
    transactionsScored: sumOf(sources, (source) => source.transactionsScored) ?? 0,
    problems: [...(own.problems ?? []), ...problems],
    notes: notes.length > 0 ? notes : undefined,
    consumers: {
      running: running.map(({ name }) => name),
      reportAgeMs: Math.max(0, ...shown.map(({ atMs }) => nowMs - atMs)),
      conditions,
    },
  }
}

/** Keeps the report with the most matches for each monitor, because consumers that stand by report it too. */
function activeMonitors(all: readonly MonitorStatus[]): MonitorStatus[] {
  const byMonitor = Map.groupBy(all, ({ name, address, source }) => JSON.stringify([name, address, source]))
  return Array.from(byMonitor.values(), (reports) =>
    reports.reduce((one, other) => (other.matches > one.matches ? other : one)),
  )
}

/** Combines what several consumers, or the two groups of one, report about each source. */
export function joinSources(all: readonly SourceStatus[]): SourceStatus[] {
  const rankOf = ({ phase }: SourceStatus) => phasesWorstFirst.indexOf(phase)
  return Array.from(Map.groupBy(all, ({ name }) => name).values(), (parts) => {
    const worst = parts.reduce((one, other) => (rankOf(other) < rankOf(one) ? other : one))
    // Each consumer reads a node completely.
    if (worst.kind !== 'kafka') return worst
    const withheld = (reason: 'budget' | 'repeat' | 'label') => sumOf(parts, (part) => part.withheld?.[reason]) ?? 0
    return {
      ...worst,
      transactionsScored: sumOf(parts, (part) => part.transactionsScored) ?? 0,
      lagMessages: sumOf(parts, (part) => part.lagMessages),
      rulesLagMessages: sumOf(parts, (part) => part.rulesLagMessages),
      lateMessages: sumOf(parts, (part) => part.lateMessages),
      alertsToday: sumOf(parts, (part) => part.alertsToday),
      withheld: parts.some((part) => part.withheld !== undefined)
        ? { budget: withheld('budget'), repeat: withheld('repeat'), label: withheld('label') }
        : undefined,
      blind: parts.find((part) => part.blind !== undefined)?.blind,
      blockAgeSeconds: parts.find((part) => part.blockAgeSeconds !== undefined)?.blockAgeSeconds,
      forecasts: parts.find((part) => part.forecasts !== undefined)?.forecasts,
      lastError: worst.lastError ?? parts.find((part) => part.lastError !== undefined)?.lastError,
    }
  })
}

/** Returns `undefined` if no part has a value. */
function sumOf(parts: readonly SourceStatus[], read: (part: SourceStatus) => number | undefined): number | undefined {
  const values = parts.flatMap((part) => read(part) ?? [])
  return values.length === 0 ? undefined : values.reduce((sum, value) => sum + value)
}
