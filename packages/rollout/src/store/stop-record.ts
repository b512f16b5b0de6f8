import { sharedKeyRisk } from '@windlass/facts/shared-keys'
import { isHeldForVotes } from '@windlass/target/condition'
import type { Observation } from '@windlass/target/observation'
import { z } from 'zod'
import { isDamage } from './record-damage.ts'
import type { TargetContext } from './target-context.ts'

const stopSchema = z.object({
  resource: z.string(),
  /** The id of the holder, which links the stop to a key. */
  holder: z.string().optional(),
  ordinal: z.int(),
  name: z.string(),
  /** `key-guard` stops a node that has the key of another in the stack, and `vote-guard` one whose key votes elsewhere. */
  by: z.enum(['user', 'engine', 'key-guard', 'vote-guard', 'doppelganger']),
  /** The command, with its user and machine. It is omitted for a stop that was imported from a mark. */
  author: z.string().optional(),
  reason: z.string(),
  /** The replica had ended by this time. Its own state begins again when `up` creates it. */
  endedByMs: z.number().optional(),
  survivesDown: z.boolean(),
})

/** States that one replica must not run. The target enforces that with a mark of its own. */
export type ReplicaStop = z.infer<typeof stopSchema>

export const stopReasons: Readonly<Record<ReplicaStop['by'], string>> = {
  user: 'a command has stopped it',
  engine: 'it was stopped through Docker',
  'key-guard': `it ${sharedKeyRisk}`,
  'vote-guard': 'its key has voted elsewhere',
  doppelganger: 'it has found a doppelganger',
}

const recordSchema = z.object({ version: z.literal(1), stops: z.array(stopSchema) })
const name = 'stops'

type Context = Pick<TargetContext, 'target' | 'signal'>

/** Returns the recorded stops, or undefined if the record is damaged. */
export async function readStopRecord({ target, signal }: Context): Promise<readonly ReplicaStop[] | undefined> {
  try {
    const stored = await target.records.read({ name, signal })
    return stored === undefined ? [] : recordSchema.safeParse(stored).data?.stops
  } catch (error) {
    if (isDamage(error)) return undefined
    throw error
  }
}

/** Changes the recorded stops, and writes them only if they differ. The caller holds the lock. */
export async function updateStopRecord(
  context: Context,
  change: (stops: readonly ReplicaStop[]) => readonly ReplicaStop[],
): Promise<void> {
  const known = await readStopRecord(context)
  const stops = change(known ?? [])
  if (JSON.stringify(stops) === JSON.stringify(known)) return
  await context.target.records.write({ name, value: { version: 1, stops }, signal: context.signal })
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
