import { componentsIn } from '@windlass/stack/stored-stack'
import { hasKindName } from '@windlass/target/resource-id'
import type { Ending } from '../../change/intent.ts'
import { warnUnstored } from '../../change/warn-unstored.ts'
import { recordBaseline } from '../../findings/baseline.ts'
import { sentence } from '../../findings/finding.ts'
import type { AnyOperation } from '../../plan/action-operation.ts'
import { breakingMarkOf } from '../../records/breaking-migration.ts'
import { failedChecksOf } from '../../records/failed-checks.ts'
import { lastDeployed, writeRelease } from '../../records/history.ts'
import { migrationRemarks } from '../../records/paragraph-of.ts'
import type { Release } from '../../records/release.ts'
import { plainVerdict } from '../../records/verdicts.ts'
import { type RunPlanOptions, runPlan } from '../../run/run-plan.ts'
import { refusalsInWords } from '../../safety/check-plan.ts'
import { rememberSigners } from '../../safety/read-situation.ts'
import { failedChecksAfter, failuresAmong } from '../../verdict/failed-results.ts'
import { type CheckResult, unverifiedAmong } from '../../verdict/final-checks/final-check.ts'
import type { Trace } from '../../verdict/judge.ts'
import { completeAdoption } from './complete-adoption.ts'
import { backupsOfMigrations, effectsOfLaterReleases } from './data/lasting-effects.ts'
import { finishRelease } from './record-release.ts'
import type { ReleaseEnd, ReleaseRun } from './release-context.ts'
import { settleHolds } from './settle-holds.ts'
import { settleSettings } from './settle-settings.ts'
import { unfinishedVersions } from './unfinished-versions.ts'
import { untestedVersions } from './untested-versions.ts'

/** Records the end of a release that no failure has stopped. */
export async function endRelease(run: ReleaseRun, { ran, ...seen }: Trace): Promise<Ending<ReleaseEnd>> {
  const { plan, release, locked } = run
  if (ran.state !== 'completed') return interrupted(run)
  if (plan.refusals.length > 0) return partlyRefused(run)
  const ending = await completed(run, { ...remarksOn(ran.left), ...seen })
  if (plan.ends === 'applied') return ending
  // The next command reads the signers from the nodes again, so an error here does not fail the release.
  await rememberSigners(locked, ending.result.release, plan.clearance).catch(warnUnstored(run, 'the signers'))
  await recordBaseline(locked, release, run.isFirst ? 'first' : 'changed').catch(warnUnstored(run, 'the baseline'))
  return ending
}

/** Records a release whose plan has completed. It runs from now on, even if it has failed a check. */
async function completed(
  run: ReleaseRun,
  seen: Remarks & Pick<Trace, 'unverified' | 'results' | 'checks' | 'decided'>,
): Promise<Ending<ReleaseEnd>> {
  const { target, clock, lost, locked, plan, removals } = run
  const status = plan.ends === 'applied' ? 'applied' : 'deployed'
  const { results = [], checks } = seen
  // If one deploy makes several releases, a check that failed in an earlier one also fails the later ones.
  const isContinuation = plan.intent.kind === 'deploy' && plan.intent.completes !== undefined
  const earlier = failedChecksOf(lastDeployed(run.releases)).map((check) =>
    isContinuation ? check : { ...check, isInherited: true },
  )
  const ended = (paragraph: string | undefined, later: readonly CheckResult[] = []): Release => ({
    ...run.release,
    ...breakingMarkOf(run.facts.own),
    status,
    paragraph,
    failedChecks: failedChecksAfter(earlier, [...results, ...later]),
  })
  if (removals.length > 0) {
    const verdict = plainVerdict(status, seen.unverified)
    await writeRelease({ ...locked, release: { ...ended(seen.paragraph), verdict, finishedAtMs: clock.nowMs() } })
  }
  const last = { ...plan, warnings: [], operations: removals }
  const removing = { ...run, migrations: undefined, stage: 'release', plan: last } as const
  const remark = (await removeLast(removing)).paragraph ?? seen.paragraph
  lost.throwIfAborted()
  const removed = status === 'deployed' ? removals : []
  const repeated = removed.some((one) => mayBeNeeded(one, run.release)) ? await checks?.afterDeletions() : undefined
  const later = repeated?.results ?? []
  const opened = [...unverifiedAmong(later), ...(await unfinishedVersions(run))]
  const entry = await finishRelease(run, ended(remark, later), [...seen.unverified, ...opened])
  // The adoption is completed last, because the release must be able to restore adopted objects until its success is
  // recorded.
  const incomplete = status === 'deployed' ? await completeAdoption(target, entry, lost) : undefined
  const remarks = [remark ?? [], migrationRemarks(entry), incomplete ?? []].flat()
  const decided = seen.decided ?? repeated?.decided
  const hasFailed = failuresAmong([...results, ...later]).length > 0
  const ofRollback = plan.intent.kind === 'rollback' ? await effectsOfLaterReleases(run, plan.intent.to) : undefined
  return {
    result: { state: status, release: entry, remarks, decided },
    entry,
    stays: ofRollback ?? (hasFailed ? await backupsOfMigrations(run) : []),
    unverified: [
      ...opened,
      ...untestedVersions(run.release, run.current, { stays: ofRollback ?? [], isAutomatic: false }),
    ],
    rechecked: { results: [...results, ...later], decided, testRequests: checks?.measurement() },
  }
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

/** Ends a rollback or a start that has done everything except for the workloads that the safety rules have refused. */
async function partlyRefused(run: ReleaseRun): Promise<Ending<ReleaseEnd>> {
  const { plan } = run
  const done = plan.intent.kind === 'rollback' ? 'were rolled back' : 'have started, unless they need this one'
  const paragraph = `The other components ${done}, but ${refusalsInWords(plan)}`
  const release = await finishRelease(run, { ...run.release, status: 'failed', paragraph })
  return { result: { state: 'failed', release, remarks: [paragraph] }, entry: release, fault: paragraph }
}

async function interrupted(run: ReleaseRun): Promise<Ending<ReleaseEnd>> {
  const settled = [...(await settleHolds(run)), ...(await settleSettings(run))]
  const paragraph = [`Release ${run.release.number} was interrupted by the user.`, ...settled].join('\n')
  const release = await finishRelease(run, {
    ...run.release,
    ...breakingMarkOf(run.facts.own),
    status: 'interrupted',
    paragraph,
  })
  const result = { state: 'interrupted', release, remarks: [...settled, ...migrationRemarks(release)] } as const
  return { result, entry: release, left: 'partial', stays: await backupsOfMigrations(run) }
}

/** Whether a remaining route may have needed a deleted resource: a whole component, or an object of a chart or of manifests. */
function mayBeNeeded({ component, resource }: AnyOperation, { rendered, description }: Release): boolean {
  if (!rendered.resources.some((one) => one.component === component)) return true
  const { kind } = componentsIn(description)[component] ?? {}
  // Jobs and generated ConfigMaps get new names in many releases.
  return (kind === 'chart' || kind === 'manifests') && !hasKindName(resource, 'Job', 'ConfigMap')
}
