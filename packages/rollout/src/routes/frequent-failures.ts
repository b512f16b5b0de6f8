import { isFailure } from './route-history.ts'
import type { AskedRoute } from './send-request.ts'

/* A sequential test (CUSUM) distinguishes a route that fails often from one with background errors. */

const errorShare = { background: 0.02, faulty: 0.25 }
const failureWeight = Math.log(errorShare.faulty / errorShare.background)
const successWeight = Math.log((1 - errorShare.faulty) / (1 - errorShare.background))
/** Thresholds as log-likelihood ratios. The ceiling lets a route recover from the failures of its old version. */
const evidence = { likely: 7.5, certain: 12, ceiling: 15 }
/** Additional sampling time by strength of evidence. Weak evidence should barely delay a good release. */
const samplingMs = { possible: 1_600, likely: 10_000 }
/** More failures in a row are an outage, which has its own rule. */
const longestBurst = 3
const leastFailuresAfterwards = 3

/** The conclusive results of one route, oldest first. */
interface Results {
  readonly all: readonly AskedRoute[]
  /** Those since the plan has completed. */
  readonly afterwards: readonly AskedRoute[]
}

/** Whether a route still fails more often than background errors can explain. */
export function failsOften({ all, afterwards }: Results): boolean {
  const recent = withoutOutages(all).filter((asked) => isFailure(asked) && afterwards.includes(asked))
  return recent.length >= leastFailuresAfterwards && evidenceIn(all) >= evidence.certain
}

/** Returns for how long after the plan a route gets further requests, to decide whether it {@link failsOften}. */
export function furtherSamplingMs(results: Results): number {
  const found = evidenceIn(results.all)
  if (found === 0 || failsOften(results)) return 0
  return found < evidence.likely ? samplingMs.possible : samplingMs.likely
}

function evidenceIn(results: readonly AskedRoute[]): number {
  return withoutOutages(results)
    .map((asked) => (isFailure(asked) ? failureWeight : successWeight))
    .reduce((sum, weight) => Math.min(evidence.ceiling, Math.max(0, sum + weight)), 0)
}

function withoutOutages(results: readonly AskedRoute[]): readonly AskedRoute[] {
  const runs: AskedRoute[][] = []
  for (const asked of results) {
    const run = runs.at(-1)
    if (isFailure(asked) && run?.some(isFailure)) run.push(asked)
    else runs.push([asked])
  }
  return runs.filter((run) => run.length <= longestBurst).flat()
}
