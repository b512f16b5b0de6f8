import { readlinkSync } from 'node:fs'
import { join } from 'node:path'
import { readFileIfPresent } from '../files/atomic-file.ts'
import { ifReadable, realDirectory } from '../files/file-facts.ts'

/**
 * Returns the variable with which the preset's PostgreSQL disregards the process number in a lock file that a power cut has left. It would
 * otherwise refuse to start while any process or thread of its user has that number. Its check of the shared memory still guards the data,
 * whereas deleting the file has races.
 */
export function staleLockVariables(dataDirectory: string): Readonly<Record<string, string>> {
  const cluster = join(dataDirectory, 'postgres')
  // A server in single-user mode writes its number with a minus sign.
  const [, pid] = /^-?(\d+)\n/.exec(ifReadable(() => readFileIfPresent(join(cluster, 'postmaster.pid'))) ?? '') ?? []
  if (pid === undefined || process.platform !== 'linux') return {}
  const isServer = ifReadable(() => readlinkSync(`/proc/${pid}/cwd`)) === realDirectory(cluster)
  return isServer ? {} : { PG_GRANDPARENT_PID: pid }
}
