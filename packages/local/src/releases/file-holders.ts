import { dirname, join } from 'node:path'
import { z } from 'zod'
import { lastVersionOf } from '../code/applied-version.ts'
import { isDirectory } from '../files/file-facts.ts'
import type { Home } from '../files/home.ts'
import { defineFile } from '../files/record-file.ts'
import { readDesiredSet } from '../state/desired-set.ts'
import {
  appOf,
  type BuiltRelease,
  externalDirectoryOf,
  listReleasePaths,
  readBuiltRelease,
  releasePath,
} from '../state/release-directories.ts'
import { readSetStatus } from '../state/set-status.ts'

/*
 * A holder is a release directory with the present state of a component's written files. A release becomes one when it starts, and
 * retires once it has ended and another one has its files. What lies in any other release is outdated.
 */

const recordSchema = z.object({
  version: z.literal(1),
  /** A joining release has not received the files yet. A retiring one has passed them on, and must still delete its own. */
  phase: z.enum(['joining', 'holding', 'retiring']),
  /** The replicas whose last start was in this release. */
  replicas: z.array(z.string()),
  /** The written entries after the last exchange. They tell a deleted file from one that has yet to arrive. */
  stamps: z.record(z.string(), z.string()),
  /** Whether the component had written files when one of its processes ended. */
  hasFiles: z.boolean().optional(),
})

const holderFile = defineFile({
  name: 'programs/releases/*/*/holder.json',
  schema: recordSchema,
  onDamage: 'ignore',
  loss: 'A file that was deleted during a deploy may return.',
  remedy: 'Run `windlass deploy`.',
})

export type HolderRecord = Omit<z.infer<typeof recordSchema>, 'version'>

export interface Holder extends HolderRecord {
  readonly release: BuiltRelease
}

const recordOf = (release: string) => join(release, 'holder.json')

export function isHolder(release: string): boolean {
  return holderFile.read(recordOf(release)) !== undefined
}

export function readHolders(home: Home, id: string): readonly Holder[] {
  return listReleasePaths(home)
    .filter((path) => dirname(path) === releasePath(home, id))
    .flatMap((path) => {
      const record = holderFile.read(recordOf(path))
      const release = record && readBuiltRelease(path)
      return record && release ? { ...record, release } : []
    })
}

/** Lists the releases of a set that held its written files outside the project, if these have vanished and no other has them. */
export function vanishedHolders(home: Home, id: string): readonly string[] {
  if (readHolders(home, id).some(({ phase }) => phase === 'holding')) return []
  return listReleasePaths(home).filter(
    (path) =>
      dirname(path) === releasePath(home, id) &&
      holderFile.read(recordOf(path))?.hasFiles === true &&
      externalDirectoryOf(path) !== undefined &&
      !isDirectory(appOf(path)),
  )
}

export function recordHolder(release: string, { phase, replicas, stamps, hasFiles }: HolderRecord): void {
  holderFile.write(recordOf(release), { version: 1, phase, replicas, stamps, hasFiles })
}

export function forgetHolder(release: string): void {
  holderFile.remove(recordOf(release))
}

interface SetName {
  readonly id: string
  readonly component: string
}

/** Lists the releases whose files the next one gets. */
export function holdingReleases(home: Home, set: SetName): readonly BuiltRelease[] {
  return [...readHolders(home, set.id), ...unrecordedHolders(home, set)]
    .filter(({ phase }) => phase === 'holding')
    .map(({ release }) => release)
}

/** Records the holders that started without a record, as under `keepsFiles: false`. Call it before another version is applied. */
export function recordPresentHolders(home: Home, set: SetName): void {
  for (const holder of unrecordedHolders(home, set)) recordHolder(holder.release.path, holder)
}

function unrecordedHolders(home: Home, { id, component }: SetName): readonly Holder[] {
  const set = readDesiredSet(home, id)
  const statuses = readSetStatus(home, id)?.replicas ?? []
  const running = (set?.replicas ?? []).filter(({ name, revision }) =>
    statuses.some((status) => status.name === name && status.revision === revision && status.process !== null),
  )
  const contents = new Set(running.map(({ launch }) => launch.content))
  if (contents.size === 0 && readHolders(home, id).length === 0)
    contents.add(lastVersionOf(home, component, set)?.content)
  return [...contents].flatMap((content) => {
    const release = content === undefined ? undefined : readBuiltRelease(releasePath(home, id, content))
    if (release === undefined || isHolder(release.path)) return []
    const replicas = running.filter(({ launch }) => launch.content === content).map(({ name }) => name)
    return { release, phase: 'holding', replicas, stamps: {} } as const
  })
}
