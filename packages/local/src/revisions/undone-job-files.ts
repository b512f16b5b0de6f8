import { globSync } from 'node:fs'
import { relative, resolve } from 'node:path'
import { declaredFiles } from '../code/list-code.ts'
import type { Manifest } from '../code/manifest.ts'
import { importedFile } from '../code/named-files.ts'
import { WrittenFiles } from '../code/written-files.ts'
import { fileAt, hashFile } from '../files/file-facts.ts'
import type { Home } from '../files/home.ts'
import { readDesiredSets } from '../state/desired-set.ts'
import { finishedAtMs } from '../state/finished-jobs.ts'
import { setAsideTimesMs } from '../state/job-outputs.ts'

/** Front ends also load these files without a relative import: by an alias, or from the browser. */
const servedFiles = '{src,public,static}/**/*.{json,js,ts}'

/**
 * Lists the files that a service loads, and that a job has written in a run whose outputs a rollback has undone. Files that the
 * release restores are left out. `sinceMs` is when that release was deployed, and `isRestored` says whether the service runs
 * from its stored files. Paths are relative to the directory of the service.
 */
export async function undoneJobFiles(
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
