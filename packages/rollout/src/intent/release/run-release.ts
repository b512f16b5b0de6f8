import type { Begun, Ending } from '../../change/intent.ts'
import { warnUnstored } from '../../change/warn-unstored.ts'
import { recordBaseline } from '../../findings/baseline.ts'
import { sentence } from '../../findings/finding.ts'
import { type Aftermath, failureParagraph } from '../../findings/paragraph.ts'
import { strategyOf } from '../../plan/plan-strategy.ts'
import { isRemovedFirst } from '../../plan/release/make-room.ts'
import { removalPhase } from '../../plan/release/plan-removal.ts'
import { withUnverified } from '../../plan/unverified.ts'
import { failedChecksOf, withFailedChecks } from '../../records/failed-checks.ts'
import { lastDeployed, writeRelease } from '../../records/history.ts'
import { Journal } from '../../records/journal.ts'
import { recordMissedHalts } from '../../records/missed-halts.ts'
import { type Release, recordName } from '../../records/release.ts'
import { migrationRemarks } from '../../records/released-sentences.ts'
import type { Verdict } from '../../records/verdict-schema.ts'
import { Migrations } from '../../run/migrations.ts'
import { type RunPlanOptions, runPlan } from '../../run/run-plan.ts'
import { refusalsInWords } from '../../safety/check-plan.ts'
import { rememberSigners } from '../../safety/read-situation.ts'
import type { DecidedFault } from '../../verdict/decision/circumstances.ts'
import { type Circumstances, decide } from '../../verdict/decision/decide.ts'
import { undoRisks } from '../../verdict/decision/undo-risks.ts'
import { failedChecksAfter, failuresAmong } from '../../verdict/failed-results.ts'
import { type CheckResult, unverifiedAmong } from '../../verdict/final-checks/final-check.ts'
import { isTouched, type Trace } from '../../verdict/judge.ts'
import { mayBeNeeded } from '../../verdict/needed-resources.ts'
import { completeAdoption } from './complete-adoption.ts'
import { backUpInRelease } from './data/backup-steps.ts'
import { backupsOfMigrations, effectsOfFailure, effectsOfLaterReleases, withAttempts } from './data/lasting-effects.ts'
import { outlastMigrations } from './data/outlast-migrations.ts'
import { finishRelease } from './record-release.ts'
import type { ReleaseEnd, ReleaseRun } from './release-context.ts'
import { type FailedRun, type FailureEnd, rollBack } from './roll-back.ts'
import { jobsToRerun } from './rollback-jobs.ts'
import { settleHolds } from './settle-holds.ts'
import { untestedWorkers } from './untested-workers.ts'

interface ReleaseSettings {
  readonly obstacles: Omit<Circumstances, 'change'>
  readonly timeoutMs: number | undefined
  readonly isFirst: boolean
}

/**
 * Defines how to run the plan of a recorded release, and how to record its result or roll back its failure.
 *
 * Obsolete resources are removed last, after the result is recorded. The release is final by then, so a rollback never has to
 * recreate them. If the removal is interrupted, the next release completes it.
 * `timeoutMs` limits the plan and its confirmation, not a rollback.
 */
export async function begunRelease(
  run: ReleaseRun,
  { obstacles, timeoutMs, isFirst }: ReleaseSettings,
): Promise<Begun<ReleaseEnd>> {
  const { target, clock, lost, plan, before, release, fallback, facts } = run
  const journal = new Journal({ records: target.records, clock, signal: lost, release: release.number })
  const observed = new Map(before.resources.map((resource) => [resource.id, resource]))
  const removals = plan.operations.filter(
    ({ phase, resource }) => phase === removalPhase && !isRemovedFirst(strategyOf(plan.intent), observed.get(resource)),
  )
  // Under `up --watch`, an unresponsive program is blamed on the last edit.
  const good = run.observe?.cutShort ? undefined : (lastDeployed(run.releases) ?? fallback?.release)
  const migrations = new Migrations(release, good, before)
  await recordMissedHalts({ target, signal: lost }, plan, before)
  await facts.flush()
  const isConfirmed = plan.ends === 'verified' && plan.refusals.length === 0
  return {
    settings: {
      stage: 'release',
      release,
      previous: lastDeployed(run.releases),
      unfinished: run.unfinished,
      endsChange: run.followsRestore,
      journal: facts.following(journal),
      backUp: backUpInRelease,
      facts,
      wayBack: { destination: fallback?.release, obstacles },
      migrations,
      timeoutMs,
      // When a stopped release is started again, one failure must not keep the other components from starting.
      onFailure: fallback?.isContinued ? 'go-on' : 'stop',
      numbers: { next: release.number, old: fallback?.release.number ?? release.number - 1 },
      postponed: removals,
      confirms: isConfirmed ? { ...plan, left: new Set(removals.map(({ resource }) => resource)) } : undefined,
      evidence: { name: recordName('evidence', release.number), file: run.file },
    },
    async end({ ran, events, explained, ...seen }) {
      await facts.flush()
      const { decided, measuredUntilMs } = seen
      if (explained && decided)
        return recover({ ...run, events, journal, decided, measuredUntilMs }, explained, migrations)
      if (ran.state !== 'completed') return interrupted(run)
      if (plan.refusals.length > 0) return partlyRefused(run)
      const last = {
        ...run,
        stage: 'release',
        journal,
        timeoutMs,
        plan: { ...plan, warnings: [], operations: removals },
      } as const
      const ending = await completed(run, { ...remarksOn(ran.left), ...seen }, last)
      if (plan.ends === 'applied') return ending
      // The next command reads the signers from the nodes again, so an error here does not fail the release.
      await rememberSigners({ ...run, signal: lost }, ending.result.release, plan.clearance).catch(
        warnUnstored(run, 'the signers'),
      )
      await recordBaseline({ ...run, signal: lost }, release, isFirst ? 'first' : 'changed').catch(
        warnUnstored(run, 'the baseline'),
      )
      return ending
    },
  }
}

