import { comparisonMs, type VoteComparison } from '@windlass/facts/vote-comparison'
import { findForeignVote } from '../gates/own-votes.ts'
import { holdsVotingKeys } from '../gates/voter-witnesses.ts'
import { chainGateOf } from '../plan/chain-gate.ts'
import type { TargetContext } from '../plan/target-context.ts'
import { readUsableReleases } from '../records/history.ts'

interface ProcessStart {
  readonly replica: string
  /** A time by which its last process had ended. */
  readonly endedAtMs: number
  readonly isAtBoot: boolean
}

const retryMs = 500

/** Asks whether something else has voted with the key of a replica whose process is about to start. Waits for at most 3 s. */
export async function askBeforeStart(context: TargetContext, start: ProcessStart): Promise<VoteComparison | undefined> {
  const { target, clock, signal } = context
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
  if (!rendered || !holdsVotingKeys(spec)) return undefined

  const untilMs = clock.nowMs() + comparisonMs
  for (; ; await clock.sleep({ ms: retryMs, signal })) {
    const limitMs = Math.max(1, untilMs - clock.nowMs())
    const answer = await findForeignVote(context, { ...start, rendered, observation, spec, limitMs })
    // At boot, the network and the sentries may still be coming up.
    if (answer?.state !== 'unknown' || !start.isAtBoot || clock.nowMs() + retryMs >= untilMs) return answer
  }
}
