import { closeSync, type Dirent, lstatSync, openSync, readlinkSync, readSync, type Stats } from 'node:fs'
import { dirname, isAbsolute, join, relative, resolve } from 'node:path'
import { isDatabase } from '../code/file-kinds.ts'
import { entriesOf, ifReadable, isInside } from '../files/file-facts.ts'
import { appOf, type BuiltRelease, type SourceRule } from '../state/release-directories.ts'
import { type BuiltFiles, readBuiltFiles } from './inventory.ts'
import { omittedPaths } from './list-sources.ts'
import { partialName } from './place-files.ts'

/** One way in which a release directory differs from its build. Its stamp changes whenever it does. */
type WrittenEntry = { readonly stamp: string } & (
  | { readonly kind: 'file' | 'database'; readonly mtimeMs: number }
  | { readonly kind: 'link'; readonly target: string }
  | { readonly kind: 'directory' }
  /** The build had this file. */
  | { readonly kind: 'deleted' }
)

/** The keys are relative to the working directory. */
export type WrittenEntries = ReadonlyMap<string, WrittenEntry>

export const databaseStamp = 'database'
/** The stamp of a link to the database in another release. */
export const databaseLinkStamp = 'database link'

/** The endings of the files that belong to the database file of the same name. */
export const journalSuffixes = ['-journal', '-wal', '-shm', '.wal', '-lock']

/** The directory that a path leaves in its release when it becomes shared has this ending. */
export const unsharedSuffix = '.unshared'

/** What tools derive from the code, so that it is wrong for any other version. */
const toolCache = new RegExp(
  `(^|/)(${[
    /node_modules|__pycache__|\.(cache|next|nuxt|svelte-kit|turbo|parcel-cache)|tmp\/cache|[^/]+\.tsbuildinfo/,
    /cache\/(\.hardhat-[\w-]+|compile-cache|solidity-files-cache)\.json|(ponder|next)-env\.d\.ts|generated\/schema\.graphql/,
  ]
    .map(({ source }) => source)
    .join('|')})$`,
)

/** Logs, locks and pid files in their usual places. Anywhere else, such a name may be an upload or a part of a database. */
const processFile = /^((logs?|te?mp|run|pids|var)\/)*([^/]+\.(log(\.\d+)?|lock|pid)|nohup\.out)$/

const cacheMarks = [['CACHEDIR.TAG'], ['pyvenv.cfg']]
/** PostgreSQL and PGlite, LevelDB and RocksDB. */
const databaseMarks = [['PG_VERSION'], ['CURRENT', 'LOCK']]

function hasMark(entries: readonly Dirent[], marks: readonly (readonly string[])[]): boolean {
  return marks.some((mark) => mark.every((name) => entries.some((entry) => entry.name === name)))
}

/** Finds what programs have created, changed and deleted in a release, except for caches and what `rule` dismisses. */
export function readWrittenEntries(release: BuiltRelease, rule: SourceRule): WrittenEntries {
  const built = readBuiltFiles(release)
  return new Map(built && findEntries(release, built, rule))
}

type Named = readonly [name: string, entry: WrittenEntry]

