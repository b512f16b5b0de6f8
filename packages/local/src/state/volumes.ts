import { basename, dirname, join } from 'node:path'
import { z } from 'zod'
import { listDocuments, writeFileAtomic } from '../files/atomic-file.ts'
import { fileOfName, type Home, setPrefix } from '../files/home.ts'
import { readDocument } from '../files/json-document.ts'

const volumesSchema = z.array(z.string())

/** Records the data directories of a resource, including those of replicas that were removed by scaling down. */
export function claimVolumes(home: Home, id: string, directories: readonly string[]): void {
  const claimed = claimedVolumes(home, id)
  const all = [...new Set([...claimed, ...directories])]
  if (all.length > claimed.length) writeFileAtomic(volumesPath(home, id), JSON.stringify(all), { durable: true })
}

/** The recorded directories, always inside this home, which may have been copied or moved since they were written. */
export function claimedVolumes(home: Home, id: string): string[] {
  const written = readDocument(volumesPath(home, id), volumesSchema) ?? []
  return written.map((path) => join(home.data, basename(path)))
}

/** The paths that the home had when its data directories were recorded. These records outlast `down`. */
export function recordedRoots(home: Home): readonly string[] {
  return listDocuments(home.volumes, setPrefix)
    .flatMap((id) => readDocument(volumesPath(home, id), volumesSchema) ?? [])
    .map((path) => dirname(dirname(path)))
}

/** Records all data directories under the present path of the home. */
export function reclaimVolumes(home: Home): void {
  for (const id of listDocuments(home.volumes, setPrefix))
    writeFileAtomic(volumesPath(home, id), JSON.stringify(claimedVolumes(home, id)), { durable: true })
}

export const volumesPath = (home: Home, id: string) => join(home.volumes, fileOfName(id))
