import { globSync } from 'node:fs'
import { join, relative, resolve } from 'node:path'
import { parseEnv } from 'node:util'
import { firstListed } from '@windlass/interfaces/wording'
import type { InPlaceChanges } from '@windlass/target/release-queries'
import type { Resource } from '@windlass/target/resource'
import { dotenvFiles, isBuildOutput, isDotenv, isSource } from '../code/file-kinds.ts'
import { codeLimits, declaredFiles, mayBeCode } from '../code/list-code.ts'
import { type Manifest, manifestPath, readManifestAt } from '../code/manifest.ts'
import { importedFile } from '../code/named-files.ts'
import { readCode } from '../code/read-code.ts'
import { replicasInRunDirectories } from '../code/run-directory.ts'
import { walkDirectory } from '../code/walk-directory.ts'
import { WrittenFiles } from '../code/written-files.ts'
import { readFileIfPresent } from '../files/atomic-file.ts'
import { fileAt, hashFile, ifReadable, isDirectory, isInside, realDirectory } from '../files/file-facts.ts'
import { fileOfName, type Home, homeAt } from '../files/home.ts'
import { omittedPaths } from '../releases/list-sources.ts'
import { readDesiredSets } from '../state/desired-set.ts'
import { finishedAtMs } from '../state/finished-jobs.ts'
import { setAsideTimesMs } from '../state/job-outputs.ts'
import { processSetOf } from '../state/render-desired.ts'
import type { PreparedRelease } from './prepared-release.ts'
import { declaredVariables } from './secret-variables.ts'

/* Files beside programs that run in place, which no release holds. They are only reported, and never deployed or rolled back. */

const outputFolders = ['dist', 'build', 'out', '.next', '.output']

/** Names the source files that have changed since the programs beside them were deployed, and that no component tracks. */
export function untrackedRemarks(home: Home, prepared: PreparedRelease): readonly string[] {
  const { resources, code, seen, projects, directory } = prepared
  const programs = resources.flatMap(({ id, component, digest }) => {
    const rule = code.get(digest)?.manifest?.rule
    const appliedAtMs = fileAt(join(home.desired, fileOfName(id)))?.mtimeMs
    return rule && appliedAtMs ? { component, rule, appliedAtMs } : []
  })
  const [first] = programs
  if (first === undefined) return []
  const base = realDirectory(directory ?? first.rule.directory)
  const tracked = new Set([
    ...[
      ...seen.manifests,
      ...(seen.sources ?? []),
      ...projects.mounted.flatMap(({ manifest }) => manifest ?? []),
    ].flatMap(pathsOf),
    ...[...seen.images.values()].flatMap((files) => [...files.keys()]),
  ])
  const omissions = [
    ...programs.map(({ rule }) => ({ ...rule, files: Array.isArray(rule.follows) ? rule.follows : [], shared: [] })),
    ...(seen.sources ?? []).map(({ rule }) => rule),
  ].map(omittedPaths)
  const isChanged = (path: string) => {
    const beside = programs.filter(({ rule }) => isInside(path, rule.directory))
    return (beside.length > 0 ? beside : programs).every(({ appliedAtMs }) => modifiedAtMs(path) > appliedAtMs)
  }
  const roots = new Set([base, ...programs.map(({ rule }) => rule.directory)])
  const changed = [...new Set([...roots].flatMap((root) => sourcesIn(home, { ...first.rule, directory: root })))]
    .filter((path) => !tracked.has(path) && isChanged(path) && !omissions.some((isOmitted) => isOmitted(path)))
    .filter((path) => !holdsOnly(path, declaredVariables(resources)))
    .map((path) => relative(base, path))
    .toSorted()
  if (changed.length === 0) return []
  const withEmptyFiles = programs
    .filter(({ rule }) => Array.isArray(rule.follows) && rule.follows.length === 0)
    .filter(({ rule }) => changed.some((path) => isInside(resolve(base, path), rule.directory)))
    // The program in the innermost directory is the likeliest owner.
    .toSorted((a, b) => b.rule.directory.length - a.rule.directory.length)
    .map(({ component }) => component)
  const advice =
    withEmptyFiles.length > 0
      ? `\`files\` is empty for ${firstListed(withEmptyFiles)}, which deploys no code, even with \`prepare\`. Add them to \`files\`, or remove that setting; in \`overrides\`, write \`files: null\`.`
      : 'Add them to `files`, or set `prepare`, which deploys a whole directory.'
  return [`No component tracks these changed files: ${firstListed(changed)}. ${advice}`]
}

