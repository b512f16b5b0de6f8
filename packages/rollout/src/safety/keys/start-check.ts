import { askIsSyncing, recentBlocks } from '@windlass/facts/foreign-votes'
import { sourceOf } from '@windlass/facts/node-source'
import { comparisonMs, type VoteComparison } from '@windlass/facts/vote-comparison'
import { findForeignVote, type VoteSearch } from '../../gates/own-votes.ts'
import { holdsVotingKeys } from '../../gates/voter-witnesses.ts'
import { chainGateOf } from '../../plan/chain-gate.ts'
import { readUsableReleases } from '../../records/history.ts'
import type { TargetContext } from '../../store/target-context.ts'

interface ProcessStart {
  readonly replica: string
  /** A time by which its last process had ended. */
  readonly endedAtMs: number
  readonly isAtBoot: boolean
}

/** Says how long and how often the witnesses are asked. */
interface Polling {
  readonly totalMs: number
  readonly pauseMs: number
  readonly isEnough: (answer: VoteComparison) => boolean
}

/** At boot, the network and the sentries may still be coming up. */
const atBoot: Polling = { totalMs: comparisonMs, pauseMs: 500, isEnough: ({ state }) => state !== 'unknown' }
const afterStart: Polling = { totalMs: 30_000, pauseMs: 2_000, isEnough: isConclusive }

/**
 * Asks whether something else has voted with the key of a replica whose process is about to start. The first answer comes within
 * 3 s and decides the start. If it lacks a witness, a second one follows while the process runs. A further answer
 * reports a foreign vote that appears before the node's own first vote.
 */
export async function* checkStart(
  context: TargetContext,
  start: ProcessStart,
): AsyncGenerator<VoteComparison, undefined> {
  const { target, signal } = context
  const { releases } = await readUsableReleases({ records: target.records, signal })
  const observation = await target.observe({ isQuick: true, signal })
  const observed = observation.resources.find(({ replicas }) => replicas.some(({ name }) => name === start.replica))
  // A release that is still running, or has failed, may be the one that describes the replica.
  const versions = releases
    .filter(({ status }) => status !== 'rolled-back')
    .map(({ rendered }) => rendered)
    .filter(({ resources }) => resources.some(({ id }) => id === observed?.id))
  const rendered =
    versions.findLast(({ resources }) => resources.some(({ digest }) => digest === observed?.digest)) ?? versions.at(-1)
  const spec = chainGateOf(rendered?.workloads.find(({ resource }) => resource === observed?.id))
  if (!observed || !rendered || !holdsVotingKeys(spec)) return

  const { replica, endedAtMs, isAtBoot } = start
  const search = { replica, rendered, observation, spec, component: observed.component }
  const first = isAtBoot
    ? await pollWitnesses(context, { ...search, endedAtMs }, atBoot)
    : await findForeignVote(context, { ...search, endedAtMs })
  if (first === undefined) return
  const startHeight = readVoteHeight(context, replica)
  yield first
  if (first.state === 'yes') return

  const ended = new AbortController()
  const running = { ...context, signal: AbortSignal.any([signal, ended.signal]) }
  // The two run side by side: one waits long for slow witnesses, and the other must not be delayed by them.
  const watch = startHeight === undefined ? undefined : watchUntilFirstVote(running, search, startHeight)
  const slow = isConclusive(first) ? undefined : pollWitnesses(running, { ...search, hasStarted: true }, afterStart)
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

async function pollWitnesses(
  context: TargetContext,
  search: VoteSearch,
  { totalMs, pauseMs, isEnough }: Polling,
): Promise<VoteComparison | undefined> {
  const { clock, signal } = context
  const untilMs = clock.nowMs() + totalMs
  for (; ; await clock.sleep({ ms: pauseMs, signal })) {
    const answer = await findForeignVote(context, { ...search, limitMs: Math.max(1, untilMs - clock.nowMs()) })
    if (answer === undefined || isEnough(answer) || clock.nowMs() + pauseMs >= untilMs) return answer
  }
}

/** Poll several times per block at first, because foreign votes can be detected only until the node's own first vote. */
const eager = { forMs: 120_000, pollsPerBlock: 3, minPauseMs: 250 }
/** Poll less often later, because a sync may take hours and references have rate limits. */
const laterPauseMs = 10_000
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
 * node has voted above `startHeight`, has ended, or follows its chain without voting, as a full node or a jailed validator does.
 */
async function watchUntilFirstVote(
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
