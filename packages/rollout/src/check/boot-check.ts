import type { SignsElsewhere } from '@windlass/contract/safety-answer'
import { askForeignVotes, longestCheckMs, watchMsOf } from '@windlass/facts/foreign-votes'
import { holdersOf } from '@windlass/target/holders-of'
import { readBaseline } from '../gates/baseline-record.ts'
import { chainGateOf } from '../plan/chain-gate.ts'
import type { TargetContext } from '../plan/target-context.ts'
import { expectedRelease, readUsableReleases } from '../records/history.ts'
import { holdsVotingKeys, voteQueryOf, voterFilesOf, witnessesOf } from './starting-voters.ts'

const retryMs = 1_000

/** Asks whether the key of a replica votes elsewhere, before a supervisor starts it without a command. */
export async function askAtBoot(context: TargetContext, replica: string): Promise<SignsElsewhere> {
  const { target, clock, signal } = context
  const startedAtMs = clock.nowMs()
  const release = expectedRelease((await readUsableReleases({ records: target.records, signal })).releases)
  const holder = release && holdersOf(release).find(({ addresses }) => addresses.some(({ name }) => name === replica))
  const spec = chainGateOf(release?.rendered.workloads.find(({ resource }) => resource === holder?.resource))
  if (!release || !holder || !holdsVotingKeys(spec)) return unknown('no release describes it as a validator')
  const { nodes } = await readBaseline(target.records, signal)
  const query = voteQueryOf(voterFilesOf(context, holder, replica), nodes[replica])
  if (query.keys.length === 0) return unknown('its key cannot be read')
  const observation = await target.observe({ isQuick: true, signal })
  const witnesses = witnessesOf(context, { rendered: release.rendered, observation, spec, replica })
  if (witnesses.length === 0) return unknown('it has no witness')

  const endedAtMs = query.lastVoteHeight ? undefined : startedAtMs
  const passedMs = () => clock.nowMs() - startedAtMs
  // The network and the sentries may still be coming up.
  for (;;) {
    const answer = await askForeignVotes(witnesses, { ...query, endedAtMs }, longestCheckMs - passedMs())
    if (answer.state !== 'unknown' || passedMs() + retryMs >= watchMsOf(spec)) return answer
    await clock.sleep({ ms: retryMs, signal })
  }
}

function unknown(reason: string): SignsElsewhere {
  return { state: 'unknown', reason, isPartial: false }
}
