import { comparisonMs, type VoteComparison } from '@windlass/facts/vote-comparison'
import { findForeignVote, type VoteSearch } from '../../gates/own-votes.ts'
import { holdsVotingKeys } from '../../gates/voter-witnesses.ts'
import { chainGateOf } from '../../plan/chain-gate.ts'
import { readUsableReleases } from '../../records/history.ts'
import type { TargetContext } from '../../store/target-context.ts'
import { readVoteHeight, watchUntilFirstVote } from './first-vote.ts'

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
