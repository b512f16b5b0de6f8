import { existsSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { packageIn } from '../code/named-files.ts'
import { isInside, upFrom } from '../files/file-facts.ts'
import { appOf, type BuiltRelease } from '../state/release-directories.ts'
import { isWorkspaceRoot } from './workspace.ts'

/* A build is inside the project if no directory outside could be written. These functions find out what it takes from there. */

/** Lists the dependencies of a release that Node.js finds only above its directory. */
export function borrowedDependencies(release: BuiltRelease): readonly string[] {
  return Object.keys(Object(packageIn(release.directory)['dependencies'])).filter((name) => isBorrowed(release, name))
}

/** Returns the workspace outside a release that its package manager would find, and then work in. */
export function reachedWorkspace({ path, directory }: BuiltRelease): string | undefined {
  const root = upFrom(directory).find(isWorkspaceRoot)
  return root === undefined || isInside(root, appOf(path)) ? undefined : root
}

function isBorrowed({ path, directory }: BuiltRelease, name: string): boolean {
  const holder = upFrom(directory).find((above) => existsSync(join(above, 'node_modules', name)))
  return holder !== undefined && isInside(dirname(appOf(path)), holder)
}
