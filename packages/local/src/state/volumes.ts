import { existsSync, mkdirSync } from 'node:fs'
import { basename, join } from 'node:path'
import { deleteOwn } from '@windlass/contract/own-files'
import { z } from 'zod'
import { writeFileAtomic } from '../files/atomic-file.ts'
import { fileOfName, type Home } from '../files/home.ts'
import { readDocument } from '../files/json-document.ts'
import { askRuntime } from '../processes/container-runtime.ts'
import { containerSchema, removeContainer } from '../processes/containers.ts'
import { forgetFinished } from './finished-jobs.ts'

const containerRecordSchema = containerSchema.extend({ directory: z.string() })
const containerRecord = 'container.json'

/** The container of a replica, by its data directory. That of a copied home still belongs to the original. */
export function containerOf(directory: string): z.infer<typeof containerSchema> | undefined {
  const found = readDocument(join(directory, containerRecord), containerRecordSchema)
  const isOurs = found?.directory === directory || !existsSync(join(found?.directory ?? '', containerRecord))
  return found && isOurs ? { runtime: found.runtime, name: found.name } : undefined
}

/** Removes the container of a replica, if it has one: it outlives a client that was killed. */
export function stopContainer(home: Home, replica: string): void {
  const container = containerOf(join(home.data, replica))
  if (container) removeContainer(container)
}

export function recordContainer(directory: string, { runtime, name }: z.infer<typeof containerSchema>): void {
  mkdirSync(directory, { recursive: true, mode: 0o700 })
  writeFileAtomic(join(directory, containerRecord), JSON.stringify({ runtime, name, directory }), { durable: true })
}

const volumesSchema = z.array(z.string())

/** Records the data directories of a resource, including those of replicas that were removed by scaling down. */
export function claimVolumes(home: Home, id: string, directories: readonly string[]): void {
  const claimed = claimedVolumes(home, id)
  const all = [...new Set([...claimed, ...directories])]
  if (all.length > claimed.length) writeFileAtomic(volumesPath(home, id), JSON.stringify(all), { durable: true })
}

/** The recorded directories, always inside this home, which may have been copied or moved since they were written. */
function claimedVolumes(home: Home, id: string): string[] {
  const written = readDocument(volumesPath(home, id), volumesSchema) ?? []
  return written.map((path) => join(home.data, basename(path)))
}

/** Deletes the data and the logs of a resource. After an interruption the next call deletes the rest. */
export function deleteVolumes(home: Home, id: string): void {
  const directories = claimedVolumes(home, id)
  for (const directory of directories) {
    const container = containerOf(directory)
    if (container) askRuntime(container.runtime, ['volume', 'rm', '--force', container.name])
    forgetFinished(home, basename(directory))
    deleteOwn(directory)
  }
  const replicas = new Set(directories.map((directory) => basename(directory)))
  deleteOwn(home.logs, (path) => replicas.has(/^(.+)\.log(\.\d+)*(\.copy)?$/.exec(basename(path))?.[1] ?? ''))
  deleteOwn(volumesPath(home, id))
}

const volumesPath = (home: Home, id: string) => join(home.volumes, fileOfName(id))
