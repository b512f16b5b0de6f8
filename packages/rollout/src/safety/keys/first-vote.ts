import { askIsSyncing, recentBlocks } from '@windlass/facts/foreign-votes'
import { sourceOf } from '@windlass/facts/node-source'
import { comparisonMs, type VoteComparison } from '@windlass/facts/vote-comparison'
import { findForeignVote, type VoteSearch } from '../../gates/own-votes.ts'
import type { TargetContext } from '../../store/target-context.ts'

/** Poll several times per block at first, because foreign votes can be detected only until the node's own first vote. */
const eager = { forMs: 120_000, pollsPerBlock: 3, minPauseMs: 250 }
/** Poll less often later, because a sync may take hours and references have rate limits. */
const laterPauseMs = 10_000
/** For this long, the observed state of the replica may be that of its previous process. */
const startMs = 30_000

/** Returns the height in the vote file of a replica, which is 0 before its first vote; `undefined` if there is no such file. */
export function readVoteHeight({ target }: TargetContext, replica: string): number | undefined {
  const heights = (target.keys?.findVoters({ kind: 'directory', name: replica }) ?? [])
    .filter(({ isConfigured }) => isConfigured)
    .flatMap(({ lastVoteHeight }) => lastVoteHeight ?? [])
  return heights.length === 0 ? undefined : Math.max(...heights)
}

/**
 * Keeps asking the witnesses of a node that has just started, and returns the first foreign vote. Returns `undefined` once the
 * node has voted above `startHeight`, has ended, or follows its chain without voting, as a full node or a jailed validator does.
 */
export async function watchUntilFirstVote(
  context: TargetContext,
  search: VoteSearch & { readonly component: string },
  startHeight: number,
): Promise<VoteComparison | undefined> {
  const { target, clock, signal } = context
  const { spec, component } = search
  const startedAtMs = clock.nowMs()
  const eagerPauseMs = Math.max(eager.minPauseMs, (spec.blockTimeSeconds * 1_000) / eager.pollsPerBlock)
  let inSyncFromHeight: number | undefined
  while (true) {
    const ageMs = clock.nowMs() - startedAtMs
    await clock.sleep({ ms: ageMs < eager.forMs ? eagerPauseMs : laterPauseMs, signal })
    // Sentries that start later become witnesses too.
    const observation = await target.observe({ isQuick: true, signal })
    const replica = observation.resources
      .flatMap(({ replicas }) => replicas)
      .find(({ name }) => name === search.replica)
    // The next process has a guard of its own.
    if (replica === undefined || (replica.lastEnd?.atMs ?? 0) > startedAtMs) return undefined
    if (replica.readiness.state === 'failed' && ageMs >= startMs) return undefined

    const node = { ...context, spec, component, ordinal: replica.ordinal, callMs: comparisonMs / 3 }
    const answer = await findForeignVote(context, { ...search, observation, hasStarted: true })
    if (answer?.state === 'yes') return answer
    if ((readVoteHeight(context, search.replica) ?? 0) > startHeight) return undefined

    const [head, isSyncing] = await Promise.all([sourceOf(spec).head(node), askIsSyncing(node)])
    if (head.state === 'silent' || isSyncing !== false || !isRecent(head.timeSeconds, clock.nowMs())) continue
    inSyncFromHeight ??= head.height
    if (head.height >= inSyncFromHeight + recentBlocks) return undefined
  }
}

/** Whether a block is less than a minute old. After block sync, a node reports that it is in sync even if it is far behind. */
function isRecent(timeSeconds: number | undefined, nowMs: number): boolean {
  return timeSeconds === undefined || nowMs - timeSeconds * 1_000 < 60_000
}
