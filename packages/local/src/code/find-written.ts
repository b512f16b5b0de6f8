import { closeSync, fsyncSync, openSync, type Stats } from 'node:fs'
import { dirname, join, relative, resolve } from 'node:path'
import type { Home } from '../files/home.ts'
import type { Launch } from '../state/desired-set.ts'
import { entriesOf, fileAt, ifReadable, isExecutable, isInside, upFrom } from './file-facts.ts'
import { isBuildOutput, isDocument, isSource } from './file-kinds.ts'
import { codeLimits, mayBeCode } from './list-code.ts'
import { codeDirectory, type Manifest } from './manifest.ts'
import { isInstalledProgram, namedFiles } from './named-files.ts'
import { walkDirectory } from './walk-directory.ts'
import type { WrittenFiles } from './written-files.ts'

/** A time in which a program wrote files. The system does not tell which. */
export interface WriteWindow {
  readonly fromMs: number
  readonly untilMs: number
  /** Whether the program was starting, or is a job: only then is it expected to generate code. */
  readonly isStarting: boolean
  /** For an installed program: the files that it names. It is not expected to change other code of the directory. */
  readonly only?: ReadonlySet<string> | undefined
}

/** The `only` of the windows of a program. */
export function writableCodeOf(launch: Launch): WriteWindow['only'] {
  const command = [launch.entry, ...launch.arguments]
  const directory = codeDirectory(launch.entry, launch.directory)
  return isInstalledProgram(command, directory) ? new Set(namedFiles(command, directory)) : undefined
}

/** The times of files come from a coarse clock. */
const clockSlackMs = 20

/** Marks the files among the code of these programs that were changed within a window. */
export function markWritten(options: {
  readonly home: Home
  readonly manifests: readonly Manifest[]
  readonly windows: readonly WriteWindow[]
  readonly written: WrittenFiles
}): void {
  const { home, manifests, windows, written } = options
  const code = new Set(manifests.flatMap(filesOf))
  const codeDirectories = new Set(
    [...new Set([...code].map(dirname)), ...manifests.map(({ rule }) => rule.directory)].flatMap(upFrom),
  )
  const isAllowed = mayBeCode(home, { excluded: manifests.flatMap(({ rule }) => rule.excluded) })
  const candidates = candidatesOf(manifests)
  const sinceMs = Math.min(...windows.map(({ fromMs }) => fromMs)) - clockSlackMs
  const isNewData = (path: string) => !isDocument(path) && !isSource(path) && (fileAt(path)?.mtimeMs ?? 0) >= sinceMs
  let isExplained: boolean | undefined
  // Source code last, when the directories with data are known.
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
      // A page or setting is the user's edit if the program has written data at that time.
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

/** Marks a file that a program has written. What people usually write is code again after their next change. */
export function markFile(written: WrittenFiles, path: string, stats: Stats): void {
  written.mark(path, isDocument(path) || isSource(path, isExecutable(stats)) ? stats.mtimeMs : 'always')
}

function filesOf({ rule, files }: Manifest): readonly string[] {
  return Object.keys(files).map((name) => resolve(rule.directory, name))
}

/** The files that are code or would become it, each with the directory of its program. */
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
 * Writes recently changed files that may be data to disk, before their program starts: the system counts a write only if
 * its page was unchanged.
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
