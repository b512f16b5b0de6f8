import type { ReleasePurpose } from './plan.ts'

/** How a plan treats what it changes. The planner and the runner read these properties instead of the purpose of a release. */
export interface PlanStrategy {
  /** Whether the running version is the baseline that the desired one must match, in a canary and in the answers of nodes. */
  readonly trustsRunningVersion: boolean
  /** Whether to first handle what is down or frees capacity, without waiting for slow or previously failing resources. */
  readonly restoresServiceFirst: boolean
  /** Whether to run jobs and upgrades at a halt height. A rollback treats them as already done. */
  readonly runsOneTimeSteps: boolean
  /** Whether a change that is lossy or cannot be verified is refused, because the user can still correct the files. */
  readonly refusesRiskyChanges: boolean
  /** The number of the release whose settings and secrets return. */
  readonly revertsTo?: number
}

/** Returns the strategy of a release, or that of an action, which has no purpose. */
export function strategyOf(purpose: ReleasePurpose | undefined): PlanStrategy {
  if (purpose?.kind !== 'rollback')
    return {
      trustsRunningVersion: true,
      restoresServiceFirst: false,
      runsOneTimeSteps: true,
      refusesRiskyChanges: true,
    }
  return {
    trustsRunningVersion: false,
    restoresServiceFirst: true,
    runsOneTimeSteps: false,
    refusesRiskyChanges: false,
    revertsTo: purpose.to,
  }
}
