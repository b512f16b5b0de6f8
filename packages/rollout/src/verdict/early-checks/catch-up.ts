import type { Unverified } from '@windlass/facts/gate-state'
import { hasSpareReplica } from '@windlass/target/process-set'
import type { Resource } from '@windlass/target/resource'
import { type Follower, followerPollMs, followerText, positionOf, sampleFollowers } from '../../findings/followers.ts'
import { serves } from '../../plan/replica-state.ts'
import { patienceMsOf } from '../../run/deadlines.ts'
import type { FailedResult } from '../final-checks/final-check.ts'
import { isDeploy, mayWait, type VerifiedRun } from '../verified-run.ts'

/** A gap within `maxLagBlocks` that has not shrunk for this long counts as intended, such as more confirmations. */
const steadyGapMs = 10_000
/** During a rollback, the version that serves may be broken, so a stale one is soon the better choice. */
const rollbackPatienceMs = 30_000
/** A version that reports no height for this long is broken, and must not hold up its repair. */
const silentPredecessorMs = 10_000
const reportEveryMs = 25_000

/** Whether a workload follows a chain, and starts beside another version that serves. */
export function mustCatchUp({ plan, before }: VerifiedRun, { id, body, digest }: Resource): boolean {
  const isFollower = plan.rendered.workloads.some(({ resource, follows }) => resource === id && follows)
  const replicas = before.resources.find((one) => one.id === id)?.replicas ?? []
  return isFollower && hasSpareReplica(body) && replicas.some((one) => one.digest !== digest && serves(one))
}

/**
 * Waits until the new version of a follower has the height of the one that serves, so that clients never see its data go back.
 * Returns a failure if the gap has not shrunk for `stallSeconds`. Heights that cannot be compared are left to the final checks.
 * A rollback waits only briefly, and reports the remaining gap to `onStale`.
 */
export async function awaitCatchUp(
  run: VerifiedRun,
  workload: Resource,
  onStale: (stale: Unverified) => void,
): Promise<FailedResult | undefined> {
  const { target, plan, clock, signal, emit } = run
  const { id, component, digest } = workload
  const workloads = plan.rendered.workloads.map((one) => (one.resource === id ? one : { ...one, follows: undefined }))
  const spec = workloads.find(({ follows }) => follows)?.follows
  if (spec === undefined) return undefined

  const startedMs = clock.nowMs()
  let followers: readonly Follower[] = []
  let smallestGap = { blocks: Number.POSITIVE_INFINITY, atMs: startedMs }
  let reportAtMs = startedMs + followerPollMs
  let oldHeight: number | undefined
  while (mayWait(run)) {
    const observation = await target.observe({ isQuick: true, isPolled: true, signal })
    followers = await sampleFollowers({ ...run, rendered: { ...plan.rendered, workloads }, observation }, followers)
    const next = followers.find((one) => one.digest === digest)
    const old = followers.find((one) => one.digest !== digest)
    oldHeight = heightOf(old) ?? oldHeight
    if (old === undefined) return undefined
    if (oldHeight === undefined) {
      if (clock.nowMs() - startedMs >= silentPredecessorMs) return undefined
      await clock.sleep({ ms: followerPollMs, signal })
      continue
    }

    const atMs = clock.nowMs()
    const blocks = oldHeight - (heightOf(next) ?? Number.NEGATIVE_INFINITY)
    if (blocks < smallestGap.blocks) smallestGap = { blocks, atMs }
    const steadyMs = atMs - smallestGap.atMs
    const isClose = blocks <= spec.maxLagBlocks
    if (blocks <= 0 || (isClose && steadyMs >= steadyGapMs)) return undefined
    if (!isDeploy(run) && atMs - startedMs >= patienceMsOf(run, rollbackPatienceMs)) {
      const what = `${component} got its clients at height ${heightOf(next) ?? 'unknown'}, although they had seen ${oldHeight}. They get older data until it has caught up`
      if (!isClose) onStale({ what, command: 'windlass status', kind: 'outage' })
      return undefined
    }

    const state = next ? followerText(next) : `the new version of ${component} is not ready`
    const detail = `${state}, while the old ${old.replica} serves at height ${oldHeight}`
    if (isDeploy(run) && !isClose && steadyMs >= spec.stallSeconds * 1_000) {
      const hint =
        next?.unknown?.isOwnFault === false
          ? `The new version may not be at fault. Check ${spec.chain}, and deploy again.`
          : 'If it pauses for that long, raise `follows.stallSeconds`. If it is meant to lag, raise `follows.maxLagBlocks`.'
      const failure = { cause: 'gate-failed', component, detail, hint, atMs } as const
      return {
        state: 'failed',
        name: `the progress of ${component}`,
        failure: { ...failure, ordinals: [] },
        fault: { kind: 'stall', component, resource: id },
      }
    }
    if (atMs >= reportAtMs) {
      emit({ type: 'follower-progress', component, reason: detail, atMs })
      reportAtMs = atMs + reportEveryMs
    }
    await clock.sleep({ ms: followerPollMs, signal })
  }
  return undefined
}

function heightOf(follower: Follower | undefined): number | undefined {
  return positionOf(follower)?.height ?? follower?.unconfirmedHeight
}
