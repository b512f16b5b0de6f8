import { existsSync, statSync } from 'node:fs'
import { dirname, join, relative, resolve } from 'node:path'
import { parseEnv } from 'node:util'
import { CodedError } from '@windlass/errors/coded-error'
import { firstListed } from '@windlass/interfaces/wording'
import type { Resource } from '@windlass/target/resource'
import { lastVersionOf } from '../code/applied-version.ts'
import { isDataByName, isDatabase, isDotenv, isSkippedName } from '../code/file-kinds.ts'
import { chosenBy } from '../code/list-code.ts'
import { type Manifest, manifestPath, readManifestAt } from '../code/manifest.ts'
import { walkDirectory } from '../code/walk-directory.ts'
import { readFileIfPresent } from '../files/atomic-file.ts'
import { entriesOf, fileAt, isDirectory, isInside, realDirectory, upFrom } from '../files/file-facts.ts'
import { dataDirectoryOf, type Home } from '../files/home.ts'
import { forbiddenPaths, omittedPaths } from '../releases/list-sources.ts'
import type { PlannedBuild } from '../releases/plan-build.ts'
import { sourceChanges } from '../releases/read-sources.ts'
import { appliedRelease, readDesiredSet } from '../state/desired-set.ts'
import { type BuiltRelease, readBuiltRelease, releasePath, type Sources } from '../state/release-directories.ts'
import { processSetOf } from '../state/render-desired.ts'
import { type CodeAdvice, fileChanges } from './code-advice.ts'
import { presentWrites } from './present-writes.ts'

/* What a plan says about the files of components with `prepare`. */

/** Returns the changed files and the warnings for a resource with `prepare`. `build` is omitted for a stored release. */
export function releaseAdvice(home: Home, resource: Resource, build: PlannedBuild | undefined): CodeAdvice {
  const { id, component } = resource
  const running = readDesiredSet(home, id)
  const previous = appliedRelease(home, running)
  const path = releasePath(home, id, processSetOf(resource).content)
  const stored = build ? undefined : readBuiltRelease(path)
  const sources = (build ?? stored)?.sources
  if (sources === undefined || previous?.path === path) return { changes: [], warnings: [] }
  const warnings = [
    ...(build ? sourceWarnings(home, build) : []),
    ...(build && previous ? unsharedWarnings(build, previous) : []),
    ...(stored ? dotenvWarnings(component, stored, previous) : []),
  ]
  return { changes: previous ? fileChanges(sourceChanges(previous.sources, sources)) : [], warnings }
}

function sourceWarnings(home: Home, build: PlannedBuild): readonly string[] {
  const { component, sources, keys } = build
  const { directory, files = [] } = sources.rule
  const unmatched = files.filter((entry) => !entry.startsWith('!') && chosenBy([entry], directory).length === 0)
  const uncopied = inPlaceManifest(home, build) ? uncopiedEntries(home, sources) : []
  return [
    unmatched.length > 0 && `No file of ${component} matches ${firstListed(unmatched)} under \`files\`.`,
    keys.length > 0 &&
      `Keys are never copied, so ${component} does not get ${firstListed(keys)}. If it needs one, declare it under \`secrets\`.`,
    uncopied.length > 0 &&
      `${component} moves to a release directory without ${firstListed(uncopied)}. If it keeps data there, list that under \`shared\`.`,
  ].filter((one) => typeof one === 'string')
}

/** Names the existing paths that the running release shares, and to which a build neither has nor gets a link. */
function unsharedWarnings({ component, sources, keepsFiles }: PlannedBuild, previous: BuiltRelease): readonly string[] {
  const { rule, files } = sources
  const getsLink = (path: string) =>
    keepsFiles && !Object.keys(files).some((name) => isInside(resolve(rule.directory, name), path))
  const targetsOf = ({ directory, shared }: Sources['rule']) => shared.map((name) => resolve(directory, name))
  const unshared = targetsOf(previous.sources.rule)
    .filter((path) => existsSync(path) && !getsLink(path) && !targetsOf(rule).some((next) => isInside(path, next)))
    .map((path) => relative(rule.directory, path))
  if (unshared.length === 0) return []
  return [
    `${component} no longer shares ${firstListed(unshared)}, so that data stays behind in your directory. To keep using it, list it under \`shared\`.`,
  ]
}

