import { existsSync } from 'node:fs'
import { join, posix } from 'node:path'
import { CodedError } from '@windlass/errors/coded-error'
import type { ComposeContainer, Mount } from '@windlass/interfaces/container-settings'
import { jsonIn } from '@windlass/interfaces/json-text'
import { z } from 'zod'
import { findKeys } from '../code/find-keys.ts'
import { fileAt, realDirectory } from '../files/file-facts.ts'
import { type Home, homeAt } from '../files/home.ts'
import { askRuntime, type ContainerRuntime } from '../processes/container-runtime.ts'
import { homeLabel } from '../processes/containers.ts'
import { readDesiredSets } from '../state/desired-set.ts'
import type { HiddenValues } from '../state/hidden-values.ts'
import { anonymousName } from './compose-volumes.ts'
import { composeLabels, type EngineContainer, hasEnded, labelOf } from './engine-containers.ts'
import {
  foreignContainers,
  isCopyOf,
  isRetired,
  type Predecessor,
  predecessorOf,
  restartOf,
  runningOneOffs,
} from './predecessors.ts'
import { wasSaved } from './save-container.ts'

/** Describes the containers that compose has started for the services of a release. */
export interface Takeover {
  readonly runtime: ContainerRuntime
  /** The containers that compose has started, by the name of the replica that replaces them. */
  readonly predecessors: ReadonlyMap<string, readonly Predecessor[]>
  /** The names of running containers of these projects whose services the release does not have. */
  readonly others: readonly string[]
  /** The names of running containers beyond the number that the files give their service. */
  readonly surplus: readonly string[]
  /** The containers of the predecessors. */
  readonly replaced: readonly EngineContainer[]
  /** Returns a sentence for each running container whose successor gets other settings, and names them. */
  changes(): readonly string[]
  /** Whether Windlass already runs all of these services, and taking them back loses nothing and runs no job. */
  isHarmless(): boolean
}

/**
 * Finds the containers that a release replaces. Throws `LOCAL_TAKEOVER_REFUSED` if its services already run under another name
 * or for another state directory: it would start second copies. The same holds if they would lose their data. Changes nothing.
 */
export function findTakeover(options: {
  readonly home: Home
  readonly runtime: ContainerRuntime
  /** The wanted containers, by replica name. */
  readonly containers: ReadonlyMap<string, ComposeContainer>
  readonly values: HiddenValues
  /** The replicas that may return to the data of their release, and leave that of compose behind. */
  readonly returning: readonly string[]
}): Takeover {
  const { home, runtime, containers, values, returning } = options
  const wanted = [...containers.values()]
  const foreign = foreignContainers(home, runtime)
  const running = foreign.filter((found) => !hasEnded(found))
  for (const found of running) refuseCopy(found, wanted, home)
  const copiesOf = (container: ComposeContainer) => {
    const count = wanted.filter(
      ({ project, service }) => project === container.project && service === container.service,
    ).length
    return foreign.filter((found) => isCopyOf(found, container, count))
  }
  const predecessors = [...containers].flatMap(([replica, container]) => {
    const successor = { ...container, command: container.command.map((word) => values.reveal(word)) }
    const found = copiesOf(container).filter((one) => !isRetired(one))
    if (!returning.includes(replica)) for (const one of found) refuseOtherData(one, container)
    refuseFixedPolicy(runtime, found)
    return found.length === 0 ? [] : [[replica, found.map((one) => predecessorOf(one, successor))] as const]
  })
  const taken = new Set(wanted.flatMap(copiesOf))
  const isOfProject = (found: EngineContainer) =>
    wanted.some(({ project }) => project === labelOf(found, composeLabels.project))
  const oneOffs = [...new Set(wanted.map(({ project }) => project))].flatMap((project) =>
    runningOneOffs(runtime, project),
  )
  const others = [...running.filter((found) => isOfProject(found) && !taken.has(found)), ...oneOffs]
  for (const [replica, container] of containers) {
    const isNew = copiesOf(container).length === 0 && !existsSync(join(home.data, replica))
    if (isNew) for (const other of others) refuseFormerName(other, container)
  }
  const surplus = wanted.flatMap((container) =>
    copiesOf(container).filter((found) => !hasEnded(found) && !isCopyOf(found, container, Number.POSITIVE_INFINITY)),
  )
  const changesOf = (successor: ComposeContainer) =>
    copiesOf(successor).flatMap((found) => {
      const changed = hasEnded(found) ? [] : changedSettings({ runtime, found, successor, values })
      return changed.length > 0
        ? `${found.Name} differs from the files and this shell, so these change: ${changed.join(', ')}.`
        : []
    })
  const isHarmless = () => {
    const applied = readDesiredSets(home).flatMap(({ applied }) => applied.map(({ name }) => name))
    const returnsWhole = ([replica, found]: (typeof predecessors)[number]) =>
      found.every(({ id, isDone }) => {
        if (containers.get(replica)?.kind === 'job') return isDone
        // An earlier takeover has asked about the files that it has saved.
        const written = foreign.filter(({ Id }) => Id === id).flatMap((one) => filesOutsideVolumes(runtime, one))
        return written.every((path) => wasSaved(join(home.data, replica), path))
      })
    return (
      predecessors.every(([replica]) => applied.includes(replica)) &&
      surplus.length === 0 &&
      predecessors.every(returnsWhole) &&
      wanted.flatMap(changesOf).length === 0
    )
  }
  const namesOf = (found: readonly EngineContainer[]) => found.map(({ Name }) => Name)
  return {
    runtime,
    predecessors: new Map(predecessors),
    others: namesOf(others),
    surplus: namesOf(surplus),
    replaced: [...taken].filter((found) => !isRetired(found)),
    changes: () => wanted.flatMap(changesOf),
    isHarmless,
  }
}

