import type { Target } from '@windlass/target/target'
import type { Traffic } from '../dashboard-state.ts'

type LoggingTarget = { readonly routes?: Pick<NonNullable<Target['routes']>, 'clientResponses'> | undefined }

const minuteMs = 60_000
const shownMinutes = 60

/** The responses of one minute, by route. */
type Counts = Map<string, { requests: number; errors: number }>

/** Counts the responses that clients have got in the last hour. After its first reading, it reads only the latest minutes. */
export class TrafficReader {
  readonly #target: LoggingTarget
  /** The counts by the start of their minute. */
  #minutes = new Map<number, Counts>()
  #readAtMs = 0

  constructor(target: LoggingTarget) {
    this.#target = target
  }

  async read(nowMs: number, signal: AbortSignal): Promise<Traffic | null> {
    const firstMs = startOfMinute(nowMs) - (shownMinutes - 1) * minuteMs
    // A response is logged a moment after its time, so the end of the last reading may have been incomplete.
    const sinceMs = Math.max(firstMs, startOfMinute(this.#readAtMs - 5_000))
    const responses = (await this.#target.routes?.clientResponses?.(signal, sinceMs)) ?? []
    const minutes = new Map([...this.#minutes].filter(([atMs]) => atMs >= firstMs && atMs < sinceMs))
    for (const { atMs, backend, route = backend, status } of responses) {
      if (atMs < sinceMs) continue
      const counts: Counts = minutes.get(startOfMinute(atMs)) ?? new Map()
      const { requests, errors } = counts.get(route) ?? { requests: 0, errors: 0 }
      counts.set(route, { requests: requests + 1, errors: errors + Number(status >= 500) })
      minutes.set(startOfMinute(atMs), counts)
    }
    this.#minutes = minutes
    this.#readAtMs = nowMs
    return trafficOf(minutes, nowMs)
  }
}

function startOfMinute(atMs: number): number {
  return Math.floor(atMs / minuteMs) * minuteMs
}

/** Leaves out the time before the first response, because the log may have been rotated then. */
function trafficOf(minutes: ReadonlyMap<number, Counts>, nowMs: number): Traffic | null {
  const timesMs: number[] = []
  for (let atMs = Math.min(...minutes.keys()); atMs <= nowMs; atMs += minuteMs) timesMs.push(atMs)
  if (timesMs.length === 0) return null
  const names = new Set([...minutes.values()].flatMap((counts) => [...counts.keys()]))
  const routes = [...names].toSorted().map((name) => {
    const counts = timesMs.map((atMs) => minutes.get(atMs)?.get(name))
    return { name, requests: counts.map((one) => one?.requests ?? 0), errors: counts.map((one) => one?.errors ?? 0) }
  })
  return { timesMs, routes }
}
