import type { Ending } from '../../change/intent.ts'
import { decide } from '../../decision/decide.ts'
import { type Aftermath, failureParagraph } from '../../findings/paragraph.ts'
import { breakingMarkOf } from '../../records/breaking-migration.ts'
import { migrationRemarks } from '../../records/paragraph-of.ts'
import type { Verdict } from '../../records/verdict-schema.ts'
import { deadlineMs, defaultDeadlines } from '../../run/deadlines.ts'
import { describeMigration, lastLineOf } from '../../run/migrations.ts'
import type { DecidedFault } from '../../verdict/decision/circumstances.ts'
import { isTouched, type Trace } from '../../verdict/judge.ts'
import { backupsOfMigrations, effectsOfFailure, withAttempts } from './data/lasting-effects.ts'
import { finishRelease } from './record-release.ts'
import type { ReleaseEnd, ReleaseRun } from './release-context.ts'
import type { FailedRun, FailureEnd } from './roll-back.ts'
import { jobsToRerun } from './rollback-jobs.ts'
import { settleHolds } from './settle-holds.ts'
import { unfinishedVersions } from './unfinished-versions.ts'
import { untestedVersions } from './untested-versions.ts'

const leftBy: Readonly<Record<Aftermath['kind'], Verdict['left']>> = {
  'nothing-changed': 'unchanged',
  'rolled-back': 'rolled-back',
  migrating: 'migrating',
  left: 'partial',
  continued: 'partial',
  'rollback-failed': 'partial',
  'rollback-interrupted': 'partial',
}

type Explanation = NonNullable<Trace['explained']>

/** A release that a failure has stopped, with its diagnosis and the table's first decision. */
interface FailedRelease extends FailedRun, Explanation {
  readonly decided: DecidedFault
}

/** Returns the failure that has stopped a release, if there is one, and reports its evidence. */
export function failureOf(run: ReleaseRun, trace: Trace): FailedRelease | undefined {
  const { explained, decided, events, measuredUntilMs } = trace
  if (explained === undefined || decided === undefined) return undefined
  const { evidence, record } = explained
  const { diagnosis, failure, paragraph } = evidence
  if (record)
    run.emit({ type: 'evidence-written', evidence: record, cause: diagnosis.cause, paragraph, atMs: run.clock.nowMs() })
  const release = { ...run.release, failure, runbook: diagnosis.runbook, evidence: record }
  return { ...run, ...explained, release, events, decided, measuredUntilMs }
}

/**
 * Decides whether a failed release is undone, and otherwise returns how it ends. The table is asked a second time, because only a
 * wait shows whether a replica is still migrating.
 */
export async function decideOnRollback(run: FailedRelease): Promise<'undo' | FailureEnd> {
  const { release } = run
  const { fault, circumstances, decision } = run.decided
  if (!isTouched(run) && run.unfinished.length === 0 && !run.followsRestore)
    return { status: 'rolled-back', release, aftermath: { kind: 'nothing-changed' } }
  if (circumstances.onlyResumes) return { status: 'failed', release, aftermath: { kind: 'continued' } }
  const mayBeMigrating = decision.action === 'undo' || release.failure?.cause === 'deadline'
  const migrating = mayBeMigrating ? await outlastMigrations(run) : undefined
  const { action } = decide(fault, { ...circumstances, isMigrating: migrating !== undefined })
  return action === 'undo' ? action : { status: 'failed', release, aftermath: migrating ?? { kind: 'left' } }
}

/** Records how a failed release has ended, with what stays of it. */
export async function recordFailure(run: FailedRelease, end: FailureEnd): Promise<Ending<ReleaseEnd>> {
  const { plan, release, decided, evidence, input } = run
  const { diagnosis, failure } = evidence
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
      ? [
          ...(aftermath.unverified ?? []),
          ...(await unfinishedVersions(run)),
          ...untestedVersions(run.fallback?.release, release, { stays, isAutomatic: true }),
        ]
      : []
  const summary = failureParagraph({
    release: release.number,
    operations: plan.operations,
    diagnosis,
    input,
    aftermath,
  })
  const explanations = [summary, ...settled, ...skippedJobRemarks(end, stays)]
  const paragraph = [...explanations, ...stays.map(({ what }) => what)].join('\n')
  const ended = { ...end.release, ...breakingMarkOf(run.facts.own), status: end.status, paragraph }
  const entry = await finishRelease(run, ended, unverified)
  const remarks = [...explanations, ...migrationRemarks(entry)]
  const rollback = { destination: release, current: run.current }
  const mayRetry = plan.intent.kind === 'rollback' && aftermath.kind !== 'migrating' && !run.signal.aborted
  const reruns = mayRetry ? await jobsToRerun(run, rollback, { ...run, failure }) : []
  const result = { state: end.status, release: entry, remarks, evidence, aftermath, reruns, decided }
  const left = leftBy[aftermath.kind]
  const backups = aftermath.kind === 'migrating' ? await backupsOfMigrations(run) : []
  return { result, entry, left, stays: [...stays, ...backups], unverified, testRequests: end.testRequests }
}

/** Names the jobs that an automatic rollback has not run, unless the result already says that their changes stay. */
function skippedJobRemarks({ status, release }: FailureEnd, stays: Verdict['stays']): readonly string[] {
  const operations = status === 'rolled-back' ? (release.rollback?.operations ?? []) : []
  const skipped = operations
    .filter((one) => one.kind === 'apply' && one.hasRun && !stays.some(({ component }) => component === one.component))
    .map(({ component }) => component)
  return skipped.length === 0 ? [] : [`The rollback did not run these jobs again: ${[...new Set(skipped)].join(', ')}.`]
}

const lookMs = 2_000

/**
 * Waits before a rollback until no replica may be migrating, whichever component has failed. If one still is at the time limit,
 * returns why the release is left as it is.
 */
async function outlastMigrations(run: ReleaseRun): Promise<Aftermath | undefined> {
  const { clock, lost, locked, signal, plan, release, migrations, emit } = run
  const failedAtMs = clock.nowMs()
  for (; ; await clock.sleep({ ms: lookMs, signal: lost })) {
    const found = await migrations.find(locked)
    const [first] = found
    if (first === undefined) return undefined
    const gate = plan.operations.find(({ kind, resource }) => kind === 'gate' && resource === first.resource)
    const limitMs = gate ? deadlineMs(gate, plan.rendered, { ...defaultDeadlines, ...run.deadlines }) : 0
    if (!gate || signal.aborted || release.failure?.cause === 'deadline' || clock.nowMs() - failedAtMs >= limitMs) {
      const replicas = found.map(({ replica }) => replica)
      return { kind: 'migrating', replicas, lastLine: await lastLineOf(locked, first) }
    }
    const { id: operation, kind, component, phase } = gate
    const verdict = { state: 'waiting', reason: await describeMigration(locked, first) } as const
    emit({
      type: 'operation-progress',
      stage: 'release',
      operation,
      kind,
      component,
      phase,
      verdict,
      atMs: clock.nowMs(),
    })
  }
}
