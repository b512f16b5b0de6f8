import { stallTopic, type Unverified } from '@windlass/facts/gate-state'
import { componentsIn } from '@windlass/stack/stored-stack'
import type { Observation } from '@windlass/target/observation'
import type { AnyOperation } from '../plan/action-operation.ts'
import { migrationJobsOf } from '../plan/data/migration-jobs.ts'
import type { Failure } from '../run/rollout-event.ts'
import { type RunPlanOptions, runPlan } from '../run/run-plan.ts'
import { ChangeTimeline } from './change-timeline.ts'
import { type DecidedFault, decideOn } from './decision/circumstances.ts'
import { EarlyChecks } from './early-checks/early-checks.ts'
import { failuresAmong } from './failed-results.ts'
import { type CheckResult, type FailedResult, unverifiedAmong } from './final-checks/final-check.ts'
import { RunningChecks } from './final-checks/running-checks.ts'
import type { Trace } from './judge.ts'
import { unknownState } from './open-checks/open-checks.ts'
import { withLastCrash } from './replicas/crash-lines.ts'
import { awaitSuccessors } from './replicas/evictions.ts'
import { ObservedRun } from './replicas/observed-run.ts'
import { untestedServices } from './requests/changed-services.ts'
import {
  descriptionOf,
  hasGates,
  isDeploy,
  isObserved,
  mayWait,
  observeMsOf,
  type VerifiedRun,
} from './verified-run.ts'

type Seen = Pick<Trace, 'ran' | 'unverified' | 'after' | 'results' | 'decided' | 'untestedServices'>

const notAwaited: CheckResult = {
  state: 'inconclusive',
  unverified: { what: 'no gate was awaited', command: 'windlass verify', kind: 'unobserved' },
}

/**
 * Runs the plan of a release, an action or a verification, and then its final checks. A completed run is verified only if none of
 * its `results` has failed and `unverified` is empty.
 */
export async function runVerified(
  run: VerifiedRun,
): Promise<Seen & Pick<Trace, 'checks' | 'testRequests' | 'measuredUntilMs'>> {
  await using early = new EarlyChecks(run, {
    hasFailingRoute: () => checks.hasFailingRoute(),
    faultyServices: () => checks.faultyServices(),
    before: (operation, turn) => checks.before(operation, turn),
  })
  using checks: RunningChecks = new RunningChecks(() => early.errors.measurement())
  const timeline = new ChangeTimeline(run.plan, run.clock.nowMs())
  // A release that will be kept completes its plan, and the final check reports the same failure.
  const failEarly = async (failed: FailedResult) => {
    if ((await decideOn(run, failed.fault)).decision.action !== 'keep') early.fail(failed)
  }
  if (run.stage !== 'removal' && run.plan.ends !== 'applied') await checks.start(run, { timeline, failEarly })
  const emit: RunPlanOptions['emit'] = (event) => {
    timeline.follow(event)
    checks.follow(event)
    early.follow(event)
    run.emit(
      event.type === 'operation-stopped' && early.failed ? { ...event, detail: 'the release has failed' } : event,
    )
  }
  const planned = await runGates({ ...run, emit }, early, timeline)
  const isChecked = planned.ran.state === 'completed' && run.stage !== 'removal'
  if (isChecked && isDeploy(run) && mayWait(run) && run.plan.ends !== 'applied') await awaitSuccessors(run, run.before)
  const seen = isChecked ? await finishChecks(run, checks, planned) : planned
  const afterDeletions = async () => {
    const results = await checks.afterDeletions()
    return { results, decided: (await decideOnEach(run, results))[0] }
  }
  return {
    ...seen,
    checks: { afterDeletions, measurement: () => checks.measurement() },
    testRequests: checks.measurement(),
    measuredUntilMs: run.clock.nowMs(),
  }
}

