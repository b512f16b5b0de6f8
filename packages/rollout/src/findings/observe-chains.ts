import { askChains, type ChainQuery, type NamedChain, type ObservedChain } from '@windlass/facts/ask-chains'
import type { StoppedVoter } from '@windlass/facts/ask-keys'
import { externalNodes } from '@windlass/facts/chain-spec'
import { isCometBft } from '@windlass/facts/cosmos-upgrade'
import type { NodeBaselines } from '@windlass/facts/node-baseline'
import type { Observation } from '@windlass/target/observation'
import type { Rendered } from '@windlass/target/resource'
import { chainGateOf } from '../plan/chain-gate.ts'
import type { ReplicaStop } from '../store/stop-record.ts'

interface ObservedRelease {
  readonly rendered: Rendered
  readonly observation: Pick<Observation, 'resources'>
}

/** Lists the chains of a release that have nodes. */
export function chainsOf({ rendered, observation }: ObservedRelease): readonly NamedChain[] {
  return rendered.workloads.flatMap((workload) => {
    const { component, resource } = workload
    const spec = chainGateOf(workload)
    const observed = observation.resources.find(({ id }) => id === resource)
    const nodes = spec?.external ? externalNodes(spec) : (observed?.replicas ?? [])
    return spec && nodes.length > 0 ? [{ component, resource, spec, nodes }] : []
  })
}

/** Lists the stopped CometBFT nodes that may be meant to vote, and whose key is on record. */
export function stoppedVoters(
  { rendered, observation }: ObservedRelease,
  recorded: NodeBaselines = {},
  stops: readonly ReplicaStop[] = [],
): readonly StoppedVoter[] {
  return rendered.workloads.flatMap((workload) => {
    const { component, resource } = workload
    const spec = chainGateOf(workload)
    if (!spec || !isCometBft(spec) || (spec.custom?.signs === false && !spec.custom.remoteSigner)) return []
    const { stopped = [] } = observation.resources.find(({ id }) => id === resource) ?? {}
    return stopped.flatMap(({ name: replica, readiness }) => {
      const { id, network } = recorded[replica] ?? {}
      // Ignore `key-guard` records, which remain after a failed start.
      const stop = stops.find(({ name, by }) => name === replica && by !== 'key-guard')
      const stoppedAtMs = Math.min(readiness.sinceMs, stop?.endedByMs ?? readiness.sinceMs)
      return id === undefined ? [] : { component, resource, spec, replica, id, network, stoppedAtMs }
    })
  })
}

/** Queries all observed nodes of every chain of a release, once. */
export function observeChains(options: Omit<ChainQuery, 'chains'> & ObservedRelease): Promise<ObservedChain[]> {
  return askChains({ ...options, chains: chainsOf(options) })
}
