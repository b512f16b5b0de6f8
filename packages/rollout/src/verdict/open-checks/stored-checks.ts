import type { Unverified } from '@windlass/facts/gate-state'
import { canonicalJson } from '@windlass/target/canonical-json'
import { clientFailuresOf } from '../../records/failed-checks.ts'
import { withHarmsOf, withoutHarm } from '../../records/harm.ts'
import { expectedRelease, readUsableReleases, rereadRelease, writeRelease } from '../../records/history.ts'
import type { Release } from '../../records/release.ts'
import { type Verdict, verified, withUnverifiedChecks } from '../../records/verdict-schema.ts'
import { verdictOf } from '../../records/verdicts.ts'
import type { TargetAccess } from '../../store/target-context.ts'
import { checkTable } from './check-table.ts'

/* The verdict of the running release stores the open checks. */

export function isRemark({ kind }: Unverified): boolean {
  return checkTable[kind].lifetime === 'remark'
}

/** Lists the checks that were open after the last command. */
export function storedChecks(release: Release | undefined): readonly Unverified[] {
  if (release === undefined) return []
  return (verdictOf(release)?.unverified ?? [])
    .filter((check) => !isRemark(check))
    .map((check) => ({ ...check, sinceMs: check.sinceMs ?? release.finishedAtMs }))
}

/** Lists the checks that are open now, for a release that was read before this command had the lock. */
export async function readStoredChecks(
  { target, signal }: TargetAccess,
  release: Release,
): Promise<readonly Unverified[]> {
  return storedChecks((await rereadRelease({ records: target.records, signal }, release)) ?? release)
}

/** Replaces the open checks of the running release, and keeps its own remarks. The caller holds the lock. */
export async function storeChecks(
  { target, signal }: TargetAccess,
  release: Release,
  open: readonly Unverified[],
): Promise<void> {
  const stored = { records: target.records, signal }
  const latest = await rereadRelease(stored, release)
  if (latest?.status !== 'deployed' && latest?.status !== 'applied') return
  const earlier = verdictOf(latest)
  if (earlier === undefined) return
  const verdict = withOpenChecks(earlier, latest, open)
  if (canonicalJson(verdict.unverified) !== canonicalJson(earlier.unverified))
    await writeRelease({ ...stored, release: { ...latest, verdict } })
}

/** Replaces the open checks in the verdict of a running release. Harm and the errors of its clients fail it only while their check is open. */
export function withOpenChecks(verdict: Verdict, release: Release, open: readonly Unverified[]): Verdict {
  const present = withHarmsOf(verdict.unverified, open.filter((check) => !isRemark(check)).map(withoutHarm))
  const checks = [...verdict.unverified.filter(isRemark), ...present]
  const hasRecovered =
    (verdict.cause?.kind === 'client-errors' && clientFailuresOf(release, checks).length === 0) ||
    (verdict.cause?.kind === 'harm' && !checks.some(({ isHarm }) => isHarm))
  const base = hasRecovered ? { ...verified, testRequests: verdict.testRequests, serving: verdict.serving } : verdict
  const outcome = release.status === 'deployed' && base.outcome !== 'failed' ? 'verified' : base.outcome
  return withUnverifiedChecks({ ...base, outcome, unverified: [] }, checks)
}

/** Opens further checks on the running release, so that `status` and `verify` report them too. The caller holds the lock. */
export async function addRunningChecks(context: TargetAccess, checks: readonly Unverified[]): Promise<void> {
  if (checks.every(isRemark)) return
  const { releases } = await readUsableReleases({ records: context.target.records, signal: context.signal })
  const running = expectedRelease(releases)
  if (running) await storeChecks(context, running, [...storedChecks(running), ...checks])
}