/**
 * Throws `LOCAL_TAKEOVER_REFUSED` if compose has made a container from a file that is not among the `read` ones, or from the same
 * files in another order: its successor would lose settings. A file that no longer exists does not count.
 */
export function refuseOtherFiles(replaced: readonly EngineContainer[], read: readonly string[]): void {
  const known = read.map(realDirectory)
  for (const found of replaced) {
    const pathsOf = (label: string) => labelOf(found, label)?.split(',').filter(fileAt) ?? []
    const [files, variables] = [pathsOf(composeLabels.files), pathsOf(composeLabels.variableFiles)]
    const missing = [...files, ...variables].filter((path) => !known.includes(realDirectory(path)))
    const places = [...new Set(files.map((path) => known.indexOf(realDirectory(path))))]
    if (missing.length === 0 && places.every((place, index) => place > (places[index - 1] ?? -1))) continue
    const flags = [...files.map((path) => `-f ${path}`), ...variables.map((path) => `--env-file ${path}`)]
    const fault =
      missing.length > 0 ? `${missing.join(', ')}, which this command does not read` : 'the same files in another order'
    throw refusal(
      `Compose made ${found.Name} with ${fault}: its successor would lose settings.`,
      `Pass \`${flags.join(' ')}\`, or list them under \`files\` and \`envFiles\` in the stack file. To drop a file, take the project over with it first.`,
    )
  }
}

/** A container that kept its restart policy would return beside its successor. */
function refuseFixedPolicy(runtime: ContainerRuntime, containers: readonly EngineContainer[]): void {
  const found = containers.find((container) => restartOf(container) !== 'no')
  if (found === undefined || runtime !== 'podman' || askRuntime(runtime, ['update', '--help'])?.includes('--restart'))
    return
  throw refusal(
    `${found.Name} has a restart policy, which ${askRuntime(runtime, ['--version'])} cannot remove.`,
    'Use Podman 5.1 or newer, or let compose recreate the container without `restart` first.',
  )
}

function refuseOtherData(found: EngineContainer, successor: ComposeContainer): void {
  const data = abandonedData(found, successor)
  if (data === undefined) return
  throw refusal(
    `${found.Name} has ${data}, but the files mount something else there: ${successor.service} would start without that data.`,
    'Make the files describe what runs. To leave the data behind, apply the files with `docker compose up --detach` first.',
  )
}

function refuseFormerName(found: EngineContainer, added: ComposeContainer): void {
  const data = sharedData(found, added)
  const keys = sharedKeyMount(found, added)
  if (data === undefined && keys === undefined) return
  const use = data === undefined ? `reads keys in ${keys}` : `writes to ${data}`
  throw refusal(
    `${found.Name} stays with compose and ${use}, as the new service ${added.service} would: it may be a second instance.`,
    `If the service was renamed, take it over under its old name first. Otherwise stop ${found.Name} until ${added.service} runs.`,
  )
}

function refuseCopy(found: EngineContainer, wanted: readonly ComposeContainer[], home: Home): void {
  const [project, service, directory] = (['project', 'service', 'directory'] as const).map((key) =>
    labelOf(found, composeLabels[key]),
  )
  const ofService = wanted.filter((container) => container.service === service)
  const other = labelOf(found, homeLabel)
  if (ofService.some((container) => container.project === project)) {
    const isElsewhere =
      directory !== undefined && existsSync(directory) && !ofService.some((one) => isAt(one, directory))
    if (other !== undefined && other !== home.root && existsSync(homeAt(other).desired))
      throw refusal(
        `${found.Name} already runs for the state directory ${other}.`,
        `Use that with --home, or stop it there.`,
      )
    if (other === undefined && isElsewhere)
      throw refusal(
        `${found.Name} belongs to a project of the same name in ${directory}, whose volumes this one would use.`,
        'Set COMPOSE_PROJECT_NAME to another name. If it is the same project, stop it there with `docker compose stop`.',
      )
  } else if (directory !== undefined && ofService.some((container) => isAt(container, directory)))
    throw refusal(
      `${found.Name} runs from this directory as the project ${project}, but the files name it ${ofService[0]?.project}.`,
      `To take it over, set COMPOSE_PROJECT_NAME=${project} in .env, or \`project\` in the stack file.`,
    )
}

