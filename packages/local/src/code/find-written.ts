import { closeSync, fsyncSync, openSync, type Stats } from 'node:fs'
import { dirname, join, relative, resolve } from 'node:path'
import { entriesOf, fileAt, ifReadable, isExecutable, isInside, upFrom } from '../files/file-facts.ts'
import type { Home } from '../files/home.ts'
import type { Launch } from '../state/desired-set.ts'
import { describesProject, isBuildOutput, isDocument, isMigrationIn, isSource } from './file-kinds.ts'
import { codeLimits, mayBeCode } from './list-code.ts'
import { codeDirectory, type Manifest } from './manifest.ts'
import { isInstalledProgram, namedFiles } from './named-files.ts'
import { walkDirectory } from './walk-directory.ts'
import type { WrittenFiles } from './written-files.ts'

/** A time span in which a program wrote files. The operating system does not report which files. */
export interface WriteWindow {
  readonly fromMs: number
  readonly untilMs: number
  /** Whether the program was starting, or is a job. Only in these cases is it expected to generate code. */
  readonly isStarting: boolean
  /** The only code files that the program is expected to change; `undefined` if it may change any. */
  readonly only?: ReadonlySet<string> | undefined
}

/**
 * Returns the code files that a program is expected to change. An installed program is limited to the files that its
 * command names. Any other program has no limit, and the result is `undefined`.
 */
export function writableCodeOf(launch: Launch): WriteWindow['only'] {
  const command = [launch.entry, ...launch.arguments]
  const directory = codeDirectory(launch.entry, launch.directory)
  return isInstalledProgram(command, directory) ? new Set(namedFiles(command, directory)) : undefined
}

/** Modification times come from a coarse clock, so a write may seem to precede its window by this much. */
const clockSlackMs = 20

/** Marks files in the code directories as written by a program, if they were modified during one of the `windows`. */
export function markWritten(options: {
  readonly home: Home
  readonly manifests: readonly Manifest[]
  readonly windows: readonly WriteWindow[]
  readonly written: WrittenFiles
}): void {
  const { home, manifests, windows, written } = options
  const code = new Set(manifests.flatMap(filesOf))
  const found = [...candidatesOf(manifests)]
  // A database writes all the time, and so also while a person saves a migration.
  const migrations = new Set(found.flatMap(([path, directory]) => (isMigrationIn(directory, path) ? path : [])))
  const codeDirectories = new Set(
    [...new Set([...code, ...migrations].map(dirname)), ...manifests.map(({ rule }) => rule.directory)].flatMap(upFrom),
  )
  const isAllowed = mayBeCode(home, { excluded: manifests.flatMap(({ rule }) => rule.excluded) })
  const candidates = new Map(found.filter(([path]) => !migrations.has(path) && !describesProject(path)))
  const sinceMs = Math.min(...windows.map(({ fromMs }) => fromMs)) - clockSlackMs
  const isNewData = (path: string) => !isDocument(path) && !isSource(path) && (fileAt(path)?.mtimeMs ?? 0) >= sinceMs
  let isExplained: boolean | undefined
  // Source files are checked last, because the other files reveal which directories hold data.
  const { other = [], source = [] } = Object.groupBy(candidates, ([path]) => (isSource(path) ? 'source' : 'other'))
  for (const [path, directory] of [...other, ...source]) {
    const stats = isAllowed(path) && !written.isAlwaysData(path) ? fileAt(path) : undefined
    if (stats === undefined) continue
    const during = windows.filter(
      ({ fromMs, untilMs, only }) =>
        stats.mtimeMs >= fromMs - clockSlackMs &&
        stats.mtimeMs <= untilMs &&
        (only === undefined || only.has(path) || !code.has(path)),
    )
    if (during.length === 0) continue
    if (isSource(path, isExecutable(stats))) {
      const mayBeGenerated =
        !code.has(path) ||
        path.endsWith('.env') ||
        written.wasEverWritten(path) ||
        isBuildOutput(relative(directory, path))
      const isGenerated = mayBeGenerated && during.some(({ isStarting }) => isStarting)
      if (isGenerated || written.isInDataDirectory(path)) written.mark(path, stats.mtimeMs)
      continue
    }
    if (isDocument(path) && (code.has(path) || written.wasEverWritten(path))) {
      // If new data files explain the program's writes, a changed page or configuration file counts as the user's edit.
      isExplained ??= [...candidates.keys()].some(isNewData) || hasNewData(home, sinceMs)
      if (!isExplained) markFile(written, path, stats)
      continue
    }
    const dataDirectory = upFrom(dirname(path)).findLast((above) => !codeDirectories.has(above))
    if (dataDirectory !== undefined && isInside(dataDirectory, directory)) written.mark(dataDirectory, 'below')
    else markFile(written, path, stats)
  }
}

/** Whether a file at the top of a replica's data directory has changed. */
function hasNewData(home: Home, sinceMs: number): boolean {
  const files = entriesOf(home.data).flatMap(({ name }) => entriesOf(join(home.data, name)))
  return files.some(({ parentPath, name }) => (fileAt(join(parentPath, name))?.mtimeMs ?? 0) >= sinceMs)
}

/**
 * Marks a file as written by a program. A source file or document counts as code again after the user's next edit; any
 * other file remains data.
 */
export function markFile(written: WrittenFiles, path: string, stats: Stats): void {
  written.mark(path, isDocument(path) || isSource(path, isExecutable(stats)) ? stats.mtimeMs : 'always')
}

function filesOf({ rule, files }: Manifest): readonly string[] {
  return Object.keys(files).map((name) => resolve(rule.directory, name))
}

/** Maps each file that is code, or could become code at the next deploy, to the directory of its program. */
function candidatesOf(manifests: readonly Manifest[]): ReadonlyMap<string, string> {
  const candidates = new Map<string, string>()
  for (const directory of new Set(manifests.map(({ rule }) => rule.directory))) {
    let count = 0
    for (const { kind, path } of walkDirectory(directory, 'writes')) {
      if (kind === 'file') candidates.set(path, directory)
      if (++count > 5 * codeLimits.files) break
    }
  }
  for (const manifest of manifests) {
    const { command, directory } = manifest.rule
    for (const path of [...filesOf(manifest), ...namedFiles(command, directory)]) candidates.set(path, directory)
  }
  return candidates
}

/** Linux writes changed pages to disk within this time. */
const writebackMs = 60_000

/**
 * Flushes recently changed files that may be data to disk before their program starts. Linux does not count a write to
 * a page that is already dirty, so the program's writes could otherwise go unnoticed.
 */
export function flushRecentFiles(manifest: Manifest): void {
  for (const path of filesOf(manifest)) {
    if (isSource(path) || (fileAt(path)?.mtimeMs ?? 0) < Date.now() - writebackMs) continue
    const file = ifReadable(() => openSync(path, 'r'))
    if (file === undefined) continue
    ifReadable(() => fsyncSync(file))
    closeSync(file)
  }
}