/** Decides on a run that has stopped at a gate, at a step on the target, or when its result was confirmed. */
export async function stoppedAtGate(run: VerifiedRun, failure: Failure): Promise<Seen> {
  const { component, resource } = failure
  return stoppedBy(failure, await decideOn(run, { kind: 'gate', component, resource }))
}

async function runGates(run: VerifiedRun, early: EarlyChecks, timeline: ChangeTimeline): Promise<Seen> {
  let found: Unverified[] = []
  const onUnverified = (one: Unverified, operation?: AnyOperation) => {
    if (!operation || !isReconnecting(operation, run)) found.push(one)
  }
  // A chain may resume during the observation, after which its gate runs again.
  const forgetStall = (component: string) => {
    found = found.filter(({ subject, topic }) => subject !== component || !topic?.startsWith(stallTopic))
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
    isProvenByClients: (component: string) => isProvenByClients(run, component),
    timeline,
    forgetStall,
  }
  const ran = isObserved(run) ? await new ObservedRun({ ...guarded, ...observed }).run() : await runPlan(guarded)
  if (ran.state === 'completed') await Promise.all([early.dataCompared, early.endHolds()])
  found.push(...early.data.unverified, ...early.errors.unverified(), ...early.staleFollowers)
  if (ran.state === 'failed') return stoppedAtGate(run, await withLastCrash(ran.failure, run.plan.rendered, run))
  const [stop] = await decideOnEach(run, early.failed ? [early.failed] : [])
  if (stop) return stoppedBy(stop.failure, stop)
  return { ran, unverified: [...(ran.state === 'completed' ? found : []), ...early.outages.unverified()] }
}

/** Whether a route leads to a service that does not sign. Each replica of a worker or a signer may have a task of its own. */
function isProvenByClients(run: VerifiedRun, name: string): boolean {
  const components = componentsIn(descriptionOf(run))
  const isRouted = Object.values(components).some(({ routes }) => routes?.some(({ component }) => component === name))
  return isRouted && !components[name]?.signs
}

/** Decides on each failure among these results. That only ends the run: `releaseInOrder` starts a rollback. */
function decideOnEach(run: VerifiedRun, results: readonly CheckResult[]) {
  return Promise.all(
    failuresAmong(results).map(async ({ failure, fault }) => ({ failure, ...(await decideOn(run, fault)) })),
  )
}

function stoppedBy(failure: Failure, decided: DecidedFault): Seen {
  const { reason } = decided.decision
  const sentences = [failure.hint, 'No further replica was replaced.', `Nothing is undone, because ${reason}.`]
  const explained = reason === undefined ? failure : { ...failure, hint: sentences.filter(Boolean).join(' ') }
  return { ran: { state: 'failed', failure: explained }, unverified: [], decided }
}

async function finishChecks(run: VerifiedRun, checks: RunningChecks, planned: Seen): Promise<Seen> {
  const { target, plan, signal } = run
  let observing: Promise<Observation> | undefined
  const finalState = () => {
    observing ??= target.observe({ isQuick: plan.ends === 'applied', signal })
    return observing
  }
  const results: CheckResult[] = plan.ends === 'applied' ? [notAwaited] : []
  let kept: DecidedFault | undefined
  const seen = (more: readonly Unverified[] = []): Seen => ({
    ran: planned.ran,
    results,
    decided: kept,
    untestedServices: hasGates(run) && plan.ends !== 'applied' ? untestedServices(run, results) : undefined,
    unverified: [...planned.unverified, ...unverifiedAmong(results), ...more],
  })
  try {
    for await (const ofCheck of checks.finish(finalState)) {
      // If the final state is unreadable, stop here instead of letting every remaining check report that.
      await observing
      results.push(...ofCheck)
      const decided = await decideOnEach(run, ofCheck)
      const stop = decided.find(({ decision }) => decision.action !== 'keep')
      if (stop) return stoppedBy(stop.failure, stop)
      kept ??= decided[0]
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