/** Records a release whose plan has completed. It runs from now on, even if it has failed a check. */
async function completed(
  run: ReleaseRun,
  seen: Remarks & Pick<Trace, 'unverified' | 'results' | 'checks' | 'decided'>,
  removals: RunPlanOptions,
): Promise<Ending<ReleaseEnd>> {
  const { target, clock, lost, plan } = run
  const status = plan.ends === 'applied' ? 'applied' : 'deployed'
  const { results = [], checks } = seen
  // If one deploy makes several releases, a check that failed in an earlier one also fails the later ones.
  const isContinuation = plan.intent.kind === 'deploy' && plan.intent.completes !== undefined
  const earlier = failedChecksOf(lastDeployed(run.releases)).map((check) =>
    isContinuation ? check : { ...check, isInherited: true },
  )
  const ofMigration = migrationRemarks(run.facts.own)
  const ended = (remark: string | undefined, later: readonly CheckResult[] = []): Release => {
    const unverified = [...seen.unverified, ...unverifiedAmong(later)]
    const paragraph = withUnverified([remark ?? [], ofMigration].flat().join('\n'), unverified)
    return withFailedChecks({ ...run.release, status, paragraph }, failedChecksAfter(earlier, [...results, ...later]))
  }
  if (removals.plan.operations.length > 0)
    await writeRelease({
      records: target.records,
      signal: lost,
      release: { ...ended(seen.paragraph), finishedAtMs: clock.nowMs() },
    })
  const remark = (await removeLast(removals)).paragraph ?? seen.paragraph
  lost.throwIfAborted()
  const removed = status === 'deployed' ? removals.plan.operations : []
  const repeated = removed.some((one) => mayBeNeeded(one, run.release)) ? await checks?.afterDeletions() : undefined
  const later = repeated?.results ?? []
  const entry = await finishRelease(run, ended(remark, later))
  // The adoption is completed last, because the release must be able to restore adopted objects until its success is
  // recorded.
  const incomplete = status === 'deployed' ? await completeAdoption(target, entry, lost) : undefined
  const remarks = [remark ?? [], ofMigration, incomplete ?? []].flat()
  const decided = seen.decided ?? repeated?.decided
  const hasFailed = failuresAmong([...results, ...later]).length > 0
  const ofRollback = plan.intent.kind === 'rollback' ? await effectsOfLaterReleases(run, plan.intent.to) : undefined
  return {
    result: { state: status, release: entry, remarks, decided },
    entry,
    stays: ofRollback ?? (hasFailed ? await backupsOfMigrations(run) : []),
    unverified: [...unverifiedAmong(later), ...untestedWorkers(run.release, run.current, ofRollback ?? [])],
    rechecked: { results: [...results, ...later], decided, testRequests: checks?.measurement() },
    left: hasFailed ? leftForWorkflows(run) : undefined,
  }
}

/** Returns `left` for a failed release that is too risky to undo. Workflows from 0.4.0 roll back unless it is `migrating`. */
function leftForWorkflows(run: ReleaseRun): Verdict['left'] {
  const isRisky = run.facts.breaking.length > 0 || Object.values(undoRisks(run, [])).some(Boolean)
  return isRisky ? 'migrating' : undefined
}

/** Removes obsolete resources. A failed removal causes only a remark, because the next release tries again. */
export async function removeLast(options: RunPlanOptions): Promise<Remarks> {
  const { plan } = options
  if (plan.operations.length === 0) return {}
  const began = new Set(plan.operations.map(({ id }) => id))
  const operations = plan.operations.map((one) => ({ ...one, after: one.after.filter((id) => began.has(id)) }))
  const ran = await runPlan({ ...options, plan: { ...plan, operations }, onFailure: 'go-on' })
  if (ran.state === 'interrupted')
    return { paragraph: 'Not everything that is no longer needed was removed. The next release removes the rest.' }
  if (ran.state === 'completed') return remarksOn(ran.left)
  const { resource, detail } = ran.failure
  const paragraph = `${resource ?? 'An object that is no longer needed'} could not be removed, and the next release tries again: ${sentence(detail)}`
  return { paragraph }
}

type Remarks = Pick<Release, 'paragraph'>

