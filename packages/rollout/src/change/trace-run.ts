import { describeError } from '@windlass/errors/describe-error'
import { mayFail } from '@windlass/errors/may-fail'
import { type KeyedNode, sharedKeyCondition } from '@windlass/facts/shared-keys'
import type { Observation } from '@windlass/target/observation'
import { collectEvidence, type Evidence, storedEvidence } from '../findings/collect-evidence.ts'
import type { AnyOperation } from '../plan/action-operation.ts'
import type { CheckedPlan } from '../plan/clearance.ts'
import { withoutRepeats } from '../plan/unverified.ts'
import type { RolloutEvent } from '../run/rollout-event.ts'
import type { RunPlanOptions } from '../run/run-plan.ts'
import { type Confirmation, confirm } from '../verdict/confirm.ts'
import type { Trace } from '../verdict/judge.ts'
import { runVerified, stoppedAtGate } from '../verdict/run-verified.ts'
import type { VerifiedRun } from '../verdict/verified-run.ts'
import type { HeldChangeContext } from './change-context.ts'
import { removeTestPods } from './remove-test-pods.ts'

/** The settings that differ between releases, rollbacks, removals and actions. */
export interface RunSettings
  extends Pick<RunPlanOptions, 'stage' | 'journal' | 'backUp' | 'migrations' | 'numbers' | 'onFailure' | 'timeoutMs'>,
    Pick<
      VerifiedRun,
      'release' | 'description' | 'previous' | 'unfinished' | 'endsChange' | 'facts' | 'wayBack' | 'measuredUntilMs'
    > {
  /** Operations that run only after the change's outcome has been recorded. */
  readonly postponed?: readonly AnyOperation[]
  /** If this is set, the whole target is compared with the plan at the end. */
  readonly confirms?: Confirmation | undefined
  /** If this is set, the evidence of a failure is stored under this name. */
  readonly evidence?: { readonly name: string; readonly file?: string | undefined; readonly subject?: string }
}

interface TracedRun extends RunSettings, Pick<VerifiedRun, 'awaitMoment' | 'acceptsNewData' | 'acceptsMigratedData'> {
  readonly plan: CheckedPlan
  readonly before: Observation
  /** The checks of the safety rules that could not run. */
  readonly unverified?: Trace['unverified']
  readonly disputed: Set<string>
  /** Called as soon as a gate finds two nodes with the same key. Returns the hint for that failure. */
  onSharedKey(sharers: readonly KeyedNode[]): Promise<string>
}

/** Runs a checked plan, observes and confirms its result, and saves the evidence of a failure before anything else changes. */
export async function traceRun(changeContext: HeldChangeContext, run: TracedRun): Promise<Trace> {
  const { target, clock, lost, locked } = changeContext
  const { postponed = [], confirms, timeoutMs, disputed } = run
  const events: RolloutEvent[] = []
  const emit = (event: RolloutEvent) => {
    events.push(event)
    changeContext.emit(event)
  }
  const keySharers: KeyedNode[] = []
  const timed = { ...changeContext, emit, disputed, keySharers, timeoutMs, timedFromMs: clock.nowMs() }
  const plan = { ...run.plan, operations: run.plan.operations.filter((one) => !postponed.includes(one)) }
  const verifiedRun = { ...timed, ...run, plan }
  const seen = await runVerified(verifiedRun)
  lost.throwIfAborted()
  const confirmed = confirms ? await confirm({ ...timed, before: run.before }, confirms, seen) : seen
  const refuted = seen.ran.state !== 'failed' && confirmed.ran.state === 'failed' && confirmed.ran.failure
  const last = { ...seen, ...(refuted ? await stoppedAtGate(verifiedRun, refuted) : confirmed) }
  const { ran: ended, unverified: unverifiedChecks } = last
  const sharesKey = ended.state === 'failed' && ended.failure.condition === sharedKeyCondition
  const ran = sharesKey ? { ...ended, failure: { ...ended.failure, hint: await run.onSharedKey(keySharers) } } : ended
  const unverified = withoutRepeats([...(run.unverified ?? []), ...unverifiedChecks])
  let trace: Trace = { ...last, ran, unverified, events }
  if (ran.state === 'failed' && run.evidence) {
    const failed = { plan: run.plan, failure: ran.failure, events, release: run.release?.number ?? 0 }
    const found = await collectEvidence({ ...changeContext, ...failed, file: undefined, ...run.evidence, ...locked })
    const record = await keepEvidence(changeContext, run.evidence.name, found.evidence)
    trace = { ...trace, explained: { ...found, record } }
  }
  // A test pod stays until its log has been read. If it cannot be deleted now, it ends at its deadline.
  if (run.stage === 'release' && ran.state !== 'completed')
    await removeTestPods({ target, clock, signal: lost }).catch(mayFail({ signal: lost }))
  return trace
}

/** Stores the evidence, and returns the record's name. A failed write must not prevent the rollback. */
async function keepEvidence(
  changeContext: HeldChangeContext,
  name: string,
  evidence: Evidence,
): Promise<string | undefined> {
  const { target, lost, emit, clock } = changeContext
  try {
    await target.records.write({ name, value: storedEvidence(evidence), signal: lost })
    return name
  } catch (error) {
    lost.throwIfAborted()
    emit({ type: 'evidence-lost', evidence: name, detail: describeError(error).message, atMs: clock.nowMs() })
    return undefined
  }
}
