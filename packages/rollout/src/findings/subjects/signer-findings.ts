import { withKeyFindings } from '@windlass/facts/key-findings'
import { powerOf } from '@windlass/facts/voting-power'
import { hasDoppelganger } from '@windlass/target/condition'
import type { ObservedResource } from '@windlass/target/observation'
import { isAllStopped } from '../../plan/replica-state.ts'
import { type Finding, findingFor, withSeverity } from '../finding.ts'
import type { ReleaseSnapshot } from '../snapshot.ts'

/** Adds the problems of the keys of a release to its other findings. */
export function withSignerFindings(findings: readonly Finding[], snapshot: ReleaseSnapshot): readonly Finding[] {
  const { resources = [] } = snapshot.observation ?? {}
  const stopped = resources.filter(isAllStopped).map(({ component }) => component)
  return [
    ...(snapshot.foreignVotes ?? []),
    ...resources.flatMap(doppelgangers),
    ...withKeyFindings(findings, { ...snapshot, stopped }).map(withSeverity),
  ]
}

function doppelgangers({ component, stopped = [] }: ObservedResource): readonly Finding[] {
  return stopped.filter(hasDoppelganger).map(({ name, readiness, heldAtMs }) => {
    const facts = `${name} ${readiness.detail}`
    return findingFor('doppelganger', { component, replica: name, facts, suspects: [], occurrence: heldAtMs })
  })
}

/** The file is read every few seconds. */
const firstReadMs = 10_000

/** Finds the nodes that vote, but not into the file that `lastVote` names. */
export function unseenVoteFindings({
  unseenVotes = [],
  chains = [],
  observation,
  atMs,
}: ReleaseSnapshot): readonly Finding[] {
  const replicas = observation?.resources.flatMap((resource) => resource.replicas) ?? []
  return unseenVotes.flatMap(({ replica, path }): readonly Finding[] => {
    const chain = chains.find(({ facts }) => facts.nodes.some((node) => node.name === replica && powerOf(node)))
    const sinceMs = replicas.find(({ name }) => name === replica)?.readiness.sinceMs ?? atMs
    if (chain === undefined || atMs - sinceMs < firstReadMs) return []
    const facts = `${replica} has voting power, but no vote was seen in ${path}, so \`lastVote\` guards nothing`
    return [findingFor('vote-unseen', { component: chain.component, subject: replica, facts, suspects: [] })]
  })
}
