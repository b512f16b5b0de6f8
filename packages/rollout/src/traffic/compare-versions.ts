import type { RequestCounts } from './request-counts.ts'

export type Failures = Pick<RequestCounts, 'requests' | 'failed'>

/** The significance level for a `certain` difference. It is low because a release tests several kinds of failure hundreds of times. */
const certainChance = 0.000_01
const singleLookChance = 0.001
/** The significance level at which a step collects more requests. */
const suspiciousChance = 0.2
/** The minimum number of failures for a significant result. */
const fewestFailures = 5

/** Returns the one-sided p-value of Fisher's exact test: the probability of at least this many new failures if both versions are equal. */
export function chanceOf(next: Failures, old: Failures): number {
  const failures = next.failed + old.failed
  if (next.failed * old.requests <= old.failed * next.requests) return 1
  /** Returns how much likelier `count + 1` of the failures are for the new version than `count`. */
  const step = (count: number) =>
    ((next.requests - count) * (failures - count)) / ((count + 1) * (old.requests - failures + count + 1))
  const negligible = 1e-12
  let [tail, rest] = [1, 0]
  for (let count = next.failed, weight = step(count); weight > negligible; weight *= step(++count)) tail += weight
  for (let count = next.failed - 1, weight = 1; count >= 0 && weight > negligible && rest < 1 / negligible; count--) {
    weight /= step(count)
    rest += weight
  }
  return tail / (tail + rest)
}

/** Whether the new failure rate is significantly higher than the old one, or above 1 % if there are no old calls to compare with. */
export function failsMore(next: Failures, old: Failures): boolean {
  if (old.requests === 0) return next.failed >= fewestFailures && next.failed / next.requests > 0.01
  return gradeOf(next, old) === 'certain'
}

/** Whether the failure rate rose significantly after a change. This is a single comparison, so it uses a less strict significance level. */
export function hasRisen(next: Failures, old: Failures): boolean {
  return next.failed >= fewestFailures && chanceOf(next, old) < singleLookChance
}

function gradeOf(next: Failures, old: Failures): Worsening['grade'] | undefined {
  const chance = chanceOf(next, old)
  if (chance < certainChance && next.failed >= fewestFailures) return 'certain'
  const isNew = old.requests > 0 && old.failed === 0 && next.failed > 1
  return chance < suspiciousChance || isNew ? 'suspicious' : undefined
}

/** A kind of failure or slow response that is more frequent in the new version. */
export interface Worsening {
  readonly grade: 'certain' | 'suspicious'
  /** `were answered with 404` */
  readonly what: string
  readonly isServerError?: boolean
  readonly next: Failures
  readonly old: Failures
}

function worsening(next: RequestCounts, old: RequestCounts, [nextFailed, oldFailed]: readonly [number, number]) {
  const sides = {
    next: { requests: next.requests, failed: nextFailed },
    old: { requests: old.requests, failed: oldFailed },
  }
  const grade = gradeOf(sides.next, sides.old)
  return grade && { grade, ...sides }
}

/** Traefik's status for a request whose client left before the answer. */
const abandoned = '499'

/** Compares failure rates, both overall and per status, so that routine 404s cannot hide a few abandoned requests. */
export function moreFailures(next: RequestCounts, old: RequestCounts): readonly Worsening[] {
  const byStatus = Object.entries(next.statuses).flatMap(([status, count]) => {
    const what = status === abandoned ? 'were abandoned by their client' : `had status ${status}`
    const found = worsening(next, old, [count, old.statuses[status] ?? 0])
    return found ? { ...found, what, isServerError: status.startsWith('5') } : []
  })
  const inTotal = worsening(next, old, [next.failed, old.failed])
  return inTotal ? [...byStatus, { ...inTotal, what: 'failed', isServerError: true }] : byStatus
}

/** The minimum share of slow responses that counts. A smaller share is normal while a process warms up. */
const leastTailShare = 0.01

/**
 * Compares tail latency: new responses above each histogram bound against old responses above the next lower bound. The offset keeps a
 * small shift, such as from 95 ms to 105 ms, from counting as slow.
 */
export function slowerTail(next: RequestCounts, old: RequestCounts): readonly Worsening[] {
  const bounds = Object.keys(next.slowerThan).toSorted((one, other) => Number(one) - Number(other))
  const tails = bounds.slice(1).flatMap((bound, index) => {
    const [slow = 0, usual = 0] = [next.slowerThan[bound], old.slowerThan[bounds[index] ?? '']]
    const found = slow >= leastTailShare * next.requests && worsening(next, old, [slow, usual])
    if (!found) return []
    return { ...found, what: `took more than ${bound} s`, old: { ...found.old, failed: old.slowerThan[bound] ?? 0 } }
  })
  return tails.toReversed()
}

/** `31 of 1,204` */
export function failuresText({ failed, requests }: Failures): string {
  return `${grouped(failed)} of ${grouped(requests)}`
}

export function grouped(count: number): string {
  return count.toLocaleString('en-US')
}
