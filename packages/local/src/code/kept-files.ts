import { cpSync, existsSync, linkSync, mkdirSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { listFiles } from '../files/atomic-file.ts'
import type { Home } from '../files/home.ts'

/* Versions of files that would otherwise be lost. Only the user deletes them. */

const keptOf = (home: Home) => join(home.programs, 'kept')

/** Returns a new directory path for preserving the files of one run of a replica. `keepFile` creates it on first use. */
export function keepingPlace(home: Home, replica: string): string {
  return join(keptOf(home), `${replica}-${new Date().toISOString().replaceAll(':', '-')}`)
}

/** Preserves `file` as `name` in the directory `place`. Adds a numeric suffix instead of overwriting an earlier version. */
export function keepFile(file: string, place: string, name: string): void {
  const first = join(place, name.replaceAll('../', ''))
  let path = first
  for (let version = 2; existsSync(path); version++) path = `${first}.${version}`
  mkdirSync(dirname(path), { recursive: true, mode: 0o700 })
  try {
    linkSync(file, path)
  } catch {
    cpSync(file, path, { preserveTimestamps: true })
  }
}

export function keptPlaces(home: Home): readonly string[] {
  return listFiles(keptOf(home)).map((name) => join(keptOf(home), name))
}
