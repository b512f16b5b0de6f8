import { askIsSyncing, recentBlocks } from '@windlass/facts/foreign-votes'
import { sourceOf } from '@windlass/facts/node-source'
import { comparisonMs, type VoteComparison } from '@windlass/facts/vote-comparison'
import { findForeignVote, type VoteSearch } from '../../gates/own-votes.ts'
import type { TargetContext } from '../../store/target-context.ts'
import { CatchUp, pollPauseMs } from './catch-up.ts'
import { findGuardedSigner } from './guarded-signer.ts'

interface ProcessStart {
  readonly replica: string
  /** A time by which its last process had ended. */
  readonly endedAtMs: number
  /** When the check after a power cut has proven that the key was idle. */
  readonly idleAtMs?: number | undefined
}

/** Says how long and how often slow witnesses are asked after the start. */
const afterStart = { totalMs: 30_000, pauseMs: 2_000 }

/**
 * Asks whether something else has voted with the key of a replica whose process is about to start. The first answer comes within
 * 3 s and decides the start. If it lacks a witness, a second one follows while the process runs. A further answer
 * reports a foreign vote that appears before the node's own first vote at the present height.
 */
export async function* checkStart(
  context: TargetContext,
  start: ProcessStart,
): AsyncGenerator<VoteComparison, undefined> {
  const { replica, endedAtMs, idleAtMs } = start
  const signer = await findGuardedSigner(context, replica)
  if (signer === undefined) return
  const search = { ...signer, idleAtMs }
  const first = await findForeignVote(context, { ...search, endedAtMs })
  if (first === undefined) return
  const startHeight = readVoteHeight(context, replica)
  yield first
  if (first.state === 'yes') return

  const ended = new AbortController()
  const running = { ...context, signal: AbortSignal.any([context.signal, ended.signal]) }
  // The two run side by side: one waits long for slow witnesses, and the other must not be delayed by them.
  const watch = startHeight === undefined ? undefined : watchUntilFirstVote(running, search, startHeight)
  const slow = isConclusive(first) ? undefined : pollWitnesses(running, { ...search, hasStarted: true })
  try {
    const late = await Promise.race([slow, Promise.resolve(watch).then((vote) => vote ?? slow)])
    if (late) yield late
    const vote = late?.state === 'yes' ? undefined : await watch
    if (vote) yield vote
  } finally {
    ended.abort()
  }
}

function isConclusive(answer: VoteComparison): boolean {
  return answer.state === 'yes' || (answer.state === 'no' && !answer.isPartial)
}

async function pollWitnesses(context: TargetContext, search: VoteSearch): Promise<VoteComparison | undefined> {
  const { clock, signal } = context
  const { totalMs, pauseMs } = afterStart
  const untilMs = clock.nowMs() + totalMs
  for (; ; await clock.sleep({ ms: pauseMs, signal })) {
    const answer = await findForeignVote(context, { ...search, limitMs: Math.max(1, untilMs - clock.nowMs()) })
    if (answer === undefined || isConclusive(answer) || clock.nowMs() + pauseMs >= untilMs) return answer
  }
}

/** For this long, the observed state of the replica may be that of its previous process. */
const startMs = 30_000

/** Returns the height in the vote file of a replica, which is 0 before its first vote; `undefined` if there is no such file. */
function readVoteHeight({ target }: TargetContext, replica: string): number | undefined {
  const heights = (target.keys?.findVoters({ kind: 'directory', name: replica }) ?? [])
    .filter(({ isConfigured }) => isConfigured)
    .flatMap(({ lastVoteHeight }) => lastVoteHeight ?? [])
  return heights.length === 0 ? undefined : Math.max(...heights)
}

/**
 * Keeps asking the witnesses of a node that has just started, and returns the first foreign vote. Returns `undefined` once the
 * node has voted at the present height, has ended, or follows its chain without voting, as a full node or a jailed validator does.
 */
async function watchUntilFirstVote(
  context: TargetContext,
  search: VoteSearch & { readonly component: string },
  startHeight: number,
): Promise<VoteComparison | undefined> {
  const { target, clock, signal } = context
  const { spec, component } = search
  const startedAtMs = clock.nowMs()
  const catchUp = new CatchUp(clock, spec)
  let inSyncFromHeight: number | undefined
  while (true) {
    const ageMs = clock.nowMs() - startedAtMs
    await clock.sleep({ ms: pollPauseMs(spec, ageMs), signal })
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

    const [head, isSyncing] = await Promise.all([sourceOf(spec).head(node), askIsSyncing(node)])
    if (head.state === 'silent' || !catchUp.isComplete(head, isSyncing)) continue
    // A node that catches up votes at old heights, which a spare has long passed.
    const voteHeight = readVoteHeight(context, search.replica) ?? 0
    if (voteHeight > startHeight && voteHeight >= head.height) return undefined
    inSyncFromHeight ??= head.height
    if (head.height >= inSyncFromHeight + recentBlocks) return undefined
  }
}
