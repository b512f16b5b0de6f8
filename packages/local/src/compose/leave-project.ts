import { CodedError } from '@windlass/errors/coded-error'
import type { ComposeContainer } from '@windlass/interfaces/container-settings'
import type { Home } from '../files/home.ts'
import { askRuntime, type ContainerRuntime } from '../processes/container-runtime.ts'
import { ownContainers } from '../processes/containers.ts'
import { containerDirectories, containerOf, originalHomeOf } from '../state/container-records.ts'
import type { DesiredSet } from '../state/desired-set.ts'
import { allowStart } from './blocked-start.ts'
import { readVolumeRecord } from './compose-volumes.ts'
import { composeLabels, type EngineContainer, hasEnded, labelOf, listContainers } from './engine-containers.ts'
import {
  foreignContainers,
  isCopyOf,
  keptSuffix,
  predecessorOf,
  recordedPredecessors,
  recordPredecessors,
  runningOneOffs,
} from './predecessors.ts'

/**
 * Removes what the engine keeps for a set that has ended: its containers of compose, and their networks if no container is left
 * in them. A container that runs belongs to another set now.
 */
export function removeEnded({ applied }: DesiredSet): void {
  for (const { container, dataDirectory } of applied.map(({ launch }) => launch)) {
    if (container?.compose === undefined) continue
    const { runtime, compose } = container
    for (const id of ownContainers(container)) askRuntime(runtime, ['rm', id])
    const kept = ownContainers(container).length === 0 ? recordedPredecessors(dataDirectory) : []
    for (const { id } of kept) allowStart(runtime, id)
    for (const { name } of compose.networks.filter(({ creation }) => creation !== undefined))
      if (askRuntime(runtime, ['ps', '--all', '--quiet', '--filter', `network=${name}`]) === '')
        askRuntime(runtime, ['network', 'rm', name])
  }
}

/**
 * A placeholder container has this value as its configuration hash. It never matches, so compose always recreates the
 * container.
 */
const placeholderHash = 'windlass-placeholder'

export const isPlaceholder = (found: EngineContainer) => labelOf(found, composeLabels.hash) === placeholderHash

/**
 * Compose finds an anonymous volume only through an earlier container of its service. For each replica of an ended set that has
 * such volumes and no container of compose, this creates one that cannot start.
 */
export function leavePlaceholders(home: Home, { applied }: DesiredSet): void {
  for (const { container, dataDirectory } of applied.map(({ launch }) => launch)) {
    if (container?.compose === undefined) continue
    const { runtime, compose } = container
    const { anonymous } = readVolumeRecord(dataDirectory)
    if (Object.keys(anonymous).length === 0) continue
    const copies = foreignContainers(home, runtime, compose.project).filter((found) =>
      isCopyOf(found, compose, Number.POSITIVE_INFINITY),
    )
    if (!copies.every(isPlaceholder)) continue
    for (const { Id } of copies) askRuntime(runtime, ['rm', Id])
    const id = askRuntime(runtime, ['create', ...placeholderWords(compose, anonymous)])
    const made = id ? listContainers(runtime, [`id=${id}`]) : []
    recordPredecessors(
      dataDirectory,
      made.map((found) => predecessorOf(found, compose)),
    )
  }
}

function placeholderWords(compose: ComposeContainer, anonymous: Readonly<Record<string, string>>): string[] {
  const labels = {
    [composeLabels.project]: compose.project,
    [composeLabels.service]: compose.service,
    [composeLabels.number]: compose.number,
    [composeLabels.isOneOff]: 'False',
    [composeLabels.hash]: placeholderHash,
  }
  return [
    ...['--name', `${compose.name}${keptSuffix}`, '--network=none', '--entrypoint=/only-holds-volumes'],
    ...Object.entries(labels).map(([key, value]) => `--label=${key}=${value}`),
    ...Object.entries(anonymous).map(([path, name]) => `--volume=${name}:${path}`),
    // The engine would create a volume for each other path that the image declares.
    ...compose.mounts.flatMap(({ target }) => (target in anonymous ? [] : `--tmpfs=${target}`)),
    compose.imageId ?? compose.image,
  ]
}

/**
 * Call it before a removal, which may forget the projects. Returns a function that names what they have outside the release, such
 * as the services of other profiles: running containers, and with `delete` also stopped ones and volumes. Throws
 * `LOCAL_TAKEOVER_REFUSED` in a copy of a home, where a removal would stop and delete nothing.
 */
export function remainsOfProjects(home: Home): (volumes: 'keep' | 'delete') => readonly string[] {
  const projects = new Map<string, { readonly runtime: ContainerRuntime; readonly unnamed: readonly string[] }>()
  const directories = containerDirectories(home)
  for (const directory of directories) {
    const runtime = containerOf(directory)?.runtime
    if (runtime === undefined) continue
    const { project, anonymous, replaced } = readVolumeRecord(directory)
    const unnamed = [...(projects.get(project)?.unnamed ?? []), ...Object.values(anonymous), ...replaced]
    if (project) projects.set(project, { runtime, unnamed })
  }
  if (projects.size === 0) refuseCopiedHome(home, directories)
  return (volumes) =>
    [...projects].flatMap(([project, { runtime, unnamed }]) => {
      const containers = [...foreignContainers(home, runtime, project), ...runningOneOffs(runtime, project)].filter(
        (found) => volumes === 'delete' || !hasEnded(found),
      )
      const listed = (...words: readonly string[]) => {
        const names = volumes === 'delete' ? askRuntime(runtime, ['volume', 'ls', '--quiet', ...words]) : ''
        return names ? names.split('\n') : []
      }
      const named = listed('--filter', `label=${composeLabels.project}=${project}`)
      const held = listed().filter((name) => unnamed.includes(name) && !named.includes(name))
      return [
        ...containers.map((found) => `the ${hasEnded(found) ? 'stopped' : 'running'} container ${found.Name}`),
        ...named.map((name) => `the volume ${name}`),
        ...held.map((name) => `the volume ${name} (another container uses it)`),
      ]
    })
}

function refuseCopiedHome(home: Home, directories: readonly string[]): void {
  const [original] = directories.flatMap((directory) => originalHomeOf(directory) ?? [])
  if (original === undefined) return
  throw new CodedError(
    'LOCAL_TAKEOVER_REFUSED',
    `${home.root} is a copy of ${original}, to which the containers and volumes still belong.`,
    {
      hint: 'Nothing was changed. Use the original with --home. For a second project, delete the copy and set COMPOSE_PROJECT_NAME.',
    },
  )
}
