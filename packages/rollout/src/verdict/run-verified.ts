import type { Unverified } from '@windlass/facts/gate-state'
import type { Observation } from '@windlass/target/observation'
import type { AnyOperation } from '../plan/action-operation.ts'
import { type RunPlanOptions, runPlan } from '../run/run-plan.ts'
import { type CheckResult, unverifiedAmong } from './final-checks/final-check.ts'
import { RunningChecks } from './final-checks/running-checks.ts'
import type { Trace } from './judge.ts'
import { ObservedRun } from './observed-run.ts'
import { unknownState } from './open-checks/open-checks.ts'
import { failuresAmong, withRemedy } from './remedy.ts'
import { isObserved, observeMsOf, type VerifiedRun } from './verified-run.ts'

type Seen = Pick<Trace, 'ran' | 'unverified' | 'after' | 'results'>

const notAwaited: CheckResult = {
  state: 'inconclusive',
  unverified: { what: 'no gate was awaited', command: 'windlass verify', kind: 'unobserved' },
}

/**
 * Runs the plan of a release, an action or a verification, and then its final checks. A completed run is verified only if none of
 * its `results` has failed and `unverified` is empty.
 */
export async function runVerified(run: VerifiedRun): Promise<Seen & Pick<Trace, 'checks' | 'testRequests'>> {
  using checks = new RunningChecks()
  if (run.stage !== 'removal' && run.plan.ends !== 'applied') await checks.start(run)
  const emit: RunPlanOptions['emit'] = (event) => {
    checks.follow(event)
    run.emit(event)
  }
  const planned = await runGates({ ...run, emit })
  const isChecked = planned.ran.state === 'completed' && run.stage !== 'removal'
  const seen = isChecked ? await finishChecks(run, checks, planned) : planned
  return { ...seen, checks, testRequests: checks.measurement() }
}

async function runGates(run: VerifiedRun): Promise<Seen> {
  const found: Unverified[] = []
  const onUnverified = (one: Unverified, operation?: AnyOperation) => {
    if (!operation || !isReconnecting(operation, run)) found.push(one)
  }
  const observed = { observeMs: observeMsOf(run), cutShort: run.observe?.cutShort }
  const ran = isObserved(run)
    ? await new ObservedRun({ ...run, ...observed, onUnverified }).run()
    : await runPlan({ ...run, onUnverified })
  return { ran, unverified: ran.state === 'completed' ? found : [] }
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
      // Without the final state, every further check would report the same.
      await observing
      results.push(...ofCheck.map((result) => withRemedy(result, run)))
      const undone = failuresAmong(results).find(({ remedy }) => remedy === 'undo')
      if (undone) return { ran: { state: 'failed', failure: undone.failure }, unverified: [] }
    }
    return { ...seen(), after: await finalState() }
  } catch (error) {
    return seen(unknownState(error))
  }
}

/** A service that an automatic rollback leaves alone may still be reconnecting to what it has replaced. */
function isReconnecting(operation: AnyOperation, { stage, plan }: VerifiedRun): boolean {
  if (stage !== 'rollback' || operation.kind !== 'gate' || operation.gate.kind === 'chain') return false
  const { resource } = operation
  return (
    !plan.bystanders?.has(resource) && plan.operations.every((one) => one.resource !== resource || one.kind === 'gate')
  )
}
