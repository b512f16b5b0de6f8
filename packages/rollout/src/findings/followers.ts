import type { NamedChain } from '@windlass/facts/ask-chains'
import { queryFollowerHeight } from '@windlass/facts/follower-height'
import {
  addSample,
  describeFollower,
  type FollowerProgress,
  followerState,
  isAhead,
  lagOf,
} from '@windlass/facts/follower-progress'
import { sourceOf } from '@windlass/facts/node-source'
import type { NodeContext } from '@windlass/facts/replica-call'
import type { FollowerSpec } from '@windlass/interfaces/follower-spec'
import type { Observation } from '@windlass/target/observation'
import type { Rendered } from '@windlass/target/resource'
import { type Finding, findingFor } from './finding.ts'
import { chainsOf } from './observe-chains.ts'

/** A ready replica of a service that follows a chain. */
export interface Follower {
  readonly component: string
  readonly resource: string
  readonly replica: string
  readonly ordinal: number
  readonly digest: string
  readonly spec: FollowerSpec
  readonly progress?: FollowerProgress | undefined
  /** Why the last query gave no sample. `isOwnFault` is false if the chain or the target may be to blame. */
  readonly unknown?: { readonly reason: string; readonly isOwnFault: boolean } | undefined
  /** The height that it reports while no node of its chain responds. */
  readonly unconfirmedHeight?: number | undefined
  /** Whether it was sampled long enough to tell that it is not catching up. */
  readonly isMeasured?: boolean | undefined
}

interface FollowerQuery extends NodeContext {
  readonly rendered: Rendered
  readonly observation: Observation
  readonly callMs?: number | undefined
}

export const followerPollMs = 1_000

/** Samples every follower once, and adds that to the progress of the `earlier` ones. */
export async function sampleFollowers(
  query: FollowerQuery,
  earlier: readonly Follower[] = [],
): Promise<readonly Follower[]> {
  const { target, clock, signal, callMs, rendered, observation } = query
  const context = { target, clock, signal, callMs }
  const sampled = rendered.workloads.flatMap(({ component, resource, follows: spec }) => {
    const replicas = spec ? (observation.resources.find(({ id }) => id === resource)?.replicas ?? []) : []
    const ready = replicas.filter(({ readiness }) => readiness.state === 'ready')
    if (spec === undefined || ready.length === 0) return []
    const best = bestHeight(
      context,
      chainsOf(query).find((chain) => chain.component === spec.chain),
    )
    return ready.map(async ({ name: replica, ordinal, digest }): Promise<Follower> => {
      const [chainHeight, own] = await Promise.all([
        best,
        queryFollowerHeight({ ...context, component, ordinal }, spec),
      ])
      const progress = earlierProgress(earlier, { replica, digest })
      const follower = { component, resource, replica, ordinal, digest, spec, progress }
      if (own.state === 'silent') return { ...follower, unknown: { reason: own.reason, isOwnFault: !own.isUnseen } }
      if (chainHeight === undefined)
        return {
          ...follower,
          unconfirmedHeight: own.height,
          unknown: { reason: `no node of ${spec.chain} responds`, isOwnFault: false },
        }
      const sample = { atMs: clock.nowMs(), height: own.height, chainHeight }
      if (!isAhead(sample, spec)) return { ...follower, progress: addSample(progress, sample, spec) }
      // The nodes may only be syncing, so the follower is not blamed.
      const reason = `it reports height ${own.height}, but ${spec.chain} is only at ${chainHeight}`
      return { ...follower, unknown: { reason, isOwnFault: false } }
    })
  })
  return Promise.all(sampled)
}

function earlierProgress(
  earlier: readonly Follower[],
  { replica, digest }: Pick<Follower, 'replica' | 'digest'>,
): FollowerProgress | undefined {
  return earlier.find((one) => one.replica === replica && one.digest === digest)?.progress
}

async function bestHeight(context: NodeContext, chain: NamedChain | undefined): Promise<number | undefined> {
  if (chain === undefined) return undefined
  const { component, spec, nodes } = chain
  const heads = await Promise.all(
    nodes.map(({ ordinal }) => sourceOf(spec).head({ ...context, component, spec, ordinal })),
  )
  const heights = heads.flatMap((head) => (head.state === 'answered' ? head.height : []))
  return heights.length > 0 ? Math.max(...heights) : undefined
}

/** Samples all followers, then keeps sampling the lagging ones until they are seen to catch up or `measureMs` has passed. */
export async function measureFollowers(query: FollowerQuery, measureMs: number): Promise<readonly Follower[]> {
  const { clock, signal } = query
  const endMs = clock.nowMs() + measureMs
  let followers = await sampleFollowers(query)
  while (followers.some((one) => !one.unknown && !isFollowing(one)) && clock.nowMs() + followerPollMs < endMs) {
    await clock.sleep({ ms: followerPollMs, signal })
    followers = await sampleFollowers(query, followers)
  }
  return followers.map((follower) => ({ ...follower, isMeasured: measureMs > followerPollMs }))
}

/** Adds the latest samples to the progress that earlier snapshots have shown. */
export function continueFollowers(followers: readonly Follower[], earlier: readonly Follower[]): readonly Follower[] {
  return followers.map((follower) => {
    const known = earlierProgress(earlier, follower)
    const sample = follower.progress?.latest
    if (known === undefined) return follower
    return { ...follower, progress: sample ? addSample(known, sample, follower.spec) : known, isMeasured: true }
  })
}

export function stateOfFollower({ progress, unknown, spec }: Follower): ReturnType<typeof followerState> | 'unknown' {
  return progress && !unknown ? followerState(progress, spec) : 'unknown'
}

export function isFollowing(follower: Follower): boolean {
  return ['keeps-up', 'catching-up'].includes(stateOfFollower(follower))
}

export function followerText({ replica, progress, unknown, spec }: Follower): string {
  return progress && !unknown
    ? describeFollower(replica, progress, spec)
    : `the lag of ${replica} is unknown: ${unknown?.reason}`
}

/** Returns the height and the lag of a follower, if its last query has succeeded. */
export function positionOf(follower: Follower | undefined): { height: number; lagBlocks: number } | undefined {
  const sample = follower?.unknown ? undefined : follower?.progress?.latest
  return sample && { height: sample.height, lagBlocks: lagOf(sample) }
}

/** Reports the followers that lag. One that is catching up, or may only be resting, leaves the release healthy. */
export function followerFindings(followers: readonly Follower[]): readonly Finding[] {
  return followers
    .filter(({ isMeasured, unknown }) => isMeasured || unknown)
    .filter((follower) => stateOfFollower(follower) !== 'keeps-up')
    .map((follower) => {
      const { component, replica } = follower
      const state = isFaulty(follower) ? 'degraded' : 'healthy'
      return findingFor('follower-behind', { component, replica, state, facts: followerText(follower) })
    })
}

function isFaulty(follower: Follower): boolean {
  const { unknown, spec, isMeasured = false } = follower
  if (unknown) return unknown.isOwnFault
  if (stateOfFollower(follower) === 'stalled') return true
  const lagSeconds = (positionOf(follower)?.lagBlocks ?? 0) * spec.blockTimeSeconds
  return isMeasured && !isFollowing(follower) && lagSeconds > spec.stallSeconds
}
