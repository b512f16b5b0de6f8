import { existsSync, lstatSync, mkdirSync, readdirSync, readFileSync, renameSync, statfsSync } from 'node:fs'
import { join } from 'node:path'
import { carry } from './carry.ts'
import { deleteStaged, filesBelow, ownFileTest } from './node-files.ts'
import { DataProblem, type DataResult, type DataTask, type NodeFiles } from './task.ts'

/** Measures one directory of a node, which may run meanwhile. */
export function measure({ directory, name, heightFile }: Extract<DataTask, { kind: 'measure' }>): DataResult {
  const { bavail, bsize } = statfsSync(directory)
  const bytes = filesBelow(join(directory, name)).reduce((sum, { stats }) => sum + stats.blocks * 512, 0)
  const kept = keptVersions(directory, name)
  const heightOf = (version: string) => (heightFile ? heightIn(join(directory, version, heightFile)) : undefined)
  const keptHeight = kept.flatMap((version) => heightOf(version) ?? []).toSorted((a, b) => b - a)[0]
  return { measure: { bytes, freeBytes: bavail * bsize, hasKept: kept.length > 0, height: heightOf(name), keptHeight } }
}

function heightIn(file: string): number | undefined {
  const record = existsSync(file) ? readFileSync(file) : undefined
  return record && record.length >= 8 ? Number(record.readBigUInt64BE()) : undefined
}

/** Takes the database in one directory away from a stopped node, or gives it back. If that is cut short, it can be repeated. */
export function reset({ directory, name, how, files }: Extract<DataTask, { kind: 'reset' }>): void {
  const present = join(directory, name)
  const id = Date.now().toString(36)
  // Nothing is deleted through a link, which may lead to more than the database.
  const isLink = lstatSync(present, { throwIfNoEntry: false })?.isSymbolicLink()
  if (how === 'undo') {
    const kept = keptVersions(directory, name).at(-1)
    if (kept === undefined) throw new DataProblem(`The old data of ${name} was deleted.`, 'Run `windlass start`.')
    if (existsSync(present)) renameSync(present, `${present}.rejected-${id}`)
    renameSync(join(directory, kept), present)
  } else if (how === 'delete' && !isLink) deleteDatabase(present, files)
  else setDatabaseAside(present, `${present}.replaced-${id}`, files)
}

/** The directory is replaced by one with copies of the node's own files, such as its identity. */
function setDatabaseAside(present: string, aside: string, files: NodeFiles): void {
  const fresh = `${present}.fresh`
  if (databaseIn(present, files).length > 0) {
    deleteStaged(fresh)
    mkdirSync(fresh)
    carry({ kind: 'carry', directories: [{ from: present, to: fresh }], files, needsVote: false, onto: 'foreign' })
    renameSync(present, aside)
  }
  if (existsSync(fresh) && !existsSync(present)) renameSync(fresh, present)
}

/** The disk may be full, so nothing is copied. The directory is renamed meanwhile, so that no node starts on half a database. */
function deleteDatabase(present: string, files: NodeFiles): void {
  const aside = `${present}.deleted`
  if (existsSync(present)) {
    deleteStaged(aside)
    renameSync(present, aside)
  }
  for (const path of databaseIn(aside, files)) deleteStaged(join(aside, path))
  if (existsSync(aside)) renameSync(aside, present)
}

/** Lists the paths below `root` that neither are nor contain own files of the node. */
function databaseIn(root: string, files: NodeFiles): readonly string[] {
  const all = filesBelow(root).toArray()
  const own = all.filter(ownFileTest(root, files)).map(({ path }) => `${path}/`)
  return all.map(({ path }) => path).filter((path) => !own.some((kept) => kept.startsWith(`${path}/`)))
}

/** Lists the versions of a directory that resets have set aside, oldest first. */
function keptVersions(directory: string, name: string): readonly string[] {
  return readdirSync(directory)
    .toSorted()
    .filter((other) => other.startsWith(`${name}.replaced-`))
}
