import type { GateReport } from '@windlass/facts/gate-state'
import type { Canary } from '@windlass/target/resource'
import { failuresText, grouped, moreFailures, slowerTail, type Worsening } from './compare-versions.ts'
import type { TrafficDecision } from './decision.ts'
import type { RequestCounts, VersionCounts } from './request-counts.ts'

/** While a regression is suspected but not significant, a step collects up to this multiple of its configured requests. */
const mostRequestsTimes = 12
/** The minimum number of requests to the old version for a comparison. */
const leastOldRequests = 30
/** Mean latency counts as worse only if it exceeds the old version's by both this factor and this margin. */
const slowerTimes = 2
const slowerSeconds = 0.05

/**
 * Evaluates a step from the requests counted since it began. Fails immediately on significantly more errors or on harm to the chain.
 * Fails at the deadline if the new version is slower, has too few requests, or still needs the operator's confirmation.
 */
export function judgeTraffic(options: {
  readonly percent: number
  readonly trial: Omit<Canary, 'steps'>
  readonly counts: VersionCounts
  /** `release 8`, `release 7` */
  readonly names: { readonly next: string; readonly old: string }
  readonly decision: TrafficDecision | undefined
  /** Describes the harm that was seen on the chain. */
  readonly harm: string | undefined
  /** The reads that failed in this poll. While there are any, the step passes only with `promote`. */
  readonly problems: readonly string[]
  readonly startedMs: number
  readonly nowMs: number
}): GateReport {
  const { percent, trial: canary, counts, names, decision, harm, problems, startedMs, nowMs } = options
  const { old, next } = counts
  const shares = `${percent} % of requests go to ${names.next}: ${failuresText(next)} failed (${names.old}: ${failuresText(old)})`
  const enough = next.requests >= canary.requests
  const isCounted = next.requests >= mostRequestsTimes * canary.requests
  const inWords = ({ what, ...sides }: Worsening) =>
    `${failuresText(sides.next)} ${what} (${names.old}: ${failuresText(sides.old)})`
  const [failures, tails] = [moreFailures(next, old), slowerTail(next, old)]
  const [failure, tail] = [failures, tails].map((found) => found.find(({ grade }) => grade === 'certain'))
  const slow = [
    ...(enough && isSlower(next, old) ? [`a response takes ${millis(next)} ms instead of ${millis(old)} ms`] : []),
    ...(enough && tail ? [inWords(tail)] : []),
  ]
  const unmeasured =
    old.requests === 0 ? `no request to ${names.old} was counted` : `too few requests to ${names.old} were counted`
  const lacksMeasure = next.requests > 0 && old.requests < leastOldRequests
  const unverifiedChecks = [...slow, ...problems, ...(lacksMeasure ? [unmeasured] : [])]
  const report = (state: GateReport['state'], ...why: readonly string[]) => ({
    state,
    reason: [shares, ...why].join('; '),
  })
  if (decision?.answer === 'abort') return report('fail', `stopped by ${decision.by}`)
  if (harm !== undefined) return report('fail', harm)
  // If all failures are server errors, the totals need no breakdown.
  const isPlain = failure?.isServerError && failure.next.failed === next.failed
  if (failure) return report('fail', ...(isPlain ? [] : [inWords(failure)]))
  if (lacksMeasure && percent === 100 && enough && 2 * next.failed > next.requests) return report('fail', unmeasured)
  if (decision !== undefined) return report('pass', `promoted by ${decision.by}`)
  if (isCounted && slow.length > 0 && !canary.confirm) return report('fail', ...slow)
  const [suspicion] = [...failures, ...tails]
  const goes = enough && unverifiedChecks.length === 0 && !canary.confirm
  const endsMs = startedMs + canary.keepMs + (goes ? 0 : canary.stepMs)
  const wanted = `${grouped(canary.requests)} requests`
  if (goes && nowMs >= endsMs && nowMs < endsMs + canary.stepMs && suspicion && !isCounted)
    return report('waiting', `counts more requests, because ${inWords(suspicion)}`)
  if (nowMs >= endsMs) {
    if (goes) return report('pass')
    const lacks = canary.confirm
      ? 'it was not promoted in time'
      : `a judgement takes ${wanted}, or \`windlass promote\``
    return report('fail', ...(unverifiedChecks.length > 0 ? unverifiedChecks : [lacks]))
  }
  const endsAt = `${new Date(endsMs).toISOString().slice(11, 16)} UTC`
  const waits = goes
    ? `${names.old} stays until ${endsAt}, or until \`windlass promote\`; \`windlass abort\` goes back to it`
    : `waits for ${enough || canary.confirm ? '' : `${wanted} or `}\`windlass promote\`; without, all requests go back to ${names.old} at ${endsAt}`
  return report('waiting', ...unverifiedChecks, waits)
}

function isSlower(next: RequestCounts, old: RequestCounts): boolean {
  if (old.requests === 0) return false
  const [slow, usual] = [next.seconds / next.requests, old.seconds / old.requests]
  return slow > usual * slowerTimes && slow > usual + slowerSeconds
}

function millis({ seconds, requests }: RequestCounts): string {
  return grouped(Math.round((seconds / requests) * 1000))
}
