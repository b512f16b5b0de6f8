import { join } from 'node:path'
import { CodedError } from '@windlass/errors/coded-error'
import type { ComposeContainer } from '@windlass/interfaces/container-settings'
import { z } from 'zod'
import type { Home } from '../files/home.ts'
import { defineFile } from '../files/record-file.ts'
import { askRuntime, type ContainerRuntime, commandRuntime } from '../processes/container-runtime.ts'
import { excludesLabel, ownerLabel } from '../processes/containers.ts'
import { containerDirectories, containerOf } from '../state/container-records.ts'
import { allowStart, blockStart } from './blocked-start.ts'
import { composeLabels, type EngineContainer, hasEnded, labelOf, listContainers } from './engine-containers.ts'

/*
 * A container that compose started is stopped and renamed, but kept until the release has succeeded: it runs again if that fails,
 * and files outside its volumes exist nowhere else.
 */

const predecessorSchema = z.strictObject({
  id: z.string(),
  name: z.string(),
  /** The restart policy of the container, in the format of `--restart`. */
  restart: z.string(),
  isRunning: z.boolean(),
  startedAt: z.string(),
  /** Maps each path in the container to its volume. */
  volumes: z.record(z.string(), z.string()),
  /** Whether it is a job that has ended with exit code 0, with the image and the command of its successor. */
  isDone: z.boolean(),
})

const predecessorsFile = defineFile({
  name: 'data/*/predecessors.json',
  schema: z.array(predecessorSchema),
  onDamage: 'refuse',
  spare: 'if-damaged',
  loss: 'The containers that this service has taken over from compose are unknown.',
  remedy: 'Make sure that none of them runs, and delete the record.',
})

export type Predecessor = z.infer<typeof predecessorSchema>

const recordOf = (directory: string) => join(directory, 'predecessors.json')
const killRecordOf = (directory: string) => join(directory, 'predecessor-kill.json')
const killSchema = z.object({ atMs: z.number() })
export const keptSuffix = '-before-windlass'

const killFile = defineFile({
  name: 'data/*/predecessor-kill.json',
  schema: killSchema,
  onDamage: 'ignore',
  spare: 'if-damaged',
  loss: 'It is unknown whether the container of compose had to be killed.',
})

export function recordedPredecessors(directory: string): readonly Predecessor[] {
  return predecessorsFile.read(recordOf(directory)) ?? []
}

/** Allows the supervisor to stop these containers. Earlier ones stay on record, so that `down --volumes` finds them. */
export function recordPredecessors(directory: string, found: readonly Predecessor[]): void {
  const earlier = recordedPredecessors(directory).filter(({ id }) => !found.some((one) => one.id === id))
  predecessorsFile.write(recordOf(directory), [...earlier, ...found])
}

export function forgetPredecessor(directory: string, id: string): void {
  predecessorsFile.write(
    recordOf(directory),
    recordedPredecessors(directory).filter((one) => one.id !== id),
  )
}

/** Returns when a takeover last had to kill a container that could write to a volume or a mounted path. */
export function predecessorKilledAtMs(directory: string): number | undefined {
  return killFile.read(killRecordOf(directory))?.atMs
}

/** The containers of compose, and of other state directories, that this one has not started. */
export function foreignContainers(home: Home, runtime: ContainerRuntime, project?: string): readonly EngineContainer[] {
  const owners = new Set(containerDirectories(home).flatMap((directory) => containerOf(directory)?.owner ?? []))
  const filter = `label=${composeLabels.project}${project === undefined ? '' : `=${project}`}`
  return listContainers(runtime, [filter]).filter(
    (one) => labelOf(one, composeLabels.isOneOff) !== 'True' && !owners.has(labelOf(one, ownerLabel) ?? ''),
  )
}

/** The containers of `docker compose run` that have not ended. */
export function runningOneOffs(runtime: ContainerRuntime, project: string): readonly EngineContainer[] {
  const filters = [`label=${composeLabels.project}=${project}`, `label=${composeLabels.isOneOff}=True`]
  return listContainers(runtime, filters).filter((found) => !hasEnded(found))
}

/** Finds the one-off container that has the key of a service, from its creation until the engine has removed it. */
export function exclusiveOneOff(
  runtime: ContainerRuntime,
  { project, service }: ComposeContainer,
): EngineContainer | undefined {
  return listContainers(runtime, [`label=${excludesLabel}=${project}/${service}`])[0]
}

/**
 * Whether `found` is the instance of a compose service that the given container replaces. Instances with a number above
 * `count` are assigned to the first container.
 */
