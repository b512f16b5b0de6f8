import { CodedError } from '@windlass/errors/coded-error'
import type { Holder } from '@windlass/target/claim'
import { processSetSchema } from '@windlass/target/process-set'
import type { Resource } from '@windlass/target/resource'
import type { ChangeContext } from '../change/change-context.ts'
import { headingOf, holdLocks } from '../change/hold-locks.ts'
import { latestRelease, readUsableReleases } from '../records/history.ts'
import { stopOf } from '../safety/decode-stops.ts'
import { readSituation } from '../safety/read-situation.ts'
import { type ReplicaStop, updateStopRecord, withNewStops } from '../store/stop-record.ts'
import { isChosen, type ReplicaChoice } from './plan-restart.ts'

interface RemovedResource extends Pick<Resource, 'id' | 'component'> {
  readonly replicas: readonly Pick<ReplicaStop, 'ordinal' | 'name'>[]
}

interface StopRequest {
  readonly names: readonly string[]
  readonly select: (name: string, resources: readonly RemovedResource[]) => ReplicaChoice
  readonly isDryRun: boolean
}

/**
 * Records the stop of signers that `down` has removed, so that the next release creates them as stopped. Returns their names, or
 * undefined if the stack is not down. Throws `ROLLOUT_NOT_STOPPABLE`.
 */
export async function stopRemoved(
  context: ChangeContext,
  request: StopRequest,
): Promise<readonly string[] | undefined> {
  const planned = await planStops(context, request)
  if (planned === undefined || request.isDryRun) return planned?.names
  return holdLocks([context], headingOf('stop', ...request.names), async () => {
    // Another command may have started the stack before this one took the lock.
    const current = await planStops(context, request)
    if (current) await updateStopRecord(context, () => current.record)
    return current?.names
  })
}

async function planStops(context: ChangeContext, { names, select }: StopRequest) {
  const { target, signal, holder: author } = context
  const { releases } = await readUsableReleases({ records: target.records, signal })
  const last = latestRelease(releases)
  if (last === undefined || releases.at(-1)?.status !== 'removed') return undefined
  const observation = await target.observe({ isQuick: true, signal })
  const { wanted, stops = [] } = await readSituation(context, { wanted: last, releases, observation })
  const resources = last.rendered.resources.map((one) => ({ ...one, replicas: replicasOf(one, wanted) }))
  const made = names.flatMap((name) => {
    const choice = select(name, resources)
    const chosen = resources
      .filter(({ id, component }) => component === choice.component && id === (choice.resource ?? id))
      .flatMap(({ id, replicas }) => replicas.map((replica) => ({ ...replica, resource: id })))
      .filter((replica) => isChosen([choice], replica))
      .map((replica) => ({ ...stopOf(context, { present: wanted }, { ...replica, by: 'user' }), author }))
      .filter(({ survivesDown }) => survivesDown)
    if (chosen.length > 0) return chosen
    throw new CodedError('ROLLOUT_NOT_STOPPABLE', `The stack is down, and a stop of ${name} does not outlast that.`, {
      hint: 'Nothing was changed. To leave a component out of the next start, set `enabled: false`.',
    })
  })
  return { names: made.map(({ name }) => name), record: withNewStops(stops, made) }
}

function replicasOf({ id, body }: Resource, holders: readonly Holder[]): RemovedResource['replicas'] {
  const set = processSetSchema.safeParse(body).data
  if (set) return set.replicas.map(({ name }, ordinal) => ({ name, ordinal }))
  const holder = holders.find(({ resource }) => resource === id)
  return Array.from({ length: holder?.replicas ?? 0 }, (_, ordinal) => ({
    name: `${holder?.name}-${ordinal}`,
    ordinal,
  }))
}
