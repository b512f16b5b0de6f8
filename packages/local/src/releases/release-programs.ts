import { realpathSync } from 'node:fs'
import { basename, delimiter, dirname, isAbsolute, join } from 'node:path'
import { packageIn } from '../code/named-files.ts'
import { isInside, realDirectory, upFrom } from '../files/file-facts.ts'
import { findOnPath } from '../files/find-on-path.ts'
import type { Home } from '../files/home.ts'
import {
  appOf,
  type BuiltRelease,
  externalDirectoryOf,
  readBuiltRelease,
  releasePath,
} from '../state/release-directories.ts'

/* `npx` and package scripts put the programs of the checkout on the PATH that a release inherits. */

type Variables = Readonly<Record<string, string>>

const packagePrograms = '/node_modules/.bin'

type Release = Pick<BuiltRelease, 'path' | 'directory' | 'sources'>

/**
 * Adds the programs of a release's packages to a PATH, ahead of those of any other packages. The directories before those keep
 * their rank, so that a package does not replace the interpreter that the user has chosen. A release outside the project loses the
 * programs of the checkout, except for `node`.
 */
export function pathInRelease(inherited: string, release: Release): string {
  const app = appOf(release.path)
  const own = upFrom(release.directory)
    .filter((above) => isInside(above, app))
    .map((above) => join(above, packagePrograms))
  const hidden = externalDirectoryOf(release.path) === undefined ? [] : checkoutDirectories(release)
  const entries = inherited.split(delimiter)
  const first = entries.findIndex((entry) => entry.endsWith(packagePrograms))
  return entries
    .map((entry) => (isAbsolute(entry) && hidden.includes(realDirectory(entry)) ? nodeDirectoryFor(entry) : [entry]))
    .toSpliced(first === -1 ? entries.length : first, 0, own)
    .flat()
    .join(delimiter)
}

/** Lists the directories of package programs above the sources of a release and above its project. */
function checkoutDirectories({ path, sources }: Release): readonly string[] {
  return [...upFrom(sources.rule.directory), ...upFrom(path)].map((above) =>
    realDirectory(join(above, packagePrograms)),
  )
}

/** Returns the directory of the Node.js that is among these package programs, where Windlass itself installs one. */
function nodeDirectoryFor(programs: string): readonly string[] {
  const node = findOnPath('node', programs)
  if (node === undefined) return []
  const file = realpathSync(node)
  // pnpm writes a script instead of a link, and that script has started Windlass too.
  return [dirname(file === node ? process.execPath : file)]
}

/** Returns the variables that one version of a set inherits. The PATH of a release is never stored, so it restarts nothing. */
export function inheritedByVersion(
  home: Home,
  { id, inherited }: { readonly id: string; readonly inherited: Variables },
  content: string | undefined,
): Variables {
  const release = content === undefined ? undefined : readBuiltRelease(releasePath(home, id, content))
  const path = inherited['PATH']
  return release && path ? { ...inherited, PATH: pathInRelease(path, release) } : inherited
}

/** Lists the programs of a command that only the packages of the checkout have, or that it takes from there. */
export function checkoutPrograms(command: readonly string[], inherited: string, release: Release): readonly string[] {
  const directories = checkoutDirectories(release)
  const path = pathInRelease(inherited, release)
  return calledPrograms(command, release.directory)
    .filter((name) => name !== 'node' && !name.includes('/'))
    .flatMap((name) => findOnPath(name, path) ?? findOnPath(name, inherited) ?? [])
    .filter((file) => directories.includes(dirname(file)))
}

/** Lists the program of a command, and those of the shell line or the package script that it runs. */
function calledPrograms([program = '', ...words]: readonly string[], directory: string): readonly string[] {
  const programsOf = (line: unknown) =>
    typeof line === 'string'
      ? line.split(/[;&|\n]+/).flatMap((part) => /^\s*(?:exec\s+|\w+=\S*\s+)*(\S+)/.exec(part)?.[1] ?? [])
      : []
  if (/^(ba|da|z)?sh$/.test(basename(program))) return programsOf(words[1])
  if (!/^(npm|pnpm|yarn)$/.test(program)) return [program]
  const script = words.find((word) => word !== 'run' && !word.startsWith('-')) ?? ''
  return [program, ...programsOf(Object(packageIn(directory)['scripts'])[script])]
}
