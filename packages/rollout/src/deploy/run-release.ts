import { describeError } from '@windlass/errors/describe-error'
import { collectEvidence, type Evidence } from '../findings/collect-evidence.ts'
import { sentence } from '../findings/finding.ts'
import { failureParagraph } from '../findings/paragraph.ts'
import { runVerified } from '../outcome/run-verified.ts'
import { isRemovedFirst } from '../plan/make-room.ts'
import type { Operation } from '../plan/plan.ts'
import { removalPhase } from '../plan/plan-removal.ts'
import { withUnverified } from '../plan/unverified.ts'
import { lastDeployed, writeRelease } from '../releases/history.ts'
import { Journal } from '../releases/journal.ts'
import { recordMissedHalts } from '../releases/missed-halts.ts'
import { type Release, recordName } from '../releases/release.ts'
import { Migrations } from '../run/migrations.ts'
import type { Failure, RolloutEvent } from '../run/rollout-event.ts'
import { type RunPlanOptions, runPlan } from '../run/run-plan.ts'
import { refusalsInWords } from '../safety/check-plan.ts'
import { completeAdoption } from './complete-adoption.ts'
import { confirm } from './confirm.ts'
import { outlastMigrations } from './outlast-migrations.ts'
import { finishRelease } from './record-release.ts'
import type { DeployResult, ReleaseRun } from './release-context.ts'
import { type FailedRun, type FailureEnd, rollBack } from './roll-back.ts'

/**
 * Runs the plan of a recorded release; on failure saves evidence, then rolls back.
 *
 * Resources that are no longer wanted are removed last, once the result is confirmed and recorded: nothing can fail the
 * release any more, so no rollback depends on recreating them. If that is cut off, the next release removes the rest.
 * `timeoutMs` limits the plan and its confirmation, not a rollback.
 */
export async function runRelease(run: ReleaseRun, timeoutMs: number | undefined): Promise<DeployResult> {
  const { target, clock, lost, plan, before } = run
  const events: RolloutEvent[] = []
  const emit = (event: RolloutEvent) => {
    events.push(event)
    run.emit(event)
  }
  const journal = new Journal({ records: target.records, clock, signal: lost, release: run.release.number })
  const timed = { ...run, emit, timeoutMs, timedFromMs: clock.nowMs() }
  const part = { ...timed, stage: 'release', journal } as const
  const observed = new Map(before.resources.map((resource) => [resource.id, resource]))
  const isLast = ({ phase, resource }: Operation) =>
    phase === removalPhase && !isRemovedFirst(plan.intent, observed.get(resource))
  const removals = plan.operations.filter(isLast)
  // Under `up --watch`, a program that does not answer is a mistake in the last edit.
  const good = run.observe?.cutShort ? undefined : (lastDeployed(run.releases) ?? run.fallback?.release)
  const migrations = new Migrations(run.release, good, before)
  await recordMissedHalts({ target, signal: lost }, plan, before)
  const { ran, unverified } = await runVerified({
    ...part,
    migrations,
    // When a stopped release is started again, one failure must not keep the other components from starting.
    onFailure: run.fallback?.isContinued ? 'go-on' : 'stop',
    numbers: { next: run.release.number, old: run.fallback?.release.number ?? run.release.number - 1 },
    plan: { ...plan, operations: plan.operations.filter((operation) => !isLast(operation)) },
  })
  lost.throwIfAborted()
  if (ran.state === 'completed' && plan.refusals.length > 0) return partlyRefused(run)
  const left = new Set(removals.map(({ resource }) => resource))
  const result = plan.ends === 'verified' ? await confirm(timed, { ...plan, ran, left }) : ran
  if (result.state === 'interrupted') return interrupted(run)
  if (result.state === 'failed') return recover({ ...run, emit, events, journal }, result.failure, migrations)

  const status = plan.ends === 'applied' ? 'applied' : 'deployed'
  const ended: Release = {
    ...run.release,
    status,
    paragraph: withUnverified(remarksOn(result.left).paragraph, unverified),
  }
  const stored = { records: target.records, signal: lost }
  if (removals.length > 0) await writeRelease({ ...stored, release: { ...ended, finishedAtMs: clock.nowMs() } })
  const remarks = await removeLast({
    ...part,
    timedFromMs: clock.nowMs(),
    plan: { ...plan, warnings: [], operations: removals },
  })
  lost.throwIfAborted()
  const release = await finishRelease(run, {
    ...ended,
    paragraph: withUnverified(remarks.paragraph ?? ended.paragraph, unverified),
  })
  // The adoption is completed last, because the release must be able to restore adopted objects until its success is
  // recorded.
  const incomplete = status === 'deployed' ? await completeAdoption(target, release, lost) : undefined
  if (incomplete === undefined) return { state: status, plan, release }
  const paragraph = [release.paragraph ?? [], incomplete].flat().join('\n')
  return { state: status, plan, release: { ...release, paragraph } }
}

