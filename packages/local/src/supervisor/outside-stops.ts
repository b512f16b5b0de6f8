import { describeError } from '@windlass/errors/describe-error'
import { reserveName, reserveNameOnceFree } from '../compose/reserved-name.ts'
import { wasStartRefused } from '../compose/start-permit.ts'
import type { Home } from '../files/home.ts'
import { askRuntimeLater } from '../processes/container-runtime.ts'
import { drainContainer, ownerLabel } from '../processes/containers.ts'
import type { DesiredReplica, Launch } from '../state/desired-set.ts'
import type { ReplicaStatus } from '../state/set-status.ts'
import { forgetStop, isStopped, isStoppedForKey, recordStop } from '../state/stops.ts'
import type { RunnerContext } from './runner-context.ts'

/* Users of compose stop and start services with the engine. Such a stop lasts, and is recorded with its author. */

/** The engine reports the stop, and the start of a restart, a moment after the container has ended. */
const reportMs = 2_000

/**
 * Records a stop if the container of a compose service has ended by `docker stop` or `docker compose stop`. An engine that
 * shuts down answers no more and forgets its events, so that is no stop.
 */
export async function recordOutsideStop(
  { home, log }: RunnerContext,
  { name, startedAtMs }: ReplicaStatus,
  launch: Launch | undefined,
): Promise<void> {
  const container = launch?.container
  if (container?.compose === undefined || container.runtime !== 'docker' || startedAtMs === null) return
  const lastEvent = async (kinds: readonly string[], untilMs: number) => {
    const filters = [`label=${ownerLabel}=${container.owner}`, ...kinds.map((kind) => `event=${kind}`)]
    const span = [`--since=${new Date(startedAtMs).toISOString()}`, `--until=${new Date(untilMs).toISOString()}`]
    const words = ['events', '--format={{.Action}}', ...span, ...filters.map((filter) => `--filter=${filter}`)]
    return (await askRuntimeLater(container.runtime, words))?.split('\n').at(-1)
  }
  // A crash is not made to wait.
  if (!(await lastEvent(['kill', 'stop'], Date.now()))) return
  const [outcome] = await Promise.all([
    lastEvent(['stop', 'start'], Date.now() + reportMs),
    reserveNameOnceFree(container, AbortSignal.timeout(reportMs)),
  ])
  if (outcome !== 'stop') return
  // The user wants it to run, so the supervisor starts it with its checks.
  if (launch && (await wasStartRefused(launch))) return
  // The engine answers the question above only after a slow start, so this one comes last.
  // After `docker restart`, the last stop may be that of the supervisor itself.
  if (await lastEvent(['restart'], Date.now())) return
  try {
    if (!isStopped(home, name)) recordStop(home, name, 'engine')
  } catch (error) {
    log('cannot record stop', { replica: name, error: describeError(error) })
  }
}

/**
 * Ends the stop of a compose service whose container a user has started. It stops again, to start with all checks.
 * A second signer stays stopped, because its start needs a consent.
 */
export async function followOutsideStart(home: Home, replica: DesiredReplica): Promise<void> {
  const { name, launch, care } = replica
  const { container } = launch
  if (container?.compose === undefined) return
  const running = await askRuntimeLater(container.runtime, [
    'ps',
    '--quiet',
    `--filter=label=${ownerLabel}=${container.owner}`,
  ])
  if (running && (await drainContainer(container, care.stopGraceMs)) && !isStoppedForKey(home, name))
    forgetStop(home, name)
  // `docker container prune` removes the reservation.
  if (running === '') await reserveName(home, replica)
}
