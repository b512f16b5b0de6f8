import {
  constants,
  copyFileSync,
  existsSync,
  linkSync,
  lstatSync,
  mkdirSync,
  readFileSync,
  renameSync,
  statSync,
  symlinkSync,
} from 'node:fs'
import { dirname, join, relative, resolve } from 'node:path'
import { deleteOwnEntry } from '@windlass/data/own-files'
import { CodedError } from '@windlass/errors/coded-error'
import { isDatabase, isDisposable } from '../code/file-kinds.ts'
import { fileAt, isInside } from '../files/file-facts.ts'
import type { Home } from '../files/home.ts'
import { listed } from '../files/listed-names.ts'
import { type BuiltRelease, releasePath, type SourceRule } from '../state/release-directories.ts'
import { listWritten } from './inventory.ts'
import { omittedPaths } from './list-sources.ts'
import type { PlannedBuild } from './plan-build.ts'

/* What becomes of the files that a program has written in its release directory. All names are relative to its working directory. */

/** Lists the written files that the next release would not see, and that the user has not dismissed. */
export async function filesLeftBehind(previous: BuiltRelease, rule: SourceRule): Promise<readonly string[]> {
  const isDismissed = omittedPaths({ ...rule, shared: [] })
  const isMoved = (name: string) => !isDatabase(name) || existsSync(join(rule.directory, name))
  const comesAlong = (name: string) => isShared(name, rule) && isMoved(name) && !isTaken(name, previous, rule)
  return (await listWritten(previous)).filter(
    (name) => !isDismissed(resolve(rule.directory, name)) && !comesAlong(name),
  )
}

/** Throws `LOCAL_DATA_LEFT_BEHIND` if a build would replace a release in which its program has written data. */
export async function refuseLeftFiles(
  home: Home,
  { id, component, content, previous, sources }: PlannedBuild,
): Promise<void> {
  if (previous === undefined || previous.path === releasePath(home, id, content)) return
  const left = (await filesLeftBehind(previous, sources.rule)).filter((name) => !isDisposable(name))
  const [first] = left
  if (first === undefined) return
  const place = dirname(first) === '.' ? first : dirname(first)
  const hint = isShared(first, sources.rule)
    ? `It is a database, or your directory has another file of that name. Run \`windlass stop ${component}\`, and move it from ${previous.directory} to ${sources.rule.directory}. Then deploy, and run \`windlass start ${component}\`.`
    : `To keep such files, add \`shared: [${place}]\`, and the next deploy brings them along. To dismiss them for good, add '!${place}' to \`files\`.`
  throw new CodedError(
    'LOCAL_DATA_LEFT_BEHIND',
    `Nothing was changed: the next release of ${component} would not see what it has written: ${listed(left)}.`,
    { hint, details: { component, paths: left } },
  )
}

/**
 * Brings the files under newly shared paths to the user's directory. The running release gets a link to each such path, so that it loses
 * nothing that it writes until it is replaced.
 */
export async function shareWrittenFiles(previous: BuiltRelease, rule: SourceRule): Promise<void> {
  for (const path of rule.shared.filter((name) => !previous.sources.rule.shared.includes(name))) {
    const own = resolve(previous.directory, path)
    const isOfPath = (name: string) => isInside(join(previous.directory, name), own)
    const written = (await listWritten(previous)).filter(isOfPath)
    const movable = written.filter((name) => !isDatabase(name) && !isTaken(name, previous, rule))
    for (const name of movable) bring(join(previous.directory, name), join(rule.directory, name))
    if (written.length === 0 || movable.length < written.length || lstatSync(own).isSymbolicLink()) continue

    const aside = `${own}.unshared`
    renameSync(own, aside)
    symlinkSync(resolve(rule.directory, path), own)
    // The program may have written more in the meantime.
    for (const name of await listWritten(previous)) {
      const file = join(previous.directory, name)
      if (!isInside(file, aside)) continue
      const shared = join(rule.directory, path, relative(aside, file))
      bring(file, shared)
      if (isSameFile(file, shared)) deleteOwnEntry(file)
    }
  }
}

function isShared(name: string, { directory, shared }: SourceRule): boolean {
  return shared.some((path) => isInside(resolve(directory, name), resolve(directory, path)))
}

/** Whether the user's directory has a file of this name with other content. */
function isTaken(name: string, previous: BuiltRelease, { directory }: SourceRule): boolean {
  const other = join(directory, name)
  return fileAt(other) !== undefined && !isSameFile(join(previous.directory, name), other)
}

function isSameFile(one: string, other: string): boolean {
  const [first, second] = [statSync(one), statSync(other)]
  if (first.dev === second.dev && first.ino === second.ino) return true
  return first.size === second.size && readFileSync(one).equals(readFileSync(other))
}

/** Gives a file a second name, unless that exists. A hard link also gets what is still being written. */
function bring(file: string, to: string): void {
  if (existsSync(to)) return
  mkdirSync(dirname(to), { recursive: true })
  try {
    linkSync(file, to)
  } catch {
    copyFileSync(file, to, constants.COPYFILE_EXCL)
  }
}
