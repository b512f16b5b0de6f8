import { unchangedContainer } from '../launch/compose-command.ts'
import { beginRun, logPathOf } from '../logs/log-files.ts'
import { askRuntimeLater } from '../processes/container-runtime.ts'
import type { DesiredReplica } from '../state/desired-set.ts'
import { pauseOf } from '../state/pauses.ts'
import { holdsNoKey } from '../state/start-rules.ts'
import { isStoppedForKey } from '../state/stops.ts'
import { endPredecessors } from './guards/compose-obstacle.ts'
import { mayVote } from './guards/key-check-program.ts'
import { findStartObstacle } from './guards/start-obstacle.ts'
import type { ProcessHandle } from './run.ts'
import { startProcess } from './run-process.ts'
import type { RunnerContext, SetFacts } from './runner-context.ts'

/* A container that holds no key, and that a user has started through Docker, is supervised as it runs. */

export interface Adoptable {
  readonly id: string
  readonly wanted: DesiredReplica
  readonly set: SetFacts
  /** Docker's time of the start. A stop is looked for from then on, so one before the adoption counts too. */
  readonly startedAtMs: number
}

/**
 * Accepts the container `id` of a service if the supervisor would have started the same one, and has no key to check first. A
 * restart leaves a gap in which `docker compose stop` finds nothing to stop.
 */
export async function findAdoptable(
  { home, running }: RunnerContext,
  { id, wanted, set }: Omit<Adoptable, 'startedAtMs'>,
): Promise<Adoptable | undefined> {
  const { name, launch, care } = wanted
  const { container } = launch
  if (container?.compose === undefined || container.runtime !== 'docker') return undefined
  if (care.restart.policy !== 'always' || care.schedule !== undefined) return undefined
  const hasKeyCheck = care.lastVote !== undefined || mayVote(home, set.id) || isStoppedForKey(home, name)
  if ((hasKeyCheck && !holdsNoKey(home, set.id, wanted)) || pauseOf(home, name) !== undefined) return undefined
  // The container itself holds its ports.
  const withoutPorts = { ...wanted, launch: { ...launch, ports: {} } }
  const obstacle =
    (await endPredecessors(home, set.id, wanted)) ?? (await findStartObstacle(home, withoutPorts, running))
  if (obstacle !== undefined) return undefined
  const start = { home, launch, container, inherited: set.inherited }
  if ((await unchangedContainer(start, container.compose)) !== id) return undefined
  const startedAt = await askRuntimeLater('docker', ['inspect', '--format={{.State.StartedAt}}', id])
  return startedAt ? { id, wanted, set, startedAtMs: Date.parse(startedAt) } : undefined
}

/** Follows the output and the exit of a container. Unlike `start --attach`, `attach` cannot undo a stop that came in between. */
export async function adoptContainer(
  { home, addresses }: RunnerContext,
  { id, wanted, set }: Adoptable,
  options: { readonly lastRun: number; readonly onStarted: (handle: ProcessHandle, run: number) => void },
): Promise<void> {
  const { name, launch } = wanted
  const run = beginRun(home, name, options.lastRun)
  const onStarted = (handle: ProcessHandle) => {
    options.onStarted(handle, run)
    let isRunning = true
    void handle.ended.then(() => {
      isRunning = false
    })
    // As under compose, a new address restarts no other service: that restart could overtake a stop.
    addresses.forget(name)
    void addresses.record(wanted, () => isRunning)
  }
  const program = { entry: 'docker', arguments: ['attach', '--no-stdin', id] }
  await startProcess({ launch, program, inherited: set.inherited, logPath: logPathOf(home, name), onStarted })
}
