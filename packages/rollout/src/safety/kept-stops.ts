import type { Holder } from '@windlass/target/claim'
import type { Rendered } from '@windlass/target/resource'
import { isProcessSet } from '@windlass/target/resource-id'
import type { Consents } from '../store/consent.ts'
import { type ReplicaStop, stopState } from '../store/stop-record.ts'
import type { Situation } from './situation.ts'

/** Lists the stops of a holder whose replicas were removed, as by `down` or `scale`, and that a release creates again. */
export function removedStops(situation: Situation, rendered: Rendered, holder: Holder): readonly ReplicaStop[] {
  return (situation.stops ?? [])
    .filter((stop) => stop.holder === holder.id && stop.ordinal < replicaCountOf(rendered, holder))
    .filter((stop) => stop.survivesDown && (holder.signs !== 'no' || stop.by === 'key-guard'))
    .filter((stop) => stopState(stop, situation.observation) === 'missing')
}

/** Selects the removed replicas that a release creates as stopped. The rule `stopped-key` judges the others. Pure. */
export function keptStops(situation: Situation, rendered: Rendered, consents: Consents): readonly ReplicaStop[] {
  if (consents.has('start-stopped') || consents.has('double-signing')) return []
  return situation.wanted.flatMap((holder) => {
    const stops = removedStops(situation, rendered, holder).filter(({ resource }) => resource === holder.resource)
    // Kubernetes cannot create a workload with only some of its pods.
    const isPossible = isProcessSet(holder.resource) || stops.length === replicaCountOf(rendered, holder)
    return isPossible ? stops : []
  })
}

function replicaCountOf({ workloads }: Rendered, holder: Holder): number {
  return workloads.find(({ resource }) => resource === holder.resource)?.replicas ?? holder.replicas
}
