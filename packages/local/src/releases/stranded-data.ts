import { existsSync, lstatSync } from 'node:fs'
import { relative, resolve } from 'node:path'
import { CodedError } from '@windlass/errors/coded-error'
import { inRealDirectory, isInside, realDirectory } from '../files/file-facts.ts'
import type { Home } from '../files/home.ts'
import { appOf, type BuiltRelease, releasePath, releasesBeside } from '../state/release-directories.ts'
import { holdingReleases } from './file-holders.ts'
import type { PlannedBuild } from './plan-build.ts'

/* Finds shared data that a release does not see. */

/** A shared path whose link a program has replaced with its data, as when it saves by renaming a temporary file. */
interface ReplacedLink {
  readonly release: string
  readonly path: string
  /** The path in the user's directory, which now has older data. */
  readonly target: string
}

/** Lists the replaced links in the release directories beside `release`, except for those whose files are `carried`. */
export function replacedLinks(home: Home, release: string, carried: readonly BuiltRelease[]): readonly ReplacedLink[] {
  const left = releasesBeside(home, release).filter(({ path }) => !carried.some((one) => one.path === path))
  return left.flatMap(({ path: root, directory, sources: { rule } }) =>
    rule.shared
      .map((name) => ({ release: root, path: resolve(directory, name), target: resolve(rule.directory, name) }))
      .filter(({ path }) => lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink() === false)
      // A path within a shared directory has no link of its own.
      .filter(({ path }) => isInside(inRealDirectory(path), realDirectory(appOf(root)))),
  )
}

/** Lists the existing paths that later builds share, and that `release` does not link to. */
export function sharedOnlyLater(home: Home, release: BuiltRelease): readonly string[] {
  const targetsOf = ({ sources: { rule } }: BuiltRelease) => rule.shared.map((name) => resolve(rule.directory, name))
  const later = releasesBeside(home, release.path).filter(({ builtAtMs }) => builtAtMs > release.builtAtMs)
  const isLinked = (path: string) =>
    realDirectory(resolve(release.directory, relative(release.sources.rule.directory, path))) === realDirectory(path)
  return [...new Set(later.flatMap(targetsOf))].filter(
    (path) => existsSync(path) && !isLinked(path) && !targetsOf(release).some((own) => isInside(path, own)),
  )
}

/** Throws `LOCAL_DATA_LEFT_BEHIND` if a build would start without the data behind a replaced link. */
export function refuseReplacedLinks(home: Home, build: PlannedBuild): void {
  const { id, component, content, keepsFiles } = build
  const next = releasePath(home, id, content)
  const replaced = replacedLinks(home, next, keepsFiles ? holdingReleases(home, build) : []).filter(
    ({ release }) => release !== next,
  )
  if (replaced.length === 0) return
  const moves = replaced.map(({ path, target }) => `${path} to ${target}`).join(', and ')
  throw new CodedError(
    'LOCAL_DATA_LEFT_BEHIND',
    `Nothing was changed: ${component} has replaced the link to a shared file, so its next release would start with older data.`,
    {
      hint: `Run \`windlass stop ${component}\`, and move ${moves}. Then deploy, and run \`windlass start ${component}\`. To prevent this, keep the file in a shared directory or in WINDLASS_DATA_DIR.`,
      details: { component, paths: replaced.map(({ path }) => path) },
    },
  )
}
