import { basename, dirname, join } from 'node:path'
import { z } from 'zod'
import { listDocuments } from '../files/atomic-file.ts'
import { fileOfName, type Home, setPrefix } from '../files/home.ts'
import { defineFile } from '../files/record-file.ts'

const volumesSchema = z.array(z.string())

const volumesFile = defineFile({
  name: 'volumes/processes%2F*.json',
  schema: volumesSchema,
  onDamage: 'ignore',
  spare: 'if-damaged-or-missing',
  loss: '`down --volumes` may leave the data of that component behind.',
})

/** Records the data directories of a resource, including those of replicas that were removed by scaling down. */
export function claimVolumes(home: Home, id: string, directories: readonly string[]): void {
  const claimed = claimedVolumes(home, id)
  const all = [...new Set([...claimed, ...directories])]
  if (all.length > claimed.length) volumesFile.write(volumesPath(home, id), all)
}

/** The recorded directories, always inside this home, which may have been copied or moved since they were written. */
export function claimedVolumes(home: Home, id: string): string[] {
  const written = volumesFile.read(volumesPath(home, id)) ?? []
  return written.map((path) => join(home.data, basename(path)))
}

/** The paths that the home had when its data directories were recorded. These records outlast `down`. */
export function recordedRoots(home: Home): readonly string[] {
  return listDocuments(home.volumes, setPrefix)
    .flatMap((id) => volumesFile.read(volumesPath(home, id)) ?? [])
    .map((path) => dirname(dirname(path)))
}

/** Records all data directories under the present path of the home. */
export function reclaimVolumes(home: Home): void {
  for (const id of listDocuments(home.volumes, setPrefix))
    volumesFile.write(volumesPath(home, id), claimedVolumes(home, id))
}

export function forgetVolumes(home: Home, id: string): void {
  volumesFile.remove(volumesPath(home, id))
}

const volumesPath = (home: Home, id: string) => join(home.volumes, fileOfName(id))
