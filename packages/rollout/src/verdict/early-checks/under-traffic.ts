import type { Resource } from '@windlass/target/resource'
import { leastOutage } from '../../routes/samples.ts'
import type { FailedResult } from '../final-checks/final-check.ts'
import { leastRoundMs, roundMs } from '../requests/test-client.ts'
import { descriptionOf, mayWait, observeMsOf, type VerifiedRun } from '../verified-run.ts'
import {
  type Comparison,
  compareOnce,
  compareReplicas,
  isConclusive,
  type Regression,
  resultOfRegression,
} from './compare-replicas.ts'

/** A version that works only without clients would otherwise get and lose them forever. */
const mostAttempts = 3

/**
 * Keeps checking the first new replica on one machine for the observation period, while it has clients. If it begins to fail, they return
 * to the old version. It gets them back once it passes again, for another whole period.
 */
export async function checkUnderTraffic(
  run: VerifiedRun,
  workload: Resource,
  comparison: Comparison,
): Promise<FailedResult | undefined> {
  const { target, signal } = run
  for (let attempt = 1; !run.facts?.outdated.has(workload.component); attempt++) {
    const regression = await awaitRegression(run, comparison)
    if (regression === undefined) return undefined
    await target.probation?.begin(workload, signal)
    if (attempt === mostAttempts) return resultOfRegression(run, workload, regression)
    const result = await compareReplicas(run, workload, comparison)
    if (result.state === 'failed') return result
    await target.probation?.end(workload, signal)
  }
  return undefined
}

/** Returns a regression that begins within the observation period, and lasts for several rounds. */
async function awaitRegression(run: VerifiedRun, { tests, findPair }: Comparison): Promise<Regression | undefined> {
  const { clock, signal } = run
  const endMs = clock.nowMs() + observeMsOf(run)
  const pauseMs = Math.max(roundMs, leastRoundMs(tests, descriptionOf(run)))
  let failedRounds = 0
  while (mayWait(run) && (failedRounds > 0 || clock.nowMs() < endMs)) {
    await clock.sleep({ ms: failedRounds > 0 ? pauseMs : Math.min(pauseMs, endMs - clock.nowMs()), signal })
    const pair = await findPair(run)
    if (pair === undefined) return undefined
    const { worst: regression } = await compareOnce(tests, pair)
    failedRounds = regression && isConclusive(regression) ? failedRounds + 1 : 0
    if (failedRounds === leastOutage.failures) return regression
  }
  return undefined
}
