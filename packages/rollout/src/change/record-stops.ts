import { updateBaseline } from '../gates/baseline-record.ts'
import type { ChangeFacts } from '../safety/apply-rules.ts'
import { stopOf } from '../safety/decode-stops.ts'
import { overriddenInWords, type ReplicaStop, stopState, updateStopRecord, withNewStops } from '../store/stop-record.ts'

/** Warns about stopped signers that another tool has started. The change then removes their stops from the record. */
export function overriddenStopWarnings({ stops = [], observation }: ChangeFacts['situation']): readonly string[] {
  return stops
    .filter((stop) => stop.by !== 'key-guard' && stopState(stop, observation) === 'overridden')
    .map(overriddenInWords)
}

/** Records all stopped replicas before a plan runs, because removing a replica also deletes its stop mark. */
export async function recordStopsBefore({ changeContext, situation }: ChangeFacts): Promise<void> {
  const { stops = [], observation } = situation
  if (stops.length === 0) return
  await updateStopRecord(changeContext, () =>
    stops.filter((stop) => stop.by === 'key-guard' || stopState(stop, observation) !== 'overridden'),
  )
  const imported = { stoppedForKey: undefined, secondSigners: undefined, undeclaredSigners: undefined }
  await updateBaseline(changeContext.target.records, changeContext.signal, () => imported)
}

/** Updates the stop record with the replicas that a plan has stopped or started. */
export async function recordStopsAfter(
  { changeContext, situation, plan }: ChangeFacts,
  isCompleted: boolean,
): Promise<void> {
  const { target, signal, holder: author } = changeContext
  const made = plan.operations.flatMap((operation) => {
    if (operation.kind !== 'stop-replicas') return []
    const { resource, replicas, guardsKey } = operation
    const by = guardsKey ? 'key-guard' : 'user'
    return replicas.map((one) => ({ ...stopOf(changeContext, situation, { ...one, resource, by }), author }))
  })
  if (made.length === 0 && !situation.stops?.length) return
  const observation = await target.observe({ isQuick: true, signal })
  const stands = (stop: ReplicaStop) => {
    const state = stopState(stop, observation)
    if (state === 'missing') return stop.survivesDown && !deletesData(plan, stop)
    // A node that had the key of another stays suspect until a start has passed its gates.
    const isCleared = isCompleted && stopState(stop, situation.observation) !== 'overridden'
    return state === 'stopped' || (stop.by === 'key-guard' && !isCleared)
  }
  await updateStopRecord(changeContext, (recorded) => withNewStops(recorded, made).filter(stands))
}

function deletesData({ operations }: ChangeFacts['plan'], { resource }: ReplicaStop): boolean {
  return operations.some((one) => one.kind === 'remove' && one.resource === resource && one.volumes === 'delete')
}
