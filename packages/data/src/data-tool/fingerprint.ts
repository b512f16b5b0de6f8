import { createHash } from 'node:crypto'
import { filesBelow, matcherOf } from './node-files.ts'
import type { Fingerprint } from './task.ts'

/** Databases write these logs and statistics even while their writes are blocked. Not all of `*.log` is such: LevelDB keeps data there. */
const isDiagnostic = matcherOf(['diagnostic.data', 'mongod.log', 'pg_stat_tmp', 'postgresql-*.log', 'LOG'])

/** Summarises the names, sizes and modification times of all files, without reading any. */
export function fingerprint(directories: readonly string[]): Fingerprint {
  const hash = createHash('sha256')
  let newest = { path: '', mtimeMs: 0 }
  let oldestMs = Date.now()
  for (const directory of directories)
    for (const { path, stats } of filesBelow(directory)) {
      if (stats.isDirectory() || isDiagnostic(path)) continue
      hash.update(`${path}\0${stats.ino} ${stats.size} ${stats.mtimeMs}\0`)
      oldestMs = Math.min(oldestMs, stats.mtimeMs, stats.birthtimeMs || stats.mtimeMs)
      if (stats.mtimeMs > newest.mtimeMs) newest = { path, mtimeMs: stats.mtimeMs }
    }
  return { digest: hash.digest('hex'), newest, oldestMs }
}
