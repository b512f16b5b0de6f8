import { withDeadline } from '@windlass/facts/clock'
import type { Unverified } from '@windlass/facts/gate-state'
import type { ReleaseHealth } from '../../findings/health.ts'
import type { ReleaseSnapshot, SnapshotOptions } from '../../findings/snapshot.ts'
import { isRisk } from '../../plan/unverified.ts'
import { brokenOffRelease, expectedRelease } from '../../records/history.ts'
import { checkTable } from './check-table.ts'
import { openChecks } from './open-checks.ts'
import { storedChecks } from './stored-checks.ts'

const defaultWithinMs = 6_000

/** Lists the open checks for a command that only reads. If they cannot be judged in time, it returns the stored ones. Those that the snapshot already has count as stored. */
export async function openChecksIn(
  snapshot: ReleaseSnapshot,
  { target, clock, signal, sparesRoutes, withinMs = defaultWithinMs }: Omit<SnapshotOptions, 'depth'>,
): Promise<readonly Unverified[]> {
  const { releases = [], observation } = snapshot
  const release = expectedRelease(releases)
  if (release === undefined || observation === undefined) return []
  // In the middle of a change, the state is expected to differ from the release.
  const isQuick = sparesRoutes || releases.at(-1)?.status === 'running' || brokenOffRelease(releases) !== undefined
  let stored: readonly Unverified[] = snapshot.unverified ?? []
  const task = async (limited: AbortSignal) => {
    const context = { target, clock, signal: limited }
    stored = [...storedChecks(release), ...stored]
    return openChecks({ ...context, release, observation, snapshot, isQuick }, stored)
  }
  const result = await withDeadline({ clock, ms: Math.min(withinMs, defaultWithinMs), signal, task })
  return result.state === 'done' ? result.value : stored
}

/** Selects the open checks to show beside the problems of a release: the risks that those do not state already. */
export function checksBesideProblems({
  unverified = [],
  reasons,
}: Pick<ReleaseHealth, 'unverified' | 'reasons'>): readonly Unverified[] {
  const isStated = ({ kind, what }: Unverified) =>
    reasons.some(({ reason }) => 'isProblem' in checkTable[kind] || reason.includes(what))
  return unverified.filter((check) => isRisk(check) && !isStated(check))
}
