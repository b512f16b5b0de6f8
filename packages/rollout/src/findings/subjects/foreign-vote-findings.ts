import type { ObservedChain } from '@windlass/facts/ask-chains'
import { networkHeightOf } from '@windlass/facts/node-phase'
import { awaitsKeyCheck } from '@windlass/target/condition'
import type { Observation } from '@windlass/target/observation'
import type { Rendered } from '@windlass/target/resource'
import { findForeignVote } from '../../gates/own-votes.ts'
import { holdsVotingKeys } from '../../gates/voter-witnesses.ts'
import { isInFirstRun } from '../../plan/replica-state.ts'
import type { TargetContext } from '../../store/target-context.ts'
import { type Finding, findingFor } from '../finding.ts'

/** Finds the nodes that crash or lag behind while something else votes with their key. They would sign twice once they recover. */
export async function askForeignVoteFindings(
  context: TargetContext & { readonly rendered: Rendered; readonly observation: Observation },
  chains: readonly ObservedChain[],
): Promise<readonly Finding[]> {
  const { rendered, observation } = context
  const signers = chains.filter(({ spec }) => holdsVotingKeys(spec) && !spec.external)
  const queries = signers.flatMap(({ component, resource, spec, facts }) => {
    const bestHeight = Math.max(...chains.map((chain) => networkHeightOf(chain.facts)))
    const following = facts.nodes.filter((node) => node.state === 'answers' && node.status.height + 1 >= bestHeight)
    const { replicas = [] } = observation.resources.find(({ id }) => id === resource) ?? {}
    // The guard of a key that waits after a power cut tells past votes from present ones, and stops it if necessary.
    return replicas
      .filter((replica) => !awaitsKeyCheck(replica) && !following.some(({ name }) => name === replica.name))
      .map(async (observed): Promise<readonly Finding[]> => {
        const { name: replica, readiness } = observed
        // The check before its start has judged earlier votes, which a witness that has only just caught up still shows.
        const idleAtMs = isInFirstRun(observed) ? readiness.sinceMs : undefined
        const vote = await findForeignVote(context, { rendered, observation, spec, replica, idleAtMs })
        if (vote?.state !== 'yes') return []
        const facts = `the key of ${replica} votes elsewhere: ${vote.witness} has a vote at height ${vote.height} that ${replica} has not cast`
        return [findingFor('foreign-vote', { component, replica, facts, suspects: [] })]
      })
  })
  return (await Promise.all(queries)).flat()
}
