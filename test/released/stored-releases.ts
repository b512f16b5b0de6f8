import { readdirSync } from 'node:fs'
import { join } from 'node:path'

const folder = join(import.meta.dirname, 'fixtures')

/** Lists the commits of the releases whose stored data is kept for these tests. */
export function storedReleases(): string[] {
  return readdirSync(folder).filter((name) => /^[0-9a-f]+$/.test(name))
}

/** Returns the path of a file that a release has left. */
export function storedFile(commit: string, name: string): string {
  return join(folder, commit, name)
}
