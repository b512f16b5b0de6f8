import { basename, delimiter, dirname, join } from 'node:path'
import { packageIn } from '../code/named-files.ts'
import { isInside, upFrom } from '../files/file-facts.ts'
import { findOnPath } from '../files/find-on-path.ts'
import type { Home } from '../files/home.ts'
import { appOf, type BuiltRelease, readBuiltRelease, releasePath } from '../state/release-directories.ts'

/* `npx` and package scripts put the programs of the checkout on the PATH that a release inherits. */

type Variables = Readonly<Record<string, string>>

const packagePrograms = '/node_modules/.bin'

/**
 * Adds the programs of a release's packages to a PATH, ahead of those of any other packages. The directories before those keep
 * their rank, so that a package does not replace the interpreter that the user has chosen.
 */
export function pathInRelease(
  inherited: string,
  { path, directory }: Pick<BuiltRelease, 'path' | 'directory'>,
): string {
  const app = appOf(path)
  const own = upFrom(directory)
    .filter((above) => isInside(above, app))
    .map((above) => join(above, packagePrograms))
  const entries = inherited.split(delimiter)
  const first = entries.findIndex((entry) => entry.endsWith(packagePrograms))
  return entries.toSpliced(first === -1 ? entries.length : first, 0, ...own).join(delimiter)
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

/** Lists the programs of a command that come from the packages of the checkout. Windlass itself installs `node` there. */
export function checkoutPrograms(
  command: readonly string[],
  { path, directory, checkout }: Readonly<Record<'path' | 'directory' | 'checkout', string>>,
): readonly string[] {
  const directories = upFrom(checkout).map((above) => join(above, packagePrograms))
  return calledPrograms(command, directory)
    .filter((name) => name !== 'node' && !name.includes('/'))
    .flatMap((name) => findOnPath(name, path) ?? [])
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
