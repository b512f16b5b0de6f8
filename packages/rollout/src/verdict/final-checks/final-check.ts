import type { Unverified } from '@windlass/facts/gate-state'
import type { Observation } from '@windlass/target/observation'
import type { Fault } from '../../decision/fault.ts'
import type { AnyOperation } from '../../plan/action-operation.ts'
import type { Backend } from '../../records/known-facts.ts'
import type { Measurement } from '../../routes/measurement.ts'
import type { Failure, RolloutEvent } from '../../run/rollout-event.ts'
import type { OperationTurn } from '../../run/run-plan.ts'
import type { ChangeTimeline } from '../change-timeline.ts'
import type { VerifiedRun } from '../verified-run.ts'

/** The result for one subject of a final check. Its `name` identifies the subject across releases, as the URL of a route does. */
export type CheckResult =
  /** A test request `proves` that its backends work, unless it has only got a redirect or a refusal. */
  | { readonly state: 'passed'; readonly name?: string; readonly proves?: readonly Backend[] | undefined }
  | FailedResult
  /** The check could not be made, or its evidence shows neither a pass nor a failure. */
  | { readonly state: 'inconclusive'; readonly name?: string; readonly unverified: Unverified }
  | { readonly state: 'not-applicable'; readonly name?: string }

export interface FailedResult {
  readonly state: 'failed'
  readonly name: string
  readonly failure: Failure
  readonly fault: Fault
}

/** What a check can learn from its plan, and do to it, while that runs. */
export interface RunningPlan {
  readonly timeline: ChangeTimeline
  /** Reports a failure that is certain already, so that a rollback need not wait for the end of the plan. */
  failEarly(failed: FailedResult): Promise<void>
}

/** A check that a completed plan must pass to be verified. If one of its methods throws, it is inconclusive. */
export interface FinalCheck {
  /** Names what is checked, before the words "could not be checked". */
  readonly subject: string
  appliesTo(run: VerifiedRun): boolean
  /** Notes the state before the plan runs. */
  start(run: VerifiedRun, running: RunningPlan): StartedCheck | Promise<StartedCheck>
}

export interface StartedCheck extends Partial<Disposable> {
  /** Sees each event of the plan. */
  follow?(event: RolloutEvent): void
  /** Whether clients get errors on a route that the plan affects. */
  hasFailingRoute?(): boolean
  /** Names the services that answered with a server error themselves before the plan, and that a failing route depends on. */
  faultyServices?(): readonly string[]
  /** Delays an operation while what the check sees speaks against it. */
  before?(operation: AnyOperation, turn: OperationTurn): Promise<void>
  /** Judges the completed plan. `finalState` observes the target once for all checks. */
  finish(finalState: () => Promise<Observation>): Promise<readonly CheckResult[]>
  /** Stores what `finish` has seen, unless that has ended the change. */
  commit?(): Promise<void>
  /** Judges again what had passed, once the release has deleted what it drops. */
  afterDeletions?(): Promise<readonly CheckResult[]>
  /** Returns what the check has seen as a client so far. */
  measurement?(): Measurement | undefined
}

/** Converts the doubts of a check that was made into its results. */
export function passedUnless(doubts: readonly Unverified[]): readonly CheckResult[] {
  return doubts.length > 0 ? doubts.map((unverified) => ({ state: 'inconclusive', unverified })) : [{ state: 'passed' }]
}

/** Returns the result of a check that could not be made, and that `verify` repeats. */
export function couldNotCheck(subject: string, reason: string): CheckResult {
  const what = `${subject} could not be checked: ${reason}`
  return { state: 'inconclusive', unverified: { what, command: 'windlass verify', kind: 'unobserved' } }
}

export function unverifiedAmong(results: readonly CheckResult[]): readonly Unverified[] {
  return results.flatMap((result) => (result.state === 'inconclusive' ? result.unverified : []))
}