function isAt(container: ComposeContainer, directory: string): boolean {
  return realDirectory(container.directory) === realDirectory(directory)
}

function refusal(message: string, hint: string): CodedError {
  return new CodedError('LOCAL_TAKEOVER_REFUSED', message, { hint: `Nothing was changed. ${hint}` })
}

/** Describes a takeover for the user, and says whether to ask. Returns `undefined` if no container of compose runs. */
export function describeTakeover(
  takeover: Takeover,
): { readonly lines: readonly string[]; readonly needsConsent: boolean } | undefined {
  const { runtime, replaced, predecessors, others, surplus, changes } = takeover
  const all = [...predecessors.values()].flat()
  const running = all.filter(({ isRunning, name }) => isRunning && !surplus.includes(name)).map(({ name }) => name)
  const stopped = all.filter(({ isRunning, isDone }) => !isRunning && !isDone).map(({ name }) => name)
  const completed = all.filter(({ isDone }) => isDone).map(({ name }) => name)
  if (running.length === 0 && surplus.length === 0) return undefined
  if (takeover.isHarmless()) {
    const line = `Windlass takes these containers back from compose, with one restart each: ${running.join(', ')}.`
    return { lines: [line], needsConsent: false }
  }
  const lines = [
    ...(running.length > 0
      ? [`Windlass takes these containers over from compose, with one restart each: ${running.join(', ')}.`]
      : []),
    ...(surplus.length > 0
      ? [`These stop and get no successor, unless you set \`scale\` in the files: ${surplus.join(', ')}.`]
      : []),
    ...(stopped.length > 0
      ? [
          `These are stopped now, and will run too: ${stopped.join(', ')}. A completed job runs again, without a backup, if its command or image differs, as after a \`build\`.`,
        ]
      : []),
    ...(completed.length > 0
      ? [
          `These jobs have completed, and do not run now: ${completed.join(', ')}. If you changed one since, run \`windlass restart SERVICE\` afterwards.`,
        ]
      : []),
    ...(others.length > 0 ? [`These stay with compose: ${others.join(', ')}.`] : []),
    ...changes(),
    'Their volumes and mounted directories are reused. Files written outside these, and the old logs, are kept but not passed on.',
    ...replaced.flatMap((found) => leftFilesLines(found.Name, filesOutsideVolumes(runtime, found))),
    'From now on, use `windlass stop`, `start`, `deploy` and `exec --new` instead of the commands of compose.',
    ...(runtime === 'podman' ? ['With Podman, `compose stop` and `down` stop nothing, and `compose up` fails.'] : []),
  ]
  return { lines, needsConsent: true }
}

const namedFiles = 5

/** Lists the files that a container has written outside its volumes, which its successor does not get. */
function filesOutsideVolumes(runtime: ContainerRuntime, { Id, Mounts }: EngineContainer): readonly string[] {
  const lines = askRuntime(runtime, ['diff', Id])?.split('\n') ?? []
  const parents = new Set(lines.map((line) => posix.dirname(line.slice(2))))
  return lines
    .flatMap((line) => /^[AC] (.+)/.exec(line)?.[1] ?? [])
    .filter((path) => !parents.has(path) && !Mounts?.some(({ Destination }) => Destination === path))
    .filter((path) => !/^\/(tmp|run|dev|var\/(run|log|cache|tmp))(\/|$)|\/docker-init$|\.pyc$/.test(path))
}

function leftFilesLines(name: string, files: readonly string[]): readonly string[] {
  const more = files.length > namedFiles ? ` and ${files.length - namedFiles} more` : ''
  return files.length === 0
    ? []
    : [
        `${name} has written ${files.slice(0, namedFiles).join(', ')}${more} outside its volumes; its successor starts without that.`,
      ]
}

/** Engines give these to every container. */
const engineVariable = /^(PATH|HOME|HOSTNAME|TERM|container|\w+_proxy|\w+_PROXY)$/

/**
 * In which settings a successor differs from the container of compose, in words and without values. Compose does not record
 * the variables of the shell that started it, so even the same files can give another container.
 */
