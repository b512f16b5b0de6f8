import { existsSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import type { Resource } from '@windlass/target/resource'
import { lastVersionOf } from '../code/applied-version.ts'
import { type Home, setPrefix } from '../files/home.ts'
import { readDesiredSet } from '../state/desired-set.ts'
import { type BuiltRelease, listReleasePaths, readBuiltRelease, releasePath } from '../state/release-directories.ts'
import { processSetOf } from '../state/render-desired.ts'
import { readStartRules } from '../state/start-rules.ts'
import { holdingReleases, readHolders, recordHolder } from './file-holders.ts'
import { readWrittenEntries } from './written-entries.ts'

function writtenFiles(release: BuiltRelease): readonly string[] {
  const entries = [...readWrittenEntries(release, release.sources.rule)]
  return entries.flatMap(([name, { kind }]) => (kind === 'file' || kind === 'database' ? name : []))
}

const hasWrittenFiles = (release: BuiltRelease) => writtenFiles(release).length > 0

/** Records which releases of a set have written files, so that their loss is noticed. */
export function recordWrittenFiles(home: Home, id: string): void {
  for (const holder of readHolders(home, id))
    if (holder.phase === 'holding' && !holder.hasFiles && hasWrittenFiles(holder.release))
      recordHolder(holder.release.path, { ...holder, hasFiles: true })
}

/** Returns the directories with written files that the `wanted` sets would not get, by the id of the set that wrote them. */
export function findLeftFiles(home: Home, wanted: readonly Resource[]): Readonly<Record<string, string>> {
  const rules = readStartRules(home)
  const left = [...ofRemovedSets(home, wanted), ...wanted.flatMap((resource) => ofLastBuild(home, resource))]
  return Object.fromEntries(left.filter(([id]) => !rules[id]?.leavesFiles))
}

type Left = readonly (readonly [id: string, directory: string])[]

/** The files of a removed set matter only if a new one may be its successor. */
function ofRemovedSets(home: Home, wanted: readonly Resource[]): Left {
  if (wanted.every(({ id }) => readDesiredSet(home, id) !== undefined)) return []
  const names = new Set(listReleasePaths(home).map((path) => basename(dirname(path))))
  return [...names].flatMap((name): Left => {
    const id = `${setPrefix}${name}`
    if (wanted.some((resource) => resource.id === id)) return []
    const component = readDesiredSet(home, id)?.component ?? name
    const release = holdingReleases(home, { id, component }).find(hasWrittenFiles)
    return release ? [[id, release.directory]] : []
  })
}

/** A set that loses `prepare` runs in the user's directory, which has the files only if the user has copied them. */
function ofLastBuild(home: Home, resource: Resource): Left {
  const { id, component } = resource
  if (processSetOf(resource).prepare !== undefined || !existsSync(releasePath(home, id))) return []
  const content = lastVersionOf(home, component, readDesiredSet(home, id))?.content
  const release = content === undefined ? undefined : readBuiltRelease(releasePath(home, id, content))
  const isLeft =
    release && writtenFiles(release).some((name) => !existsSync(join(release.sources.rule.directory, name)))
  return isLeft ? [[id, release.directory]] : []
}
