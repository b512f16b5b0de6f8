import { sharedKeyRisk } from '@windlass/facts/shared-keys'
import { isHeldForVotes } from '@windlass/target/condition'
import type { Observation } from '@windlass/target/observation'
import { type stopSchema, stopsRecord } from '@windlass/target/stops-record'
import type { z } from 'zod'
import type { TargetAccess } from './target-context.ts'

/** States that one replica must not run. The target enforces that with a mark of its own. */
export type ReplicaStop = z.infer<typeof stopSchema>

export const stopReasons: Readonly<Record<ReplicaStop['by'], string>> = {
  user: 'a command has stopped it',
  engine: 'it was stopped through Docker',
  'key-guard': `it ${sharedKeyRisk}`,
  'vote-guard': 'its key has voted elsewhere',
  doppelganger: 'it has found a doppelganger',
}

/** Returns the recorded stops, or undefined if the record is damaged. */
export async function readStopRecord({ target, signal }: TargetAccess): Promise<readonly ReplicaStop[] | undefined> {
  const { value, damage } = await stopsRecord.inspect({ records: target.records, signal })
  return damage ? undefined : (value?.stops ?? [])
}

/** Changes the recorded stops, and writes them only if they differ. The caller holds the lock. */
export async function updateStopRecord(
  context: TargetAccess,
  change: (stops: readonly ReplicaStop[]) => readonly ReplicaStop[],
): Promise<void> {
  const known = await readStopRecord(context)
  const stops = change(known ?? [])
  if (JSON.stringify(stops) === JSON.stringify(known)) return
  await stopsRecord.write(
    { records: context.target.records, signal: context.signal },
    { version: 1, stops: [...stops] },
  )
}

type ReplicaPlace = Pick<ReplicaStop, 'resource' | 'ordinal'>

export function isSameReplica(one: ReplicaPlace, other: ReplicaPlace): boolean {
  return one.resource === other.resource && one.ordinal === other.ordinal
}

/** Adds stops to the recorded ones. Each replaces the earlier stop of its replica, except for that of the `key-guard`. */
export function withNewStops(recorded: readonly ReplicaStop[], made: readonly ReplicaStop[]): readonly ReplicaStop[] {
  const all = [...recorded.filter(({ by }) => by === 'key-guard'), ...made, ...recorded]
  return all.filter((stop, index) => all.findIndex((first) => isSameReplica(first, stop)) === index)
}

/** Compares a stop with the target. It is `overridden` if the replica runs, and `missing` if that was removed. */
export function stopState(stop: ReplicaPlace, { resources }: Observation): 'stopped' | 'overridden' | 'missing' {
  const observed = resources.find(({ id, digest }) => id === stop.resource && digest !== '')
  if (observed?.stopped?.some(({ ordinal }) => ordinal === stop.ordinal)) return 'stopped'
  return observed?.replicas.some(({ ordinal }) => ordinal === stop.ordinal) ? 'overridden' : 'missing'
}

/** Says for each signer who has stopped it, or that another tool has started it since. */
export function signerStopNotes(stops: readonly ReplicaStop[], observation: Observation): readonly string[] {
  return withNewStops(stops, holdsIn(observation))
    .filter(({ survivesDown, by }) => survivesDown && by !== 'key-guard')
    .filter((stop) => stopState(stop, observation) !== 'missing')
    .map((stop) =>
      stopState(stop, observation) === 'overridden'
        ? overriddenInWords(stop)
        : `${stop.name} is stopped: ${stop.reason}${stop.author ? ` (${stop.author})` : ''}.`,
    )
}

/** Lists the stops of the vote guard. The supervisor has no lock, so only its marks show them until the next change. */
function holdsIn({ resources }: Observation): readonly ReplicaStop[] {
  const hold = { by: 'vote-guard', reason: stopReasons['vote-guard'], survivesDown: true } as const
  return resources.flatMap(({ id, stopped = [] }) =>
    stopped.filter(isHeldForVotes).map(({ ordinal, name }) => ({ ...hold, resource: id, ordinal, name })),
  )
}

export function overriddenInWords({ name }: ReplicaStop): string {
  return `${name} was stopped, but another tool has started it. If its key runs elsewhere, run \`windlass stop ${name}\` now.`
}