export function isCopyOf(
  found: EngineContainer,
  { project, service, number }: ComposeContainer,
  count: number,
): boolean {
  const written = Number(labelOf(found, composeLabels.number) ?? 1)
  const isOfService =
    labelOf(found, composeLabels.project) === project && labelOf(found, composeLabels.service) === service
  return isOfService && (written <= count ? written : 1) === number
}

/** Whether a container is out of the way for good. */
export function isRetired(found: EngineContainer): boolean {
  return hasEnded(found) && found.Name.includes(keptSuffix) && restartOf(found) === 'no'
}

export function restartOf({ HostConfig }: EngineContainer): string {
  const { Name = '', MaximumRetryCount = 0 } = HostConfig.RestartPolicy ?? {}
  return Name === 'on-failure' && MaximumRetryCount > 0 ? `${Name}:${MaximumRetryCount}` : Name || 'no'
}

export function predecessorOf(found: EngineContainer, successor: ComposeContainer): Predecessor {
  const { Id, Name, Image, State, Config, Mounts } = found
  const volumes = (Mounts ?? []).flatMap(({ Type, Name, Destination }) =>
    Type === 'volume' ? [[Destination, Name]] : [],
  )
  const hasCommand = successor.command.length === 0 || JSON.stringify(Config.Cmd) === JSON.stringify(successor.command)
  const isSame = hasCommand && Image.endsWith(successor.imageId ?? '')
  return {
    id: Id,
    name: Name,
    restart: restartOf(found),
    isRunning: !hasEnded(found),
    startedAt: State.StartedAt,
    volumes: Object.fromEntries(volumes),
    isDone: successor.kind === 'job' && State.Status === 'exited' && State.ExitCode === 0 && isSame,
  }
}

/**
 * Ends a container so that it cannot return, and frees its name. Rejects unless it has ended. A kill that may cost data is
 * recorded in the `directory` of its successor.
 */
export async function retire(
  runtime: ContainerRuntime,
  found: EngineContainer,
  { graceMs, directory }: { readonly graceMs: number; readonly directory: string },
): Promise<void> {
  const { Id, Name } = found
  if (restartOf(found) !== 'no') await commandRuntime(runtime, ['update', '--restart=no', Id])
  if (found.State.Status === 'paused') await commandRuntime(runtime, ['unpause', Id])
  await commandRuntime(runtime, ['stop', '-t', String(Math.ceil(graceMs / 1_000)), Id], { extraMs: graceMs })
  const [stopped] = listContainers(runtime, [`id=${Id}`])
  if (stopped && !hasEnded(stopped))
    throw new CodedError('LOCAL_TAKEOVER_REFUSED', `The container ${Name} of compose has not ended.`, {
      hint: `Stop it with \`${runtime} stop ${Name}\`.`,
    })
  // A container engine reports SIGKILL as the exit code 137.
  const wasKilled = ['running', 'paused'].includes(found.State.Status) && stopped?.State.ExitCode === 137
  if (wasKilled && found.Mounts?.some(({ Type, RW }) => RW && Type !== 'tmpfs'))
    killFile.write(killRecordOf(directory), { atMs: Date.now() })
  await blockStart(runtime, Id)
  if (!Name.includes(keptSuffix))
    await commandRuntime(runtime, ['rename', Id, `${Name}${keptSuffix}-${Id.slice(0, 6)}`])
}

/** Gives containers their names and restart policies back, and starts those that ran. Returns what happened, in words. */
export function reinstate(runtime: ContainerRuntime, predecessors: readonly Predecessor[]): readonly string[] {
  const started: string[] = []
  const failed: string[] = []
  for (const { id, name, restart, isRunning } of predecessors.toSorted((a, b) =>
    a.startedAt < b.startedAt ? -1 : 1,
  )) {
    const [found] = listContainers(runtime, [`id=${id}`])
    if (found === undefined || (found.Name === name && !hasEnded(found) && restartOf(found) === restart)) continue
    allowStart(runtime, id)
    const steps = [
      ...(found.Name === name ? [] : [['rename', id, name]]),
      ...(restart === restartOf(found) ? [] : [['update', `--restart=${restart}`, id]]),
      ...(isRunning ? [['start', id]] : []),
    ]
    if (!steps.every((words) => askRuntime(runtime, words) !== undefined)) failed.push(name)
    else if (isRunning) started.push(name)
  }
  return [
    ...(started.length > 0 ? [`The containers of compose run again: ${started.join(', ')}.`] : []),
    ...(failed.length > 0
      ? [`${failed.join(', ')} could not be given back: run \`docker compose up --detach --force-recreate\`.`]
      : []),
  ]
}
