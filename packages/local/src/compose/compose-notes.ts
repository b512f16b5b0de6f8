import { basename, dirname, relative } from 'node:path'
import { entriesOf, ifReadable } from '../files/file-facts.ts'
import type { Home } from '../files/home.ts'
import { findContainerRuntime } from '../processes/container-runtime.ts'
import { excludesLabel, homeLabel } from '../processes/containers.ts'
import { containerDirectories, originalHomeOf } from '../state/container-records.ts'
import { readDesiredSets } from '../state/desired-set.ts'
import { isStopped } from '../state/stops.ts'
import { isStartBlocked } from './blocked-start.ts'
import { readVolumeRecord } from './compose-volumes.ts'
import { composeLabels, hasEnded, labelOf } from './engine-containers.ts'
import { overlaysOf } from './mounted-files.ts'
import { foreignContainers, isCopyOf, isRetired, recordedPredecessors, runningOneOffs } from './predecessors.ts'

/** Reports what a user would not expect about the containers of compose projects. Paths are relative to `directory`. */
export function composeNotes(home: Home, directory: string): readonly string[] {
  const replicas = readDesiredSets(home).flatMap((set) =>
    set.replicas.flatMap(({ name, launch: { container, dataDirectory } }) =>
      container?.compose ? [{ name, dataDirectory, runtime: container.runtime, compose: container.compose }] : [],
    ),
  )
  const [first] = replicas
  if (first === undefined) return ifReadable(() => [...forgottenNotes(home), ...missedVolumeNotes(home)]) ?? []
  const foreign = ifReadable(() => foreignContainers(home, first.runtime)) ?? []
  const unblocked: string[] = []
  const notes = replicas.flatMap(({ name, dataDirectory, runtime, compose }) => {
    const original = originalHomeOf(dataDirectory)
    if (original !== undefined) return [`${name} belongs to ${original}, of which this state directory is a copy.`]
    const copies = foreign.filter((found) => isCopyOf(found, compose, Number.POSITIVE_INFINITY))
    // A container that has replaced the replica is the only instance, and has a finding.
    const running = copies.filter(
      (found) => !hasEnded(found) && !(found.Name === compose.name && isStopped(home, name)),
    )
    if (compose.kind !== 'job' && copies.some((found) => isRetired(found) && !isStartBlocked(runtime, found)))
      unblocked.push(name)
    const files = overlaysOf(dataDirectory, compose.content).map(({ original }) => relative(directory, original))
    return [
      ...running.map(({ Name }) => `Compose runs a second instance of ${name}, the container ${Name}: stop it.`),
      ...(files.length > 0
        ? [`${name} uses its release's stored copy of ${files.join(', ')}; your files are unchanged.`]
        : []),
    ]
  })
  if (unblocked.length === 0) return notes
  return [
    ...notes,
    `\`compose start\` would run a second instance of ${unblocked.join(', ')}, because nothing blocks the kept containers. Use \`windlass start\`.`,
  ]
}

/** The containers that compose runs for the services of a release, also those of `compose run`. */
export function secondInstances(home: Home): readonly { readonly service: string; readonly container: string }[] {
  const containers = readDesiredSets(home).flatMap((set) =>
    set.replicas.flatMap(({ launch }) => launch.container ?? []),
  )
  const projects = new Map(containers.flatMap(({ runtime, compose }) => (compose ? [[compose.project, runtime]] : [])))
  return [...projects].flatMap(([project, runtime]) =>
    [...foreignContainers(home, runtime), ...runningOneOffs(runtime, project)]
      .filter((found) => !hasEnded(found) && labelOf(found, composeLabels.project) === project)
      .filter((found) => labelOf(found, excludesLabel) === undefined)
      .map((found) => ({ service: labelOf(found, composeLabels.service) ?? '', container: found.Name })),
  )
}

/** Containers keep running when their state directory is deleted, as by `git clean`. */
function forgottenNotes(home: Home): readonly string[] {
  if (!entriesOf(dirname(home.root)).some(({ name }) => /compose.*\.ya?ml$/.test(name))) return []
  const names = foreignContainers(home, findContainerRuntime('This is a compose project'))
    .filter((found) => !hasEnded(found) && labelOf(found, homeLabel) === home.root)
    .map(({ Name }) => Name)
  if (names.length === 0) return []
  return [
    `These containers still run, but their records were deleted: ${names.join(', ')}. \`windlass up\` takes them over.`,
  ]
}

/** Compose finds anonymous volumes through its kept container, which lacks those that a service got after the takeover. */
export function missedVolumeNotes(home: Home): readonly string[] {
  return containerDirectories(home).flatMap((directory) => {
    const kept = recordedPredecessors(directory).at(-1)
    return Object.entries(readVolumeRecord(directory).anonymous)
      .filter(([path, name]) => kept !== undefined && kept.volumes[path] !== name)
      .map(
        ([path, name]) =>
          `Compose would start ${basename(directory)} with an empty ${path}. Before you return to compose, mount ${name} there as an external volume.`,
      )
  })
}