/** Names the deleted objects that still exist, if there are any. */
export function remarksOn(left: ReadonlyMap<string, readonly string[]> | undefined): Remarks {
  return left ? { paragraph: `${[...left.values()].flat().join('. ')}.` } : {}
}

/** Ends a rollback that has restored everything except the workloads that the safety rules have refused. */
async function partlyRefused(run: ReleaseRun): Promise<Ending<ReleaseEnd>> {
  const { plan } = run
  const paragraph = `The other components were rolled back, but ${refusalsInWords(plan)}`
  const release = await finishRelease(run, { ...run.release, status: 'failed', paragraph })
  return { result: { state: 'failed', release, remarks: [paragraph] }, entry: release, fault: paragraph }
}

async function interrupted(run: ReleaseRun): Promise<Ending<ReleaseEnd>> {
  const remarks = [...(await settleHolds(run)), ...migrationRemarks(run.facts.own)]
  const paragraph = [`Release ${run.release.number} was interrupted by the user.`, ...remarks].join('\n')
  const release = await finishRelease(run, { ...run.release, status: 'interrupted', paragraph })
  const result = { state: 'interrupted', release, remarks } as const
  return { result, entry: release, left: 'partial', stays: await backupsOfMigrations(run) }
}

const leftBy: Readonly<Record<Aftermath['kind'], Verdict['left']>> = {
  'nothing-changed': 'unchanged',
  'rolled-back': 'rolled-back',
  migrating: 'migrating',
  left: 'partial',
  continued: 'partial',
  'rollback-failed': 'partial',
  'rollback-interrupted': 'partial',
}

type DecidedRun = FailedRun & { readonly decided: DecidedFault }

async function recover(
  run: DecidedRun,
  { evidence, input, record }: NonNullable<Trace['explained']>,
  migrations: Migrations,
): Promise<Ending<ReleaseEnd>> {
  const { clock, emit, plan, release, decided } = run
  const { diagnosis, failure, paragraph } = evidence
  if (record)
    emit({ type: 'evidence-written', evidence: record, cause: diagnosis.cause, paragraph, atMs: clock.nowMs() })

  const failed = { ...release, failure, runbook: diagnosis.runbook, evidence: record }
  const end = await endFailure({ ...run, release: failed }, migrations)
  const ending = { fault: decided.fault, isMigrating: end.aftermath.kind === 'migrating' }
  const settled = end.status === 'rolled-back' ? [] : await settleHolds(run, ending)
  const attempt = { events: run.events, evidence, isRolledBack: end.status === 'rolled-back' }
  const stays =
    end.aftermath.kind === 'nothing-changed' || end.aftermath.kind === 'migrating' || !run.fallback
      ? []
      : (await effectsOfFailure(run, run.fallback.release.number, attempt)).map((one) => withAttempts(one, evidence))
  const aftermath = { ...end.aftermath, keepsData: stays.length > 0 }
  const unverified =
    aftermath.kind === 'rolled-back'
      ? [...(aftermath.unverified ?? []), ...untestedWorkers(run.fallback?.release, release, stays)]
      : []
  const summary = failureParagraph({
    release: release.number,
    operations: plan.operations,
    diagnosis,
    input,
    aftermath,
  })
  const remarks = [summary, ...settled, ...migrationRemarks(run.facts.own)]
  const stored = withUnverified([...remarks, ...stays.map(({ what }) => what)].join('\n'), unverified)
  const entry = await finishRelease(run, { ...end.release, status: end.status, paragraph: stored })
  const rollback = { destination: release, current: run.current }
  const mayRetry = plan.intent.kind === 'rollback' && aftermath.kind !== 'migrating' && !run.signal.aborted
  const reruns = mayRetry ? await jobsToRerun(run, rollback, { ...run, failure }) : []
  const result = { state: end.status, release: entry, remarks, evidence, aftermath, reruns, decided }
  const left = (decided.decision.reason === undefined ? undefined : leftForWorkflows(run)) ?? leftBy[aftermath.kind]
  const backups = aftermath.kind === 'migrating' ? await backupsOfMigrations(run) : []
  return { result, entry, left, stays: [...stays, ...backups], unverified, testRequests: end.testRequests }
}

/** Carries out the decision on a failure. Whether a replica is still migrating is known only after waiting for it. */
async function endFailure(run: DecidedRun, migrations: Migrations): Promise<FailureEnd> {
  const { release } = run
  const { fault, circumstances, decision } = run.decided
  if (!isTouched(run) && run.unfinished.length === 0 && !run.followsRestore)
    return { status: 'rolled-back', release, aftermath: { kind: 'nothing-changed' } }
  if (circumstances.onlyResumes) return { status: 'failed', release, aftermath: { kind: 'continued' } }
  const mayBeMigrating = decision.action === 'undo' || release.failure?.cause === 'deadline'
  const migrating = mayBeMigrating ? await outlastMigrations(run, migrations) : undefined
  const { action } = decide(fault, { ...circumstances, isMigrating: migrating !== undefined })
  return action === 'undo' ? rollBack(run) : { status: 'failed', release, aftermath: migrating ?? { kind: 'left' } }
}
