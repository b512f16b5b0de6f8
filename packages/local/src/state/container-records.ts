import { randomUUID } from 'node:crypto'
import { existsSync, mkdirSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { deleteOwn } from '@windlass/data/own-files'
import { jsonIn } from '@windlass/interfaces/json-text'
import { z } from 'zod'
import { listFiles, readFileIfPresent, writeFileAtomic } from '../files/atomic-file.ts'
import type { Home } from '../files/home.ts'
import { defineFile } from '../files/record-file.ts'
import type { ContainerRuntime } from '../processes/container-runtime.ts'
import { containerSchema, removeContainer } from '../processes/containers.ts'

const containerRecordSchema = containerSchema.extend({ directory: z.string() })
const containerRecord = 'container.json'

const containerFile = defineFile({
  name: 'data/*/container.json',
  schema: containerRecordSchema,
  onDamage: 'refuse',
  spare: 'if-damaged',
  loss: 'The container and the volume of that replica cannot be found.',
  remedy: 'Put it back from a backup of the state directory.',
})

/** The data directories that have a container on record. Files of others may lie between them. */
export function containerDirectories(home: Home): readonly string[] {
  return listFiles(home.data)
    .map((name) => join(home.data, name))
    .filter(
      (directory) =>
        existsSync(join(directory, containerRecord)) && containerFile.readIfIntact(join(directory, containerRecord)),
    )
}

/**
 * Returns the container that is recorded in a data directory. In a copied state directory it returns `undefined`,
 * because the container still belongs to the original.
 */
export function containerOf(directory: string): z.infer<typeof containerSchema> | undefined {
  const found = containerFile.read(join(directory, containerRecord))
  const isOurs = found?.directory === directory || !existsSync(join(found?.directory ?? '', containerRecord))
  return found && isOurs ? { runtime: found.runtime, name: found.name, owner: found.owner } : undefined
}

/** The home that still owns the container of compose in a data directory that was copied from there. */
export function originalHomeOf(directory: string): string | undefined {
  const found = containerFile.read(join(directory, containerRecord))
  return found?.owner === undefined || containerOf(directory) ? undefined : dirname(dirname(found.directory))
}

/** Removes the container of a replica, if it has one: it outlives a client that was killed. */
export function stopContainer(home: Home, replica: string): void {
  const container = containerOf(join(home.data, replica))
  if (container) removeContainer(container)
}

export function recordContainer(directory: string, { runtime, name, owner }: z.infer<typeof containerSchema>): void {
  mkdirSync(directory, { recursive: true, mode: 0o700 })
  containerFile.write(join(directory, containerRecord), { runtime, name, owner, directory })
}

export function newContainerName(directory: string): string {
  return `windlass-${basename(directory)}-${randomUUID().slice(0, 8)}`
}

/** Returns the directory that records a shared volume, as the data directory of a replica records its own. */
export function sharedDirectoryOf(home: Home, volume: string): string {
  return join(home.data, `shared.${volume}`)
}

export function recordSharedVolume(directory: string, runtime: ContainerRuntime): void {
  if (containerOf(directory)?.runtime !== runtime)
    recordContainer(directory, { runtime, name: newContainerName(directory) })
}

const volumeRecord = 'volume.json'

const volumeFile = defineFile({
  name: 'data/*/volume.json',
  schema: containerSchema,
  onDamage: 'refuse',
  loss: 'The restored volume of that replica cannot be found.',
  remedy: 'Put it back from a backup of the state directory.',
})

/** The files by which a data directory names its container and its volume. */
export const containerRecordNames = [containerRecord, volumeRecord]

/** The volume with the data of a directory. It has the name of the container, unless a restore has exchanged it. */
export function volumeOf(directory: string): z.infer<typeof containerSchema> | undefined {
  const path = join(directory, volumeRecord)
  if (existsSync(join(directory, containerRecord))) return volumeFile.read(path) ?? containerOf(directory)
  // A program of this machine may have a file of that name among its data.
  const restored = containerSchema.safeParse(jsonIn(readFileIfPresent(path) ?? '')).data
  return restored?.name.startsWith('windlass-') ? restored : undefined
}

/**
 * This file records that the volume of a data directory has been created. A loss would otherwise go unnoticed, because
 * the engine silently recreates a deleted volume as an empty one.
 */
const madeRecord = 'volume-made'

export function recordVolumeMade(directory: string): void {
  const volume = volumeOf(directory)
  if (volume && !madeVolumeOf(directory)) writeFileAtomic(join(directory, madeRecord), volume.name, { durable: true })
}

export function forgetVolumeMade(directory: string): void {
  deleteOwn(join(directory, madeRecord))
}

/** The volume of a directory, if it has ever existed. */
export function madeVolumeOf(directory: string): z.infer<typeof containerSchema> | undefined {
  const volume = volumeOf(directory)
  return readFileIfPresent(join(directory, madeRecord)) === volume?.name ? volume : undefined
}

export function recordVolume(directory: string, { runtime, name }: z.infer<typeof containerSchema>): void {
  volumeFile.write(join(directory, volumeRecord), { runtime, name })
}
