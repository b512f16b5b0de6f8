import { existsSync, mkdirSync, mkdtempSync, renameSync, statSync, writeFileSync } from 'node:fs'
import { homedir } from 'node:os'
import { basename, dirname, isAbsolute, join } from 'node:path'
import { deleteOwn } from '@windlass/data/own-files'
import { ifReadable, isSameDirectory, realDirectory } from '../files/file-facts.ts'
import type { Home } from '../files/home.ts'
import { runCommandSync } from '../run-command.ts'
import {
  type BuildLocation,
  listReleasePaths,
  locationFile,
  locationRecordOf,
  readLocation,
} from '../state/release-directories.ts'

/* Builds are kept outside the project, because package managers search upwards, and test runners and bundlers downwards. */

/** Returns the directory that holds the builds of all of a user's projects. */
export function buildsRootOf({ XDG_STATE_HOME = '', HOME }: Readonly<Record<string, string | undefined>>): string {
  const state = isAbsolute(XDG_STATE_HOME) ? XDG_STATE_HOME : join(HOME || homedir(), '.local/state')
  return join(state, 'windlass/releases')
}

/** Gives a release a new private directory below `root`, and returns its path. */
export function createLocation(release: string, root: string): string {
  mkdirSync(root, { recursive: true, mode: 0o700 })
  const directory = mkdtempSync(join(realDirectory(root), `${basename(dirname(release))}-`))
  recordLocation(release, directory)
  return directory
}

function recordLocation(release: string, directory: string): void {
  const owner = realDirectory(release)
  const location: BuildLocation = { version: 1, directory, owner, ownerInode: statSync(release).ino }
  // This file lets users find the builds of a project that they have deleted.
  writeFileSync(join(directory, 'owner'), `${owner}\n`)
  locationFile.write(locationRecordOf(release), location)
}

/** Lets a moved home keep its builds, and gives a copied home its own. A build that cannot be claimed counts as missing. */
export function claimBuilds(home: Home): void {
  for (const release of listReleasePaths(home)) ifReadable(() => claimBuild(release))
}

function claimBuild(release: string): void {
  const location = readLocation(release)
  if (location === undefined || isSameDirectory(location.owner, release)) return
  const { directory, owner, ownerInode } = location
  // A later claim would keep the links to the shared paths of the original.
  locationFile.remove(locationRecordOf(release))
  if (!existsSync(directory)) return
  if (!existsSync(owner) && statSync(release).ino === ownerInode) recordLocation(release, directory)
  else copyApp(directory, createLocation(release, dirname(directory)))
}

/** Unlike Node.js, `cp` keeps the exact times of files, by which the inventory recognises them. */
function copyApp(from: string, to: string): void {
  const partial = join(to, 'partial')
  if (runCommandSync(['cp', '-a', join(from, 'app'), partial]).state === 'succeeded')
    renameSync(partial, join(to, 'app'))
  else deleteOwn(partial)
}
