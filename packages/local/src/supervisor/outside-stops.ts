import { describeError } from '@windlass/errors/describe-error'
import type { ComposeContainer } from '@windlass/interfaces/container-settings'
import { isComposeRunning } from '../compose/compose-commands.ts'
import { composeLabels } from '../compose/engine-containers.ts'
import { reserveName, reserveNameOnceFree } from '../compose/reserved-name.ts'
import { wasStartRefused } from '../compose/start-permit.ts'
import type { Home } from '../files/home.ts'
import { askRuntimeLater } from '../processes/container-runtime.ts'
import { type Container, drainContainer, ownerLabel } from '../processes/containers.ts'
import type { DesiredReplica, Launch } from '../state/desired-set.ts'
import type { ReplicaStatus } from '../state/set-status.ts'
import { endStopFromOutside, isStopped, isStoppedForKey, recordStop } from '../state/stops.ts'
import type { RunnerContext } from './runner-context.ts'

/* Users of compose stop and start services with the engine. Such a stop lasts, and is recorded with its author. */

/** The engine reports the stop, and the start of a restart, a moment after the container has ended. */
const reportMs = 2_000

/** Offers the running container with this ID to the supervisor, which answers whether it may keep running. */
export type Adopt = (id: string) => Promise<boolean>

/**
 * Finds out whether a user has ended the container of a compose service, and records a stop. An engine that shuts down answers no
 * more and forgets its events, so that is no stop. A restarted container that is not adopted is drained, to start again with all checks.
 */
export async function followOutsideEnd(
  { home, log, composeWatch }: RunnerContext,
  { name, startedAtMs, stopGraceMs }: ReplicaStatus,
  launch: Launch | undefined,
  adopt?: Adopt,
): Promise<'stop' | 'restart' | undefined> {
  const container = launch?.container
  if (!launch || container?.compose === undefined || container.runtime !== 'docker' || startedAtMs === null)
    return undefined
  // A start may follow the stop at once.
  composeWatch.watch()
  const eventsOf = async (kinds: readonly string[], untilMs = Date.now()) => {
    const filters = [`label=${ownerLabel}=${container.owner}`, ...kinds.map((kind) => `event=${kind}`)]
    const span = [`--since=${new Date(startedAtMs).toISOString()}`, `--until=${new Date(untilMs).toISOString()}`]
    const words = ['events', '--format={{.Action}}', ...span, ...filters.map((filter) => `--filter=${filter}`)]
    const lines = await askRuntimeLater(container.runtime, words)
    return lines ? lines.split('\n') : []
  }
  // A crash is not made to wait.
  if ((await eventsOf(['kill', 'stop'])).length === 0) return undefined
  const [events] = await Promise.all([
    eventsOf(['stop', 'start'], Date.now() + reportMs),
    reserveNameOnceFree(container, AbortSignal.timeout(reportMs)),
  ])
  // The engine answers the question for a refusal only after a slow start, so the one for a restart comes last.
  const endsWithStop = async () =>
    !(await wasStartRefused(launch)) && (await eventsOf(['stop', 'start', 'restart'])).at(-1) === 'stop'
  if (events.at(-1) !== 'stop' || !(await endsWithStop())) {
    const running = await runningIdOf(container)
    if (running && (await adopt?.(running))) return 'restart'
    if (running) await drainJustStarted({ ...container, name: running }, stopGraceMs)
    // A restarted container that no longer runs has crashed, or a stop has followed.
    const isStop = running ? await isTakenDown(container, container.compose) : running === '' && (await endsWithStop())
    if (!isStop) return events.includes('stop') ? 'restart' : undefined
  }
  try {
    if (!isStopped(home, name)) recordStop(home, name, 'engine')
  } catch (error) {
    log('cannot record stop', { replica: name, error: describeError(error) })
  }
  return 'stop'
}

/**
 * Ends the stop of a compose service whose container a user has started. Unless it is adopted, it stops again, to start with all
 * checks. A second signer stays stopped, because its start needs a consent.
 */
export async function followOutsideStart(
  home: Home,
  replica: DesiredReplica,
  adopt?: Adopt,
): Promise<'adopted' | undefined> {
  const { name, launch, care } = replica
  const { container } = launch
  if (container?.compose === undefined) return undefined
  const running = await runningIdOf(container)
  if (running && (await adopt?.(running))) return 'adopted'
  const isDrained = running && (await drainJustStarted({ ...container, name: running }, care.stopGraceMs))
  if (isDrained && !isStoppedForKey(home, name) && !(await isTakenDown(container, container.compose)))
    endStopFromOutside(home, name)
  // `docker container prune` removes the reservation.
  if (running === '') await reserveName(home, replica)
  return undefined
}

/**
 * Whether `docker compose down` has come while Windlass stopped a container to start it again. Docker's events do not tell the two
 * stops apart, but that command still runs, or has removed the container.
 */
async function isTakenDown({ runtime, owner }: Container, { directory }: ComposeContainer): Promise<boolean> {
  if (isComposeRunning(['down'], directory)) return true
  const filters = [`${ownerLabel}=${owner}`, composeLabels.project].map((label) => `--filter=label=${label}`)
  return (await askRuntimeLater(runtime, ['ps', '--all', '--quiet', ...filters])) === ''
}

/** The ID is empty if the service does not run. Its name may belong to a reservation by now, or to a container of compose. */
function runningIdOf({ runtime, owner }: Container): Promise<string | undefined> {
  return askRuntimeLater(runtime, ['ps', '--quiet', `--filter=label=${ownerLabel}=${owner}`])
}

/** The first process of a container ignores a signal until it has a handler, so it gets a second one halfway to the kill. */
async function drainJustStarted(container: Container, graceMs: number): Promise<boolean> {
  let second: Promise<boolean> | undefined
  const timer = setTimeout(() => {
    second = drainContainer(container, graceMs)
  }, graceMs / 2)
  const isDrained = await drainContainer(container, graceMs)
  clearTimeout(timer)
  // A late stop must not hit the next run.
  await second
  return isDrained
}
