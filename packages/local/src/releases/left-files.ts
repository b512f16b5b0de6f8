import { basename, dirname } from 'node:path'
import { type Home, setPrefix } from '../files/home.ts'
import { readDesiredSet } from '../state/desired-set.ts'
import { type BuiltRelease, listReleasePaths } from '../state/release-directories.ts'
import { holdingReleases, readHolders, recordHolder } from './file-holders.ts'
import { readWrittenEntries } from './written-entries.ts'

function hasWrittenFiles(release: BuiltRelease): boolean {
  const entries = readWrittenEntries(release, release.sources.rule)
  return entries.values().some(({ kind }) => kind === 'file' || kind === 'database')
}

/** Records which releases of a set have written files, so that their loss is noticed. */
export function recordWrittenFiles(home: Home, id: string): void {
  for (const holder of readHolders(home, id))
    if (holder.phase === 'holding' && !holder.hasFiles && hasWrittenFiles(holder.release))
      recordHolder(holder.release.path, { ...holder, hasFiles: true })
}

/** Returns the directory with the written files of each set that is not among the `wanted` ones, if one of these is new. */
export function findLeftFiles(home: Home, wanted: readonly string[]): Readonly<Record<string, string>> {
  if (wanted.every((id) => readDesiredSet(home, id) !== undefined)) return {}
  const names = new Set(listReleasePaths(home).map((path) => basename(dirname(path))))
  const left = [...names].flatMap((name) => {
    const id = `${setPrefix}${name}`
    if (wanted.includes(id)) return []
    const component = readDesiredSet(home, id)?.component ?? name
    const release = holdingReleases(home, { id, component }).find(hasWrittenFiles)
    return release ? [[id, release.directory] as const] : []
  })
  return Object.fromEntries(left)
}
