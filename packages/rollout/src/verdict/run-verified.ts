import type { Unverified } from '@windlass/facts/gate-state'
import type { Observation } from '@windlass/target/observation'
import type { AnyOperation } from '../plan/action-operation.ts'
import { migrationJobsOf } from '../plan/data/migration-jobs.ts'
import { type RunPlanOptions, runPlan } from '../run/run-plan.ts'
import { withLastCrash } from './crash-lines.ts'
import { EarlyChecks } from './early-checks/early-checks.ts'
import { awaitSuccessors } from './evictions.ts'
import type { FailedResult } from './final-checks/final-check.ts'
import { type CheckResult, unverifiedAmong } from './final-checks/final-check.ts'
import { RunningChecks } from './final-checks/running-checks.ts'
import type { Trace } from './judge.ts'
import { ObservedRun } from './observed-run.ts'
import { unknownState } from './open-checks/open-checks.ts'
import { failuresAmong, remedyOfFailedGate, withRemedy } from './remedy.ts'
import { descriptionOf, isDeploy, isObserved, mayWait, observeMsOf, type VerifiedRun } from './verified-run.ts'

type Seen = Pick<Trace, 'ran' | 'unverified' | 'after' | 'results' | 'mustStay'>

const notAwaited: CheckResult = {
  state: 'inconclusive',
  unverified: { what: 'no gate was awaited', command: 'windlass verify', kind: 'unobserved' },
}

/**
 * Runs the plan of a release, an action or a verification, and then its final checks. A completed run is verified only if none of
 * its `results` has failed and `unverified` is empty.
 */
export async function runVerified(
  given: VerifiedRun,
): Promise<Seen & Pick<Trace, 'checks' | 'testRequests' | 'hasBrokenOldVersion'>> {
  await using early = new EarlyChecks(given)
  const run = { ...given, afterMigrations: early.oldVersion?.results }
  using checks = new RunningChecks(() => early.errors.measurement())
  if (run.stage !== 'removal' && run.plan.ends !== 'applied') await checks.start(run)
  const emit: RunPlanOptions['emit'] = (event) => {
    checks.follow(event)
    early.follow(event)
    run.emit(
      event.type === 'operation-stopped' && early.failed ? { ...event, detail: 'the release has failed' } : event,
    )
  }
  const planned = await runGates({ ...run, emit }, early)
  const isChecked = planned.ran.state === 'completed' && run.stage !== 'removal'
  if (isChecked && isDeploy(run) && mayWait(run) && run.plan.ends !== 'applied') await awaitSuccessors(run, run.before)
  const seen = isChecked ? await finishChecks(run, checks, planned) : planned
  return {
    ...seen,
    checks,
    testRequests: checks.measurement(),
    hasBrokenOldVersion: early.oldVersion?.failsOnMigratedData,
  }
}

async function runGates(run: VerifiedRun, early: EarlyChecks): Promise<Seen> {
  const found: Unverified[] = []
  const onUnverified = (one: Unverified, operation?: AnyOperation) => {
    if (!operation || !isReconnecting(operation, run)) found.push(one)
  }
  const guarded = {
    ...run,
    onUnverified,
    migrationJobs: migrationJobsOf({ rendered: run.plan.rendered, description: descriptionOf(run) }),
    signal: AbortSignal.any([run.signal, early.signal]),
    delay: early.before.bind(early),
  }
  const isUrgent = () => run.stage === 'rollback' || early.oldVersion?.hasFailed === true
  const observed = {
    observeMs: observeMsOf(run),
    cutShort: run.observe?.cutShort,
    isUrgent,
    checkUnderTraffic: early.underTraffic.bind(early),
  }
  const ran = isObserved(run) ? await new ObservedRun({ ...guarded, ...observed }).run() : await runPlan(guarded)
  if (ran.state === 'completed') await early.dataCompared
  found.push(...early.data.unverified, ...early.errors.unverified(), ...early.staleFollowers)
  if (early.failed && ran.state !== 'failed') return stoppedBy(withRemedy(early.failed, run))
  if (ran.state === 'failed') {
    const failure = await withLastCrash(ran.failure, run.plan.rendered, run)
    const remedy = await remedyOfFailedGate(run, failure, await early.updatedForMigration())
    if (remedy !== 'undo') return stoppedBy({ failure, remedy })
    return { ran: { ...ran, failure }, unverified: [] }
  }
  return { ran, unverified: ran.state === 'completed' ? found : [] }
}

function stoppedBy({ failure, remedy }: Pick<FailedResult, 'failure' | 'remedy'>): Seen {
  if (typeof remedy === 'string') return { ran: { state: 'failed', failure }, unverified: [] }
  const hint = `No further replica was replaced. Nothing is undone, because ${remedy.whyKept}.`
  return { ran: { state: 'failed', failure: { ...failure, hint } }, unverified: [], mustStay: true }
}

async function finishChecks(run: VerifiedRun, checks: RunningChecks, planned: Seen): Promise<Seen> {
  const { target, plan, signal } = run
  let observing: Promise<Observation> | undefined
  const finalState = () => {
    observing ??= target.observe({ isQuick: plan.ends === 'applied', signal })
    return observing
  }
  const results: CheckResult[] = plan.ends === 'applied' ? [notAwaited] : []
  const seen = (more: readonly Unverified[] = []): Seen => ({
    ran: planned.ran,
    results,
    unverified: [...planned.unverified, ...unverifiedAmong(results), ...more],
  })
  try {
    for await (const ofCheck of checks.finish(finalState)) {
      // If the final state is unreadable, stop here instead of letting every remaining check report that.
      await observing
      results.push(...ofCheck.map((result) => withRemedy(result, run)))
      const undone = failuresAmong(results).find(({ remedy }) => remedy === 'undo')
      if (undone) return stoppedBy(undone)
    }
    return { ...seen(), after: await finalState() }
  } catch (error) {
    return seen(unknownState(error))
  }
}

/** Whether this gate is for a service that an automatic rollback left unchanged, and that may still be reconnecting. */
function isReconnecting(operation: AnyOperation, { stage, plan }: VerifiedRun): boolean {
  if (stage !== 'rollback' || operation.kind !== 'gate' || operation.gate.kind === 'chain') return false
  const { resource } = operation
  return (
    !plan.bystanders?.has(resource) && plan.operations.every((one) => one.resource !== resource || one.kind === 'gate')
  )
}