/** Lists what lies beside the sources without being one. Windlass does not watch what programs write to ignored paths. */
function uncopiedEntries(home: Home, { rule, files, links }: Sources): readonly string[] {
  const copied = [files, links].flatMap(Object.keys).map((name) => resolve(rule.directory, name))
  const covered = new Set([...copied.flatMap(upFrom), ...upFrom(realDirectory(home.root))])
  const [isForbidden, isOmitted] = [forbiddenPaths(home, rule), omittedPaths(rule)]
  return [...new Set([rule.directory, ...copied.map(dirname)])]
    .flatMap(entriesOf)
    .filter(({ name }) => !isSkippedName(name) && !isDataByName(name))
    .map(({ parentPath, name }) => join(parentPath, name))
    .filter((path) => isInside(path, rule.directory) && !covered.has(path) && !isForbidden(path) && !isOmitted(path))
    .map((path) => relative(rule.directory, path))
}

/** Names the keys of `.env` files that a rollback changes, but never their values. */
function dotenvWarnings(
  component: string,
  stored: BuiltRelease,
  previous: BuiltRelease | undefined,
): readonly string[] {
  const names = Object.keys({ ...previous?.sources.files, ...stored.sources.files }).filter(isDotenv)
  return names.flatMap((name) => {
    const read = (directory: string) => parseEnv(readFileIfPresent(join(directory, name)) ?? '')
    const [current, earlier] = [read(previous?.directory ?? stored.sources.rule.directory), read(stored.directory)]
    const keys = Object.keys({ ...current, ...earlier }).filter((key) => current[key] !== earlier[key])
    return keys.length === 0 ? [] : `These keys in the ${name} of ${component} go back: ${keys.toSorted().join(', ')}.`
  })
}

/** Returns the code of a component if it last ran in the user's directory. */
function inPlaceManifest(home: Home, { id, component }: PlannedBuild): Manifest | undefined {
  const last = lastVersionOf(home, component, readDesiredSet(home, id))
  return last && readManifestAt(manifestPath(home, last))
}

/** Throws `LOCAL_DATA_LEFT_BEHIND` if a program would move to its first release directory without data that it has written. */
export async function refuseLeftData(home: Home, build: PlannedBuild): Promise<void> {
  const manifest = inPlaceManifest(home, build)
  if (manifest === undefined) return
  const { id, component, sources } = build
  const { directory, files = [] } = sources.rule
  const written = await presentWrites(home, [manifest])
  // Generated code and pages are no data: a build creates them again.
  const marked = written.list().filter((path) => isDirectory(path) || written.isAlwaysData(path))
  // Databases count as data by their names, so the supervisor does not record them.
  const firstStartMs = statSync(dataDirectoryOf(home, id, 0), { throwIfNoEntry: false })?.birthtimeMs ?? 0
  const databases = [...walkDirectory(manifest.rule.directory, 'writes')]
    .map(({ path }) => path)
    .filter((path) => isDatabase(path) && (fileAt(path)?.mtimeMs ?? -1) >= firstStartMs)
  const isOmitted = omittedPaths(sources.rule)
  const isSettled = (path: string): boolean =>
    isOmitted(path) ||
    files.some((entry) => resolve(directory, entry) === path) ||
    (isDirectory(path) && entriesOf(path).every(({ name }) => isSettled(join(path, name))))
  const left = [...marked, ...databases]
    .filter((path) => isInside(path, manifest.rule.directory) && existsSync(path) && !isSettled(path))
    .map((path) => relative(directory, path))
  if (left.length === 0) return
  const others = uncopiedEntries(home, sources).filter((path) => !left.includes(path))
  const reminder = others.length > 0 ? ` Also share any of these that hold data: ${firstListed(others)}.` : ''
  throw new CodedError(
    'LOCAL_DATA_LEFT_BEHIND',
    `Nothing was changed: with \`prepare\`, ${component} would leave behind data that was written in its directory: ${firstListed(left)}.`,
    {
      hint: `To keep using it, add it to \`shared\`, as in \`shared: [${left[0]}]\`. If ${component} does not need it, exclude it, as in \`files: ['!${left[0]}']\`.${reminder}`,
      details: { component, paths: left },
    },
  )
}