function changedSettings(options: {
  readonly runtime: ContainerRuntime
  readonly found: EngineContainer
  readonly successor: ComposeContainer
  readonly values: HiddenValues
}): readonly string[] {
  const { runtime, found, successor, values } = options
  const { Cmd, Env } = found.Config
  const answer = askRuntime(runtime, ['image', 'inspect', '--format', '{{json .Config.Env}}', found.Image])
  const ofImage = z.array(z.string()).safeParse(jsonIn(answer ?? '')).data ?? []
  const changed = Object.entries(successor.variables).flatMap(([name, value]) =>
    Env?.includes(`${name}=${values.reveal(value)}`) ? [] : name,
  )
  const lost = (Env ?? [])
    .filter((entry) => entry.includes('=') && !ofImage.includes(entry))
    .map((entry) => entry.slice(0, entry.indexOf('=')))
    .filter((name) => !Object.hasOwn(successor.variables, name) && !engineVariable.test(name))
  const command = successor.command.map((word) => values.reveal(word))
  // The labels of compose give a built image another ID.
  const hasImage = successor.build !== undefined || found.Image.endsWith(successor.imageId ?? '')
  // With `network_mode`, the files list none.
  const joined = successor.networks.length > 0 ? Object.keys(found.NetworkSettings?.Networks ?? {}) : []
  const left = joined.filter((name) => !successor.networks.some((network) => network.name === name))
  return [
    ...(hasImage ? [] : ['its image']),
    ...(command.length === 0 || JSON.stringify(Cmd) === JSON.stringify(command) ? [] : ['its command']),
    ...changed,
    ...lost,
    ...left.map((name) => `it leaves the network ${name}`),
  ]
}

type EngineMount = NonNullable<EngineContainer['Mounts']>[number]

function writtenMounts({ Mounts }: EngineContainer): readonly EngineMount[] {
  return (Mounts ?? []).filter(({ Type, RW }) => RW !== false && (Type === 'volume' || Type === 'bind'))
}

/** The volumes and paths that a container writes to, each with what `wanted` mounts at the same place. */
function writtenPlaces(found: EngineContainer, wanted: ComposeContainer): (readonly [EngineMount, Mount])[] {
  return writtenMounts(found).flatMap((has) => {
    const gets = wanted.mounts.find(({ target }) => posix.resolve('/', target) === has.Destination)
    return gets ? [[has, gets] as const] : []
  })
}

function isSame({ Type, Name, Source = '' }: EngineMount, mount: Mount): boolean {
  if (mount.kind === 'volume') return Type === 'volume' && Name === mount.name
  // An engine in a virtual machine puts a directory of its own before the paths of this one.
  return mount.kind === 'path' && realDirectory(Source).endsWith(realDirectory(mount.source))
}

function nameOf({ Type, Name, Source }: EngineMount): string {
  return Type === 'volume' ? `the volume ${Name}` : `${Source}`
}

/** Data of a container that its successor would not find, since it mounts something else in its place; in words. */
function abandonedData(found: EngineContainer, successor: ComposeContainer): string | undefined {
  const isInherited = (has: EngineMount, gets: Mount) =>
    gets.kind === 'volume' && gets.name === undefined && anonymousName.test(has.Name ?? '')
  const [has] =
    writtenPlaces(found, successor).find(
      ([has, gets]) =>
        gets.kind !== 'text' && !isInherited(has, gets) && !successor.mounts.some((one) => isSame(has, one)),
    ) ?? []
  return has && `${nameOf(has)} at ${has.Destination}`
}

/** Data that a container may write to, and that `wanted` does not mount; in words. Anonymous volumes do not count. */
export function dataBeyond(found: EngineContainer, wanted: ComposeContainer): string | undefined {
  const has = writtenMounts(found).find(
    (one) => !anonymousName.test(one.Name ?? '') && !wanted.mounts.some((gets) => isSame(one, gets)),
  )
  return has && `${nameOf(has)} at ${has.Destination}`
}

/** Data that both containers would write to at the same path, as a service does under its old and its new name; in words. */
function sharedData(found: EngineContainer, wanted: ComposeContainer): string | undefined {
  const [has] =
    writtenPlaces(found, wanted).find(
      ([has, gets]) => gets.kind !== 'text' && !gets.options.includes('ro') && isSame(has, gets),
    ) ?? []
  return has && nameOf(has)
}

/** A mount that both containers get, read-only or not, and that holds keys by its name or its content; in words. */
function sharedKeyMount(found: EngineContainer, wanted: ComposeContainer): string | undefined {
  const shared = (found.Mounts ?? []).filter((has) => wanted.mounts.some((gets) => isSame(has, gets)))
  const holdsKeys = ({ Name, Source = '' }: EngineMount) =>
    /key/i.test(Name ?? posix.basename(Source)) ||
    findKeys(Source).some(({ kind, name }) => kind === 'key-file' && !/jwt/i.test(posix.basename(name)))
  const has = shared.find(holdsKeys)
  return has && nameOf(has)
}