/** Removes what is no longer wanted. What remains is only a remark, because the next release tries again. */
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
async function partlyRefused(run: ReleaseRun): Promise<DeployResult> {
  const { plan } = run
  const paragraph = `The other components were rolled back, but ${refusalsInWords(plan)}`
  const release = await finishRelease(run, { ...run.release, status: 'failed', paragraph })
  return { state: 'failed', plan, release }
}

async function interrupted(run: ReleaseRun): Promise<DeployResult> {
  const { plan } = run
  const paragraph = `Release ${run.release.number} was interrupted by the user. Deploy again to continue, or roll back.`
  const release = await finishRelease(run, { ...run.release, status: 'interrupted', paragraph })
  return { state: 'interrupted', plan, release }
}

/** Saves evidence before anything changes, then rolls back. */
async function recover(run: FailedRun, failure: Failure, migrations: Migrations): Promise<DeployResult> {
  const { clock, lost, emit, plan, release } = run
  const { evidence, input } = await collectEvidence({ ...run, signal: lost, release: release.number, failure })
  const { diagnosis, paragraph } = evidence
  const name = recordName('evidence', release.number)
  const kept = await keepEvidence(run, name, evidence)
  if (kept) emit({ type: 'evidence-written', evidence: name, cause: diagnosis.cause, paragraph, atMs: clock.nowMs() })

  const failed = { ...release, failure, runbook: diagnosis.runbook, evidence: kept ? name : undefined }
  const end = await endFailure({ ...run, release: failed }, migrations)
  const { status, aftermath } = end
  const summary = failureParagraph({
    release: release.number,
    operations: plan.operations,
    diagnosis,
    input,
    aftermath,
  })
  const finished = await finishRelease(run, { ...end.release, status, paragraph: summary })
  return { state: status, plan, release: finished, evidence }
}

/** Rolls back, unless nothing was changed, a replica may be migrating its data, or that is disabled. */
async function endFailure(run: FailedRun, migrations: Migrations): Promise<FailureEnd> {
  const { release, events } = run
  const isTouched = events.some((event) => event.type === 'operation-started' && event.kind !== 'gate')
  if (!isTouched && run.unfinished.length === 0)
    return { status: 'rolled-back', release, aftermath: { kind: 'nothing-changed' } }
  if (run.fallback?.isContinued) return { status: 'failed', release, aftermath: { kind: 'continued' } }
  const isLeft = !run.rollbackOnFailure || run.plan.ends === 'applied'
  const migrating =
    isLeft && release.failure?.cause !== 'deadline' ? undefined : await outlastMigrations(run, migrations)
  if (isLeft || migrating) return { status: 'failed', release, aftermath: migrating ?? { kind: 'left' } }
  return rollBack(run)
}

/** Evidence that cannot be written must not keep a broken release from being rolled back. */
async function keepEvidence(run: ReleaseRun, name: string, evidence: Evidence): Promise<boolean> {
  const { target, lost, emit, clock } = run
  try {
    await target.records.write({ name, value: evidence, signal: lost })
    return true
  } catch (error) {
    lost.throwIfAborted()
    emit({ type: 'evidence-lost', evidence: name, detail: describeError(error).message, atMs: clock.nowMs() })
    return false
  }
}
