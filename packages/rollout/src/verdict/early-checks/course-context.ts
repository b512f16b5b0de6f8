import type { Unverified } from '@windlass/facts/gate-state'
import type { Resource } from '@windlass/target/resource'
import type { ReplicaRequest } from '../../routes/replica-requests.ts'
import type { FailedResult } from '../final-checks/final-check.ts'
import type { VerifiedRun } from '../verified-run.ts'
import type { FirstPodErrors } from './first-pod-errors.ts'
import type { PendingChanges } from './pending-changes.ts'
import type { TestPodOutages } from './test-pod-outages.ts'

/** What the early checks of all workloads of a plan share. */
export interface CourseContext {
  readonly run: VerifiedRun
  /** Aborts only if the user interrupts the command. The signal of `run` also aborts after a failure. */
  readonly interruption: AbortSignal
  readonly pending: PendingChanges
  readonly errors: FirstPodErrors
  readonly outages: TestPodOutages
  /** Lists the requests that both versions of a workload must pass. */
  requestsFor(workload: Resource): Promise<readonly ReplicaRequest[]>
  /** Whether the old version is broken already, so that the release must go forward at once. */
  hasOldVersionFailed(): boolean
  /** Whether a route that the plan affects is failing, or one of its workloads was down when it began. */
  hasOutage(): boolean
  onStale(stale: Unverified): void
  /** Ends the plan. */
  fail(failed: FailedResult): void
}
