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

interface TrafficStep {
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
}

/** What the counts of a step show. */
interface Comparison {
  /** How many requests the new version has had: fewer than a judgement takes, enough, or all that a step ever collects. */
  readonly sample: 'small' | 'enough' | 'full'
  /** A kind of failure that is significantly more frequent in the new version. */
  readonly failure: Worsening | undefined
  /** Any worsening, even if it is not significant yet. */
  readonly suspicion: Worsening | undefined
  /** Says in which ways the new version is slower. */
  readonly slowness: readonly string[]
  /** Says that the old version has had too few requests for a comparison. */
  readonly noBaseline: string | undefined
}

interface Judgement {
  readonly state: GateReport['state']
  readonly reasons: readonly string[]
}

/**
 * Evaluates a step from the requests counted since it began. Fails immediately on significantly more errors or on harm to the chain.
 * Fails at the deadline if the new version is slower, has too few requests, or still needs the operator's confirmation.
 */
export function judgeTraffic(step: TrafficStep): GateReport {
  const { percent, counts, names } = step
  const comparison = compare(step)
  const { state, reasons } = judgeAtOnce(step, comparison) ?? judgeByTime(step, comparison)
  const shares = `${percent} % of requests go to ${names.next}: ${failuresText(counts.next)} failed (${names.old}: ${failuresText(counts.old)})`
  return { state, reason: [shares, ...reasons].join('; ') }
}

function compare(step: TrafficStep): Comparison {
  const { old, next } = step.counts
  const sample = sampleOf(step)
  const [failures, tails] = [moreFailures(next, old), slowerTail(next, old)]
  const [failure, tail] = [failures, tails].map((found) => found.find(({ grade }) => grade === 'certain'))
  const slowness = [
    ...(isSlower(next, old) ? [`a response takes ${millis(next)} ms instead of ${millis(old)} ms`] : []),
    ...(tail ? [inWords(tail, step)] : []),
  ]
  const uncounted =
    old.requests === 0
      ? `no request to ${step.names.old} was counted`
      : `too few requests to ${step.names.old} were counted`
  return {
    sample,
    failure,
    suspicion: failures[0] ?? tails[0],
    slowness: sample === 'small' ? [] : slowness,
    noBaseline: next.requests > 0 && old.requests < leastOldRequests ? uncounted : undefined,
  }
}

function sampleOf({ counts: { next }, trial: canary }: TrafficStep): Comparison['sample'] {
  if (next.requests < canary.requests) return 'small'
  return next.requests < mostRequestsTimes * canary.requests ? 'enough' : 'full'
}

/** Ends a step before its time. The order matters: `promote` overrules slowness, but neither errors nor harm. */
function judgeAtOnce(step: TrafficStep, { sample, failure, slowness, noBaseline }: Comparison): Judgement | undefined {
  const { percent, trial: canary, counts, decision, harm } = step
  const { next } = counts
  if (decision?.answer === 'abort') return { state: 'fail', reasons: [`stopped by ${decision.by}`] }
  if (harm !== undefined) return { state: 'fail', reasons: [harm] }
  if (failure) {
    // If all failures are server errors, the totals need no breakdown.
    const isPlain = failure.isServerError && failure.next.failed === next.failed
    return { state: 'fail', reasons: isPlain ? [] : [inWords(failure, step)] }
  }
  const mostFail = sample !== 'small' && 2 * next.failed > next.requests
  // The old version gets no requests any more, so the failures are judged alone.
  if (noBaseline && percent === 100 && mostFail) return { state: 'fail', reasons: [noBaseline] }
  if (decision !== undefined) return { state: 'pass', reasons: [`promoted by ${decision.by}`] }
  if (sample === 'full' && slowness.length > 0 && !canary.confirm) return { state: 'fail', reasons: slowness }
  return undefined
}

/** A step that is ready passes after the old version's time. Any other gets one more period to become ready, and then fails. */
function judgeByTime(step: TrafficStep, comparison: Comparison): Judgement {
  const { trial: canary, names, problems, startedMs, nowMs } = step
  const { sample, suspicion, slowness, noBaseline } = comparison
  const keptUntilMs = startedMs + canary.keepMs
  const deadlineMs = keptUntilMs + canary.stepMs
  const doubts = [...slowness, ...problems, ...(noBaseline ? [noBaseline] : [])]

  if (sample !== 'small' && doubts.length === 0 && !canary.confirm) {
    const stays = `${names.old} stays until ${timeText(keptUntilMs)}, or until \`windlass promote\`; \`windlass abort\` goes back to it`
    if (nowMs < keptUntilMs) return { state: 'waiting', reasons: [stays] }
    if (suspicion && sample !== 'full' && nowMs < deadlineMs)
      return { state: 'waiting', reasons: [`counts more requests, because ${inWords(suspicion, step)}`] }
    return { state: 'pass', reasons: [] }
  }
  const wanted = `${grouped(canary.requests)} requests`
  if (nowMs < deadlineMs) {
    const orRequests = sample === 'small' && !canary.confirm ? `${wanted} or ` : ''
    const waits = `waits for ${orRequests}\`windlass promote\`; without, all requests go back to ${names.old} at ${timeText(deadlineMs)}`
    return { state: 'waiting', reasons: [...doubts, waits] }
  }
  const lacks = canary.confirm ? 'it was not promoted in time' : `a judgement takes ${wanted}, or \`windlass promote\``
  return { state: 'fail', reasons: doubts.length > 0 ? doubts : [lacks] }
}

function inWords({ what, next, old }: Worsening, { names }: TrafficStep): string {
  return `${failuresText(next)} ${what} (${names.old}: ${failuresText(old)})`
}

function timeText(atMs: number): string {
  return `${new Date(atMs).toISOString().slice(11, 16)} UTC`
}

function isSlower(next: RequestCounts, old: RequestCounts): boolean {
  if (old.requests === 0) return false
  const [slow, usual] = [next.seconds / next.requests, old.seconds / old.requests]
  return slow > usual * slowerTimes && slow > usual + slowerSeconds
}

function millis({ seconds, requests }: RequestCounts): string {
  return grouped(Math.round((seconds / requests) * 1000))
}