function findEntries(release: BuiltRelease, built: BuiltFiles, rule: SourceRule): Iterable<Named> {
  const isDismissed = omittedPaths({ ...rule, shared: [] })
  const isExempt = (name: string) =>
    toolCache.test(name) ||
    name.endsWith(unsharedSuffix) ||
    name.endsWith(partialName) ||
    (rule.files !== undefined && isDismissed(resolve(rule.directory, name)))

  function* below(directory: string, entries: readonly Dirent[]): Generator<Named> {
    const present = new Set(entries.map(({ name }) => name))
    const parent = relative(release.directory, directory)
    const isAbove = parent.startsWith('..')
    const nameOf = (base: string) => (isAbove ? relative(release.directory, join(directory, base)) : join(parent, base))
    for (const file of built.filesWithout(parent, present))
      if (!isExempt(file)) yield [file, { kind: 'deleted', stamp: 'deleted' }]
    for (const base of present) {
      const [path, name] = [`${directory}/${base}`, nameOf(base)]
      const stats = ifReadable(() => lstatSync(path))
      if (stats === undefined || (!isInside(release.directory, path) && isExempt(name))) continue
      if (stats.isDirectory()) yield* directoryEntries(path, name)
      else if (stats.isSymbolicLink()) yield* linkEntries(release, name, stats)
      else if (stats.isFile() && !processFile.test(name)) yield* fileEntries({ path, name, stats }, built)
    }
  }

  function* directoryEntries(path: string, name: string): Generator<Named> {
    const entries = entriesOf(path)
    const isOwn = !isInside(release.directory, path)
    if (isOwn && hasMark(entries, cacheMarks)) return
    if (isOwn && hasMark(entries, databaseMarks)) {
      const times = [...below(path, entries)].flatMap(([, entry]) => ('mtimeMs' in entry ? entry.mtimeMs : []))
      const mtimeMs = times.reduce((a, b) => Math.max(a, b), 0)
      if (times.length > 0) yield [name, { kind: 'database', stamp: databaseStamp, mtimeMs }]
      return
    }
    if (isOwn && !built.hasDirectory(name)) yield [name, { kind: 'directory', stamp: 'directory' }]
    yield* below(path, entries)
  }

  const app = appOf(release.path)
  return below(app, entriesOf(app))
}

function linkEntries(release: BuiltRelease, name: string, stats: Stats): readonly Named[] {
  const path = join(release.directory, name)
  const isShared = release.sources.rule.shared.some((one) => resolve(release.directory, one) === path)
  const text = ifReadable(() => readlinkSync(path))
  // The inventory has no links.
  if (text === undefined || (!isShared && stats.mtimeMs <= release.builtAtMs)) return []
  const target = isAbsolute(text) && isInside(text, appOf(release.path)) ? relative(dirname(path), text) || '.' : text
  return [[name, { kind: 'link', stamp: `link ${target}`, target }]]
}

function fileEntries(
  { path, name, stats }: { readonly path: string; readonly name: string; readonly stats: Stats },
  built: BuiltFiles,
): readonly Named[] {
  const suffix = journalSuffixes.find((one) => name.endsWith(one))
  if (suffix && isDatabaseFile(path.slice(0, -suffix.length))) return []
  const isChanged = !built.isUnchanged(name, stats)
  if (!isDatabaseFile(path, stats))
    return isChanged ? [[name, { kind: 'file', stamp: stampOfFile(stats), mtimeMs: stats.mtimeMs }]] : []
  // The changes to a database may all be in its journal.
  const journals = journalSuffixes.flatMap((one) => {
    const journal = lstatSync(path + one, { throwIfNoEntry: false })
    return journal && !built.isUnchanged(name + one, journal) ? journal.mtimeMs : []
  })
  const mtimeMs = Math.max(stats.mtimeMs, ...journals)
  return isChanged || journals.length > 0 ? [[name, { kind: 'database', stamp: databaseStamp, mtimeMs }]] : []
}

/** A new file may get the inode number of a deleted one, so its time of creation is part of its identity. */
export function stampOfFile({ ino, birthtimeMs, size, mtimeMs }: Stats): string {
  return `${ino}@${birthtimeMs} ${size} ${mtimeMs}`
}

/** Returns the identity in the stamp of a file, and the kind of any other entry. */
export function identityIn(stamp: string | undefined): string | undefined {
  return stamp?.split(' ', 1)[0]
}

/** A file of SQLite is a whole number of pages, whose size is a multiple of this. */
const smallestPageBytes = 512

function isDatabaseFile(path: string, stats = ifReadable(() => lstatSync(path))): boolean {
  if (!stats?.isFile()) return false
  const hasName = isDatabase(path) && !journalSuffixes.some((suffix) => path.endsWith(suffix))
  return hasName || (stats.size > 0 && stats.size % smallestPageBytes === 0 && isSqlite(path))
}

/** Whether a file has the header of SQLite (sqlite.org/fileformat.html), or is empty, as a database without tables is. */
export function isSqlite(path: string): boolean {
  const expected = Buffer.from('SQLite format 3\0')
  const matches = ifReadable(() => {
    const header = Buffer.alloc(expected.length)
    const descriptor = openSync(path, 'r')
    try {
      return readSync(descriptor, header) === 0 || header.equals(expected)
    } finally {
      closeSync(descriptor)
    }
  })
  return matches === true
}
