import { join, posix } from 'node:path'
import type { ComposeContainer } from '@windlass/interfaces/container-settings'
import { jsonFieldsIn } from '@windlass/interfaces/json-text'
import { digestOf } from '@windlass/target/canonical-json'
import { z } from 'zod'
import { defineFile } from '../files/record-file.ts'
import { askRuntime, askRuntimeLater, type ContainerRuntime } from '../processes/container-runtime.ts'
import { composeLabels } from './engine-containers.ts'

const recordSchema = z.strictObject({
  project: z.string(),
  /** Volumes without a name in the file, by their paths: each successor gets them. */
  anonymous: z.record(z.string(), z.string()),
  /** The volumes that the file has named and that are not external. */
  named: z.array(z.string()),
  /** Anonymous volumes in whose place a container of compose had another one. */
  replaced: z.array(z.string()).default([]),
})

const volumesFile = defineFile({
  name: 'data/*/volumes.json',
  schema: recordSchema,
  onDamage: 'refuse',
  spare: 'if-damaged',
  loss: 'The anonymous volumes of that service cannot be found.',
  remedy: 'Put it back from a backup of the state directory.',
})

const recordOf = (directory: string) => join(directory, 'volumes.json')

/** The name that a volume without one gets from the engine, or from {@link anonymousVolumes}. */
export const anonymousName = /^([0-9a-f]{64}|.+_.+-\d+-[0-9a-f]{8})$/

export function readVolumeRecord(directory: string): z.infer<typeof recordSchema> {
  return volumesFile.read(recordOf(directory)) ?? { project: '', anonymous: {}, named: [], replaced: [] }
}

/** Records the volumes of a container, and those that it inherits from the container of compose, by their paths. */
export function recordVolumes(
  directory: string,
  container: ComposeContainer,
  inherited: Readonly<Record<string, string>>,
): void {
  const before = readVolumeRecord(directory)
  const volumes = container.mounts.filter((mount) => mount.kind === 'volume')
  const external = volumes.flatMap(({ name, creation }) => (creation ? [] : (name ?? [])))
  const named = [...before.named, ...volumes.flatMap(({ name }) => name ?? [])].filter(
    (name) => !external.includes(name),
  )
  const taken = Object.entries(inherited).filter(([, name]) => anonymousName.test(name) && !external.includes(name))
  const anonymous = { ...before.anonymous, ...Object.fromEntries(taken) }
  const replaced = [...before.replaced, ...Object.values(before.anonymous)].filter(
    (name) => !Object.values(anonymous).includes(name),
  )
  const record = { project: container.project, anonymous, named: [...new Set(named)], replaced }
  volumesFile.write(recordOf(directory), record)
}

const mountedFile = defineFile({
  name: 'data/*/mounted-volumes.json',
  schema: z.array(z.string()),
  onDamage: 'refuse',
  spare: 'if-damaged',
  loss: 'Its backups could miss an anonymous volume.',
  remedy: 'Restart the service, which writes it again.',
})

/** The volumes of a container that have no name in the file, by their paths: those of its image too. */
export async function anonymousVolumes(options: {
  readonly runtime: ContainerRuntime
  readonly directory: string
  readonly container: ComposeContainer
  readonly image: string
}): Promise<Readonly<Record<string, string>>> {
  const { runtime, directory, container, image } = options
  const { project, service, number, mounts } = container
  const answer = await askRuntimeLater(runtime, ['image', 'inspect', '--format', '{{json .Config.Volumes}}', image])
  const inMemory = container.options.flatMap((option) => /^--tmpfs=([^:]+)/.exec(option)?.[1] ?? [])
  const isShared = container.options.some((option) => option.startsWith('--volumes-from='))
  const ofImage = Object.keys(isShared ? {} : jsonFieldsIn(answer ?? '')).map((path) => posix.resolve('/', path))
  const paths = [
    ...mounts.flatMap((mount) => (mount.kind === 'volume' && mount.name === undefined ? mount.target : [])),
    ...ofImage.filter((path) => !inMemory.includes(path) && !mounts.some(({ target }) => target === path)),
  ]
  const record = readVolumeRecord(directory)
  const nameOf = (path: string) =>
    record.anonymous[path] ?? `${project}_${service}-${number}-${digestOf(path).slice(0, 8)}`
  const volumes = Object.fromEntries(paths.map((path) => [path, nameOf(path)]))
  const anonymous = { ...record.anonymous, ...volumes }
  volumesFile.write(recordOf(directory), { ...record, anonymous })
  mountedFile.write(mountedRecordOf(directory), Object.values(volumes))
  return volumes
}

const mountedRecordOf = (directory: string) => join(directory, 'mounted-volumes.json')

/** The anonymous volumes of the container that started last. The record of volumes also has those of earlier ones. */
export function mountedAnonymous(directory: string): readonly string[] {
  return mountedFile.read(mountedRecordOf(directory)) ?? []
}

/** Deletes the volumes of a container that were made for its project. One that another container uses stays. */
export function deleteComposeVolumes(runtime: ContainerRuntime, directory: string): void {
  const { project, anonymous, named, replaced } = readVolumeRecord(directory)
  const template = `{{index .Labels "${composeLabels.project}"}}`
  const own = named.filter((name) => askRuntime(runtime, ['volume', 'inspect', '--format', template, name]) === project)
  for (const name of [...own, ...Object.values(anonymous), ...replaced]) askRuntime(runtime, ['volume', 'rm', name])
}
