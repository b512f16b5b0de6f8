import { lstatSync, mkdirSync, symlinkSync } from 'node:fs'
import { dirname, extname, resolve } from 'node:path'
import { deleteOwnEntry } from '@windlass/data/own-files'
import { CodedError } from '@windlass/errors/coded-error'
import { isInside } from '../files/file-facts.ts'
import type { Home } from '../files/home.ts'
import type { Launch } from '../state/desired-set.ts'
import {
  type BuiltRelease,
  readBuiltRelease,
  releasePath,
  runsFromRelease,
  type SourceRule,
} from '../state/release-directories.ts'
import { placeLink } from './place-files.ts'
import { readWrittenEntries } from './written-entries.ts'

/**
 * Links the shared paths of a release to those in the user's directory. A missing one is created as a directory, unless its name has
 * an extension: a program can create a file through a link, but not a directory.
 */
export function linkSharedPaths(releaseDirectory: string, { directory, shared }: SourceRule): void {
  const targets = shared.map((name) => resolve(directory, name))
  for (const name of shared) {
    const [link, target] = [resolve(releaseDirectory, name), resolve(directory, name)]
    const isFile = extname(name) !== '' && !name.endsWith('/')
    if (!lstatSync(target, { throwIfNoEntry: false })) mkdirSync(isFile ? dirname(target) : target, { recursive: true })
    if (targets.some((other) => other !== target && isInside(target, other))) continue
    // A program may have replaced the link with its data.
    if (lstatSync(link, { throwIfNoEntry: false })?.isSymbolicLink() === false) continue
    deleteOwnEntry(link)
    mkdirSync(dirname(link), { recursive: true })
    symlinkSync(target, link)
  }
}

/** Adapts the links that a release was given to paths that only other releases share, after the project has moved. */
export function followCarriedLinks(release: BuiltRelease, follow: (target: string) => string): void {
  for (const [name, entry] of readWrittenEntries(release, release.sources.rule))
    if (entry.kind === 'link' && follow(entry.target) !== entry.target)
      placeLink(follow(entry.target), resolve(release.directory, name))
}

/**
 * Creates the links that a program or the user has removed from a release, so that it does not start without its data.
 * Throws `LOCAL_BUILD_MISSING` if the whole release directory is gone.
 */
export function restoreSharedLinks(home: Home, id: string, launch: Launch): void {
  if (!runsFromRelease(launch)) return
  const release = readBuiltRelease(releasePath(home, id, launch.content))
  if (release === undefined)
    throw new CodedError('LOCAL_BUILD_MISSING', 'its release directory is missing; `windlass deploy` builds it again', {
      hint: 'Run `windlass up` or `windlass deploy`.',
    })
  const { directory, sources } = release
  const isMissing = (name: string) => !lstatSync(resolve(directory, name), { throwIfNoEntry: false })
  if (sources.rule.shared.some(isMissing)) linkSharedPaths(directory, sources.rule)
}
