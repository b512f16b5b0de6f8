import type { Holder } from '@windlass/target/claim'
import type { ObservedReplica } from '@windlass/target/observation'
import { readBaseline } from '../gates/baseline-record.ts'
import { stopsInBaseline } from '../records/conversions/earlier-stops.ts'
import { isSameReplica, type ReplicaStop, stopReasons, stopState } from '../store/stop-record.ts'
import type { TargetContext } from '../store/target-context.ts'
import { mayHaveVoted, type Situation } from './situation.ts'
import { hasReplica, mayHoldKey } from './unnamed-starts.ts'

type StopFacts = Pick<Situation, 'observation' | 'present' | 'absent' | 'wanted' | 'signers'>

/**
 * Lists every stop: the recorded ones, and those that only a mark shows. A supervisor cannot write the record, and the
 * records `baseline` and `signers` may know of stops that it lacks.
 */
export async function decodeStops(
  context: TargetContext,
  recorded: readonly ReplicaStop[],
  facts: StopFacts,
): Promise<readonly ReplicaStop[]> {
  const { observation } = facts
  const lasting = recorded.filter((stop) => stop.survivesDown || stopState(stop, observation) === 'stopped')
  const marked = observation.resources.flatMap(({ id, stopped = [] }) =>
    stopped.map((replica) => stopOf(context, facts, { ...replica, resource: id, by: authorOfMark(replica) })),
  )
  const all = [...lasting, ...(await unrecordedStops(context, lasting, facts)), ...marked]
  return all
    .filter((stop) => all.find((first) => isSameReplica(first, stop)) === stop)
    .map((stop) => {
      // A deploy may have changed `signs` since the stop.
      const mark = stop.by === 'key-guard' ? undefined : marked.find((one) => isSameReplica(one, stop))
      return mark ? { ...stop, survivesDown: mark.survivesDown } : stop
    })
}

/** Describes the stop of a replica that one of the `present` holders has. */
export function stopOf(
  context: TargetContext,
  { present }: Pick<StopFacts, 'present'>,
  { resource, ordinal, name, by }: Pick<ReplicaStop, 'resource' | 'ordinal' | 'name' | 'by'>,
): ReplicaStop {
  const holder = present.findLast((one) => one.resource === resource && hasReplica(one, name))
  // The mark of a doppelganger is in the validator's data, and outlasts `down` by itself.
  const survivesDown =
    by === 'key-guard' || (by !== 'doppelganger' && holder !== undefined && keepsStop(context, holder))
  return {
    resource,
    holder: holder?.id,
    ordinal,
    name,
    by,
    reason: stopReasons[by],
    endedByMs: context.clock.nowMs(),
    survivesDown,
  }
}

function keepsStop(context: TargetContext, holder: Holder): boolean {
  return holder.signs === 'undeclared' ? mayHoldKey(context, holder) : mayHaveVoted(holder)
}

function authorOfMark({ isStoppedOutside, readiness: { condition } }: ObservedReplica): ReplicaStop['by'] {
  if (isStoppedOutside) return 'engine'
  return condition.kind === 'stopped' ? condition.by : 'user'
}

/** Lists the stops that only other records show. After `down`, they know only the holder, so all its replicas count as stopped. */
async function unrecordedStops(
  context: TargetContext,
  recorded: readonly ReplicaStop[],
  facts: StopFacts,
): Promise<readonly ReplicaStop[]> {
  const { observation, present, absent, wanted, signers } = facts
  const listed = stopsInBaseline(await readBaseline(context.target.records, context.signal))
  const ofPresent = observation.resources.flatMap(({ id, replicas, stopped = [] }) =>
    [...replicas, ...stopped]
      .filter(({ name }) => listed.replicas.includes(name))
      .map((replica) => stopOf(context, facts, { ...replica, resource: id, by: 'key-guard' })),
  )
  const wasStopped = ({ id }: Holder) => {
    const signer = signers.findLast((one) => one.id === id)
    const isSigner = signer?.wasStopped && !signer.isRetired && mayHaveVoted(signer)
    return isSigner || listed.holders.has(id)
  }
  const holders = [...new Map([...signers, ...wanted, ...absent].map((one) => [one.id, one])).values()]
  const ofRemoved = holders
    .filter(({ resource }) => ![...present, ...recorded].some((one) => one.resource === resource))
    .filter(wasStopped)
    .flatMap(({ id, resource, name }) => {
      const by = listed.holders.get(id) ?? 'user'
      const stop = { resource, holder: id, by, reason: stopReasons[by], survivesDown: true } as const
      const length = replicaCountOf(holders, resource)
      return Array.from({ length }, (_, ordinal) => ({ ...stop, ordinal, name: `${name}-${ordinal}` }))
    })
  return [...ofPresent, ...ofRemoved]
}

/** The compose services of one chain are several holders in one resource. */
function replicaCountOf(holders: readonly Holder[], resource: string): number {
  return holders.reduce((sum, holder) => sum + (holder.resource === resource ? holder.replicas : 0), 0)
}
