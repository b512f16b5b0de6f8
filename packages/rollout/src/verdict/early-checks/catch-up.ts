import type { Unverified } from '@windlass/facts/gate-state'
import { hasSpareReplica } from '@windlass/target/process-set'
import type { Resource, Workload } from '@windlass/target/resource'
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

type FollowSpec = NonNullable<Workload['follows']>

/** How far the new version of a follower is behind the one that serves. */
interface Gap {
  readonly old: Follower
  /** The last height that the old version has reported. */
  readonly oldHeight: number
  readonly next: Follower | undefined
  /** This is infinite as long as the new version reports no height. */
  readonly blocks: number
  /** The time since the gap was smallest. */
  readonly steadyMs: number
  readonly atMs: number
}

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
  const { id, component } = workload
  const spec = run.plan.rendered.workloads.find(({ resource }) => resource === id)?.follows
  if (spec === undefined) return undefined

  const startedMs = run.clock.nowMs()
  let reportAtMs = startedMs + followerPollMs
  for await (const gap of measureGaps(run, workload)) {
    const { atMs } = gap
    const standing = standingOf(gap, spec)
    if (standing === 'caught-up') return undefined
    if (standing === 'stalled' && isDeploy(run)) return resultOfStall(workload, gap, spec)
    if (!isDeploy(run) && atMs - startedMs >= patienceMsOf(run, rollbackPatienceMs)) {
      if (standing !== 'close') onStale(staleCheck(component, gap))
      return undefined
    }
    if (atMs >= reportAtMs) {
      run.emit({ type: 'follower-progress', component, reason: gapText(component, gap), atMs })
      reportAtMs = atMs + reportEveryMs
    }
  }
  // There is nothing to compare with, or no time to wait.
  return undefined
}

/** Yields the gap at every poll. Ends once the old version is gone or stays silent, or the run must not wait. */
async function* measureGaps(run: VerifiedRun, { id, digest }: Resource): AsyncGenerator<Gap> {
  const { target, plan, clock, signal } = run
  const workloads = plan.rendered.workloads.map((one) => (one.resource === id ? one : { ...one, follows: undefined }))
  const startedMs = clock.nowMs()
  let followers: readonly Follower[] = []
  let smallest = { blocks: Number.POSITIVE_INFINITY, atMs: startedMs }
  let oldHeight: number | undefined
  while (mayWait(run)) {
    const observation = await target.observe({ isQuick: true, isPolled: true, signal })
    followers = await sampleFollowers({ ...run, rendered: { ...plan.rendered, workloads }, observation }, followers)
    const next = followers.find((one) => one.digest === digest)
    const old = followers.find((one) => one.digest !== digest)
    if (old === undefined) return
    const atMs = clock.nowMs()
    oldHeight = heightOf(old) ?? oldHeight
    if (oldHeight !== undefined) {
      const blocks = oldHeight - (heightOf(next) ?? Number.NEGATIVE_INFINITY)
      if (blocks < smallest.blocks) smallest = { blocks, atMs }
      yield { old, oldHeight, next, blocks, steadyMs: atMs - smallest.atMs, atMs }
    } else if (atMs - startedMs >= silentPredecessorMs) return
    await clock.sleep({ ms: followerPollMs, signal })
  }
}

function standingOf({ blocks, steadyMs }: Gap, spec: FollowSpec): 'caught-up' | 'close' | 'behind' | 'stalled' {
  if (blocks <= 0) return 'caught-up'
  if (blocks <= spec.maxLagBlocks) return steadyMs >= steadyGapMs ? 'caught-up' : 'close'
  return steadyMs >= spec.stallSeconds * 1_000 ? 'stalled' : 'behind'
}

function resultOfStall({ id, component }: Resource, gap: Gap, { chain }: FollowSpec): FailedResult {
  const hint =
    gap.next?.unknown?.isOwnFault === false
      ? `The new version may not be at fault. Check ${chain}, and deploy again.`
      : 'If it pauses for that long, raise `follows.stallSeconds`. If it is meant to lag, raise `follows.maxLagBlocks`.'
  return {
    state: 'failed',
    name: `the progress of ${component}`,
    failure: { cause: 'gate-failed', component, detail: gapText(component, gap), hint, atMs: gap.atMs, ordinals: [] },
    fault: { kind: 'stall', component, resource: id },
  }
}

function staleCheck(component: string, { next, oldHeight }: Gap): Unverified {
  const what = `${component} got its clients at height ${heightOf(next) ?? 'unknown'}, although they had seen ${oldHeight}. They get older data until it has caught up`
  return { what, command: 'windlass status', kind: 'outage' }
}

function gapText(component: string, { next, old, oldHeight }: Gap): string {
  const state = next ? followerText(next) : `the new version of ${component} is not ready`
  return `${state}, while the old ${old.replica} serves at height ${oldHeight}`
}

function heightOf(follower: Follower | undefined): number | undefined {
  return positionOf(follower)?.height ?? follower?.unconfirmedHeight
}
