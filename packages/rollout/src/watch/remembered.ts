import { diskBaselines, nodeBaselines } from '../findings/baseline.ts'
import type { ReleaseSnapshot } from '../findings/snapshot.ts'
import { expectedRelease } from '../records/history.ts'
import { historyOf, remember, withHistory } from '../routes/route-history.ts'
import type { WatchState } from './watch-state.ts'

/**
 * Adds a snapshot to what the watcher remembers, and returns the snapshot with that as its baseline. The record of the release
 * is not enough: it may be missing, and a validator usually gets its power after it was deployed.
 */
export function withRemembered(state: WatchState, snapshot: ReleaseSnapshot): ReleaseSnapshot {
  const { releases = [], chains, routes, observation, survey, baseline: recorded } = snapshot
  const { baseline } = state
  if (recorded?.firstAtMs !== undefined && recorded.firstAtMs !== baseline.firstAtMs) {
    baseline.firstAtMs = recorded.firstAtMs
    baseline.nodes = {}
  }
  if (chains !== undefined) {
    const releaseAtMs = expectedRelease(releases)?.createdAtMs
    const isNewRelease = state.baselineReleaseAtMs !== undefined && state.baselineReleaseAtMs !== releaseAtMs
    const known = { ...recorded?.nodes, ...baseline.nodes }
    baseline.nodes = nodeBaselines(known, { chains, observation }, isNewRelease ? 'release' : 'look')
    if (isNewRelease) Object.assign(baseline, historyOf(baseline, []))
    state.baselineReleaseAtMs = releaseAtMs
  }
  if (routes !== undefined) {
    const known = { ...baseline, workingRoutes: { ...baseline.workingRoutes, ...recorded?.workingRoutes } }
    // Only commands change routes, and only their record shows that the user has accepted the loss of one.
    Object.assign(baseline, remember(historyOf(known, routes), routes), { checkUrls: undefined })
  }
  // The growth of a disk is measured from its lowest use, so that pruning does not hide it.
  for (const [name, now] of Object.entries(survey ? diskBaselines(survey) : {})) {
    const before = baseline.disks[name] ?? recorded?.disks[name] ?? now
    baseline.disks[name] = before.usedBytes < now.usedBytes ? before : now
  }
  return { ...snapshot, baseline, routes: routes?.map((asked) => withHistory(asked, baseline)) }
}
