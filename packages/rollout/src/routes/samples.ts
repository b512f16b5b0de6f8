import { type Measurement, mostFrequentOf, type UntestedRoute } from './measurement.ts'
import { afterSuccess, isFailure, provesWork, works } from './route-history.ts'
import type { AskedRoute } from './send-request.ts'
import { serviceOf } from './test-request.ts'

export interface Sample {
  readonly sentAtMs: number
  readonly asked: AskedRoute
}

/** The minimum run of consecutive failures that counts as an outage. Shorter runs may be chance. */
export const leastOutage = { failures: 3, ms: 3_500 }

/** Holds the results of the test requests of one change. */
export class Samples {
  readonly #byId = new Map<string, Sample[]>()
  readonly #continuedAtMs: number | undefined

  /** A failure at `continuedAtMs` continues an outage of the release that is being undone, so it counts however soon it ends. */
  constructor(continuedAtMs?: number) {
    this.#continuedAtMs = continuedAtMs
  }

  add(result: AskedRoute, sentAtMs: number): void {
    const samples = this.#byId.get(result.id) ?? []
    const asked = samples.some((one) => works(one.asked)) ? afterSuccess(result) : result
    // Insert in the order of sending, because a slow response can arrive after those to later requests.
    samples.splice(samples.findLastIndex((one) => one.sentAtMs <= sentAtMs) + 1, 0, { asked, sentAtMs })
    this.#byId.set(asked.id, samples)
  }

  /** Forgets the requests to routes that the change has removed. */
  keepOnly(ids: readonly string[]): void {
    for (const id of this.#byId.keys()) if (!ids.includes(id)) this.#byId.delete(id)
  }

  /** Returns the samples from a time on, oldest first. */
  of(id: string, fromMs: number): readonly Sample[] {
    return (this.#byId.get(id) ?? []).filter(({ sentAtMs }) => sentAtMs >= fromMs)
  }

  /** Returns the results from a time on, oldest first. */
  since(id: string, fromMs: number): readonly AskedRoute[] {
    return this.of(id, fromMs).map(({ asked }) => asked)
  }

  /** Returns the results that are either failures, or as good as the route has been. */
  conclusive(id: string, fromMs = 0): readonly AskedRoute[] {
    return this.since(id, fromMs).filter((asked) => works(asked) || isFailure(asked))
  }

  /** Returns the total length of a route's outages. Each lasts from its first failure until the next other result. */
  downSeconds(id: string): number {
    const samples = this.#byId.get(id) ?? []
    let downMs = 0
    let failures: Sample[] = []
    for (const sample of samples) {
      if (isFailure(sample.asked)) failures.push(sample)
      if (isFailure(sample.asked) && sample !== samples.at(-1)) continue
      const fromMs = (failures[0] ?? sample).sentAtMs
      const ms = sample.sentAtMs - fromMs
      const isOutage = weightOf(failures) >= leastOutage.failures && ms >= leastOutage.ms
      if (isOutage || fromMs === this.#continuedAtMs) downMs += ms
      failures = []
    }
    return Math.round(downMs / 1_000)
  }

  /**
   * Summarises the samples, with `changes` as the first notes. Returns `undefined` if there was no route or user check
   * to test, and no service has failed its default request.
   */
  measurement(changes: readonly string[]): Measurement | undefined {
    const latest = [...this.#byId.values()].flatMap((samples) => samples.at(-1)?.asked ?? [])
    if (changes.length === 0 && !latest.some((one) => this.#isWorthReporting(one))) return undefined
    const counted = latest.flatMap(({ id }) => this.conclusive(id)).filter((one) => isFailure(one) || provesWork(one))
    const failures = counted.filter((asked) => isFailure(asked) || (asked.route && asked.hasLostRoute))
    const untested = untestedAmong(latest).map(untestedRoute)
    const notes = [...this.#byId].flatMap(([id, samples]) => {
      // The successes before a 429 may be those of the old version.
      const isUnproven = this.conclusive(id).length === 0 || samples.at(-1)?.asked.isRateLimited === true
      return samples.flatMap(({ asked }, index) => notesOn(asked, isUnproven && index === samples.length - 1))
    })
    return {
      total: counted.length,
      failed: failures.length,
      mostFrequent: mostFrequentOf(failures.map(({ facts }) => ({ reason: facts, count: 1 }))),
      outages: latest
        .map(({ id, name }) => ({
          route: name,
          seconds: this.downSeconds(id),
          isOngoing: this.conclusive(id).slice(-1).some(isFailure) || undefined,
        }))
        .filter(({ seconds }) => seconds > 0),
      untested: untested.length > 0 ? untested : undefined,
      notes: [...new Set([...changes, ...notes])],
    }
  }

  #isWorthReporting({ id, route, check, state, probePort }: AskedRoute): boolean {
    if (probePort !== undefined) return this.since(id, 0).some(isFailure)
    return state !== 'unserved' && (route !== undefined || !check?.isBuiltIn)
  }
}

/** Counts failures, and each time-out twice: its request was not repeated meanwhile. A single one may still be chance. */
function weightOf(failures: readonly Sample[]): number {
  return failures.length + failures.filter(({ asked }) => asked.isTimeout).length
}

/** Selects the routes whose responses show nothing, unless their service has passed a check. */
function untestedAmong(results: readonly AskedRoute[]): readonly AskedRoute[] {
  const backendOf = (asked: AskedRoute) =>
    asked.route?.isAdopted || asked.check?.services ? serviceOf(asked) : asked.backends.join()
  const checked = results.filter((one) => one.checkId !== undefined && provesWork(one)).map(backendOf)
  return results.filter(
    (one) =>
      one.route && !one.isHandshake && one.state === 'answers' && !provesWork(one) && !checked.includes(backendOf(one)),
  )
}

function notesOn(asked: AskedRoute, isUnproven: boolean): readonly string[] {
  const { state, facts, detour } = asked
  // No check could test such a route instead.
  if (asked.isHandshake && works(asked) && !provesWork(asked)) return [`${facts} to a WebSocket handshake`]
  if (state === 'skipped' || (isUnproven && (state === 'unseen' || state === 'silent'))) return [facts]
  return detour === undefined ? [] : [detour]
}

function untestedRoute({
  name,
  status = 0,
  route,
  component,
  backends,
  checkSetting,
  isJsonRpc,
}: AskedRoute): UntestedRoute {
  const { owner, key } = checkSetting ?? { owner: backends[0] ?? component }
  const request = isJsonRpc ? 'rpc: METHOD, harmless: true' : `get: ${route?.path.replace(/\/$/, '')}/PATH`
  const checks = `[{${request}}]`
  return {
    route: name,
    status,
    component: owner,
    check: `checks: ${key === undefined ? checks : `{${key}: ${checks}}`}`,
  }
}