/** Compares the directory of a service with its release, which was deployed at `sinceMs`. */
export async function inPlaceChanges(root: string, resource: Resource, sinceMs: number): Promise<InPlaceChanges> {
  const home = homeAt(root)
  const known = readManifestAt(manifestPath(home, { ...resource, content: processSetOf(resource).content }))
  if (known === undefined) return { hasEdits: false, outputs: [] }
  const { rule } = known
  const { changes } = await readCode({ home, rule, known, written: new WrittenFiles(home) })
  const tracked = new Set(pathsOf(known))
  const sources = sourcesIn(home, rule)
  const hasEdits = changes.length > 0 || sources.some((path) => !tracked.has(path) && modifiedAtMs(path) > sinceMs)
  const outputs = found(rule.directory, 'directory')
    .flatMap((directory) => outputFolders.map((name) => join(directory, name)))
    .filter((folder) => isDirectory(folder) && ![...tracked].some((path) => isInside(path, folder)))
    .filter((folder) => {
      const builtAtMs = newestMs(found(folder, 'file'))
      // Output is right again once it was built after the sources of the release were back.
      return builtAtMs > sinceMs && (hasEdits || builtAtMs < newestMs([...tracked]))
    })
    .map((folder) => relative(rule.directory, folder))
  const restored = replicasInRunDirectories(home)
  const isRestored = processSetOf(resource).replicas.some(({ name }) => restored.includes(name))
  return { hasEdits, outputs, jobFiles: await undoneJobFiles(home, known, { sinceMs, isRestored }) }
}

function sourcesIn(home: Home, rule: Manifest['rule']): readonly string[] {
  const { directory } = rule
  const [isAllowed, written] = [mayBeCode(home, rule), new WrittenFiles(home)]
  return [...found(directory, 'file'), ...dotenvFiles.map((name) => join(directory, name))]
    .filter((path) => isSource(path) || /\.(html?|s?css|sql|graphql)$/.test(path))
    .filter((path) => isAllowed(path) && !written.isData(path) && !isBuildOutput(relative(directory, path)))
}

/** Whether a file is a `.env` that only supplies secrets, which are part of the revisions. */
function holdsOnly(path: string, variables: readonly string[]): boolean {
  if (!isDotenv(path)) return false
  return Object.keys(parseEnv(ifReadable(() => readFileIfPresent(path)) ?? '')).every((key) => variables.includes(key))
}

function found(root: string, kind: 'file' | 'directory'): readonly string[] {
  return [...walkDirectory(root).take(codeLimits.files)].filter((one) => one.kind === kind).map(({ path }) => path)
}

function pathsOf({ rule, files }: { readonly rule: { readonly directory: string }; readonly files: object }): string[] {
  return Object.keys(files).map((name) => resolve(rule.directory, name))
}

function modifiedAtMs(path: string): number {
  return fileAt(path)?.mtimeMs ?? 0
}

function newestMs(paths: readonly string[]): number {
  return paths.reduce((newest, path) => Math.max(newest, modifiedAtMs(path)), 0)
}

/** Front ends also load these files without a relative import: by an alias, or from the browser. */
const servedFiles = '{src,public,static}/**/*.{json,js,ts}'

/**
 * Lists the files that a service loads, and that a job has written in a run whose outputs a rollback has undone. Files that the
 * release restores are left out. `sinceMs` is when that release was deployed, and `isRestored` says whether the service runs
 * from its stored files. Paths are relative to the directory of the service.
 */
async function undoneJobFiles(
  home: Home,
  manifest: Manifest,
  { sinceMs, isRestored }: { readonly sinceMs: number; readonly isRestored: boolean },
): Promise<readonly string[]> {
  const runs = undoneRuns(home, sinceMs)
  if (runs.length === 0) return []
  const declared = declaredFiles(manifest.rule)
  const written = new WrittenFiles(home)
  const names: string[] = []
  for (const path of loadedFiles(manifest)) {
    const modifiedAtMs = fileAt(path)?.mtimeMs ?? 0
    if (!runs.some(({ fromMs, untilMs }) => modifiedAtMs >= fromMs && modifiedAtMs <= untilMs)) continue
    const name = relative(manifest.rule.directory, path)
    const stored = manifest.files[name]
    const isFromStore = isRestored && (declared.has(path) || !written.isData(path))
    const isAsReleased = stored !== undefined && (isFromStore || stored.hash === (await hashFile(path)))
    if (!isAsReleased) names.push(name)
  }
  return names.toSorted()
}

/** Returns the time span of the last run of each job whose outputs were rolled back afterwards. */
function undoneRuns(home: Home, sinceMs: number): readonly { readonly fromMs: number; readonly untilMs: number }[] {
  return readDesiredSets(home)
    .flatMap(({ replicas }) => replicas)
    .flatMap(({ name, launch }) => {
      const untilMs = finishedAtMs(home, name)
      if (untilMs === undefined) return []
      const { earlier = [], later } = Object.groupBy(setAsideTimesMs(launch), (atMs) =>
        atMs > untilMs ? 'later' : 'earlier',
      )
      return later ? { fromMs: Math.max(sinceMs, ...earlier), untilMs } : []
    })
}

function loadedFiles({ rule: { directory }, files }: Manifest): ReadonlySet<string> {
  const imported = Object.entries(files).flatMap(([name, { imports = [] }]) =>
    imports.flatMap((specifier) => importedFile(resolve(directory, name), specifier, () => false) ?? []),
  )
  return new Set([...imported, ...globSync(servedFiles, { cwd: directory }).map((name) => resolve(directory, name))])
}
