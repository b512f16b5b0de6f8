import type { VoteQuery } from '@windlass/facts/foreign-votes'
import type { NodeBaseline } from '@windlass/facts/node-baseline'
import { holdsVotingKeys, type WitnessSearch } from '../../gates/voter-witnesses.ts'
import { chainGateOf, haltUpgradeOf } from '../../plan/chain-gate.ts'
import { lastDeployed, readUsableReleases } from '../../records/history.ts'
import type { TargetContext } from '../../store/target-context.ts'

/** A replica with a CometBFT key of its own, as the guard of its starts finds it in the records. */
export interface GuardedSigner extends WitnessSearch {
  readonly resource: string
  readonly component: string
  /** Whether a running release has given it the program of an upgrade at a halt. */
  readonly isUpgradedAtHalt: boolean
}

/** Returns undefined if the replica is gone, or does not vote with a key of its own. */
export async function findGuardedSigner(context: TargetContext, replica: string): Promise<GuardedSigner | undefined> {
  const { target, signal } = context
  const { releases } = await readUsableReleases({ records: target.records, signal })
  const observation = await target.observe({ isQuick: true, signal })
  const observed = observation.resources.find(({ replicas }) => replicas.some(({ name }) => name === replica))
  if (observed === undefined) return undefined
  // A release that is still running, or has failed, may be the one that describes the replica.
  const versions = releases
    .filter(({ status }) => status !== 'rolled-back')
    .filter(({ rendered }) => rendered.resources.some(({ id }) => id === observed.id))
  const applied = versions.findLast(({ rendered }) =>
    rendered.resources.some(({ digest }) => digest === observed.digest),
  )
  const release = applied ?? versions.at(-1)
  const workload = release?.rendered.workloads.find(({ resource }) => resource === observed.id)
  const spec = chainGateOf(workload)
  if (!release || !workload || !holdsVotingKeys(spec)) return undefined

  const isUpgradedAtHalt =
    applied?.status === 'running' && haltUpgradeOf(workload, lastDeployed(releases)?.rendered) !== undefined
  const { id: resource, component } = observed
  return { replica, resource, component, rendered: release.rendered, observation, spec, isUpgradedAtHalt }
}

/** Whether a node is known as a validator. A full node has a key too, but no spare takes over from it. */
export function hasVoted({ lastVoteHeight }: VoteQuery, recorded: NodeBaseline | undefined): boolean {
  return Boolean(lastVoteHeight || recorded?.power)
}
