import type { Trial } from '@windlass/target/resource'
import type { GateReport } from '../gates/verdict.ts'
import type { TrafficDecision } from './decision.ts'
import type { RequestCounts, VersionCounts } from './request-counts.ts'

/** Failures that chance explains in fewer than one of 10,000 looks: a step looks hundreds of times. */
const certainDeviations = 4
/** With fewer failures nothing is certain. */
const fewestFailures = 5
/** New answers may take this many times as long as the old ones, and this much longer. */
const slowerTimes = 2
const slowerSeconds = 0.05

/**
 * Judges a step by what has been counted since it began. Fails as soon as the new version certainly fails more often or the
 * chain shows harm, and when the time is over while it is slower, without enough requests, or without the answer of a person.
 */
export function judgeTraffic(options: {
  readonly percent: number
  readonly trial: Omit<Trial, 'steps'>
  readonly counts: VersionCounts
  /** `release 8`, `release 7` */
  readonly names: { readonly next: string; readonly old: string }
  readonly decision: TrafficDecision | undefined
  /** What has happened on the chain. */
  readonly harm: string | undefined
  /** What could not be read this time: then only a person lets the step pass. */
  readonly problems: readonly string[]
  readonly startedMs: number
  readonly nowMs: number
}): GateReport {
  const { percent, trial, counts, names, decision, harm, problems, startedMs, nowMs } = options
  const { old, next } = counts
  const shares = `${percent} % of requests go to ${names.next}: ${failuresText(next)} failed (${names.old}: ${failuresText(old)})`
  const enough = next.requests >= trial.requests
  const slow = enough && isSlower(next, old) ? [`an answer takes ${millis(next)} ms instead of ${millis(old)} ms`] : []
  // Prometheus may scrape the new version first.
  const isAlone = percent < 100 && old.requests === 0 && next.failed > 0
  const doubts = [...slow, ...problems, ...(isAlone ? [`no request to ${names.old} was counted`] : [])]
  const report = (state: GateReport['state'], ...why: readonly string[]) => ({
    state,
    reason: [shares, ...why].join('; '),
  })
  if (decision?.answer === 'abort') return report('fail', `stopped by ${decision.by}`)
  if (harm !== undefined) return report('fail', harm)
  if (!isAlone && failsMore(next, old)) return report('fail')
  if (decision !== undefined) return report('pass', `promoted by ${decision.by}`)
  const goes = enough && doubts.length === 0 && !trial.confirm
  const endsMs = startedMs + trial.keepMs + (goes ? 0 : trial.stepMs)
  const wanted = `${grouped(trial.requests)} requests`
  if (nowMs >= endsMs) {
    if (goes) return report('pass')
    const lacks = trial.confirm ? 'it was not promoted in time' : `a judgement takes ${wanted}`
    return report('fail', ...(doubts.length > 0 ? doubts : [lacks]))
  }
  const endsAt = `${new Date(endsMs).toISOString().slice(11, 16)} UTC`
  const waits = goes
    ? `${names.old} stays until ${endsAt}, or until \`windlass promote\`; \`windlass abort\` goes back to it`
    : `waits for ${enough || trial.confirm ? '' : `${wanted} or `}\`windlass promote\`; without, all requests go back to ${names.old} at ${endsAt}`
  return report('waiting', ...doubts, waits)
}

type Failures = Pick<RequestCounts, 'requests' | 'failed'>

/** `31 of 1,204` */
export function failuresText({ failed, requests }: Failures): string {
  return `${grouped(failed)} of ${grouped(requests)}`
}

/** Whether more of the new requests fail than chance explains (two-proportion z-test, one-sided). */
export function failsMore(next: Failures, old: Failures): boolean {
  if (next.failed < fewestFailures) return false
  if (old.requests === 0) return next.failed / next.requests > 0.01
  const common = (next.failed + old.failed) / (next.requests + old.requests)
  const deviation = Math.sqrt(common * (1 - common) * (1 / next.requests + 1 / old.requests))
  return next.failed / next.requests - old.failed / old.requests > certainDeviations * deviation
}

function isSlower(next: RequestCounts, old: RequestCounts): boolean {
  if (old.requests === 0) return false
  const [slow, usual] = [next.seconds / next.requests, old.seconds / old.requests]
  return slow > usual * slowerTimes && slow > usual + slowerSeconds
}

function millis({ seconds, requests }: RequestCounts): string {
  return grouped(Math.round((seconds / requests) * 1000))
}

function grouped(count: number): string {
  return count.toLocaleString('en-US')
}
