import { existsSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import type { ProcessSet } from '@windlass/target/process-set'
import { isScript } from '../code/file-kinds.ts'
import { packageIn } from '../code/named-files.ts'
import { ifReadable, isInside, upFrom } from '../files/file-facts.ts'
import { appOf, type BuiltRelease, externalDirectoryOf } from '../state/release-directories.ts'
import { dependenciesIn, isWorkspaceRoot } from './workspace.ts'

/* Version 0.3.0 kept release directories inside the project. These functions find out what such a release takes from there. */

const importedPackage = /\b(?:from|import|require)\s*\(?\s*['"]((?:@[\w.-]+\/)?\w[\w.-]*)['"/]/g
const packageManagers = /\b(pnpm|yarn|bun)\b/g
const installCommand = /\b(npm|pnpm|yarn|bun)\b.* (ci|i|install|focus)\b|\byarn( --\S+)*$/

/** Lists the dependencies of a release that Node.js finds only above its directory. */
export function borrowedDependencies(release: BuiltRelease): readonly string[] {
  return Object.keys(Object(packageIn(release.directory)['dependencies'])).filter((name) => isBorrowed(release, name))
}

/** Returns the workspace outside a release that its package manager would find, and then work in. */
export function reachedWorkspace({ path, directory }: BuiltRelease): string | undefined {
  const root = upFrom(directory).find(isWorkspaceRoot)
  return root === undefined || isInside(root, appOf(path)) ? undefined : root
}

/** Whether the next build of a component must stay in the project, because it needs the packages that are installed there. */
export function needsCheckout(last: BuiltRelease, set: ProcessSet, isInWorkspace: boolean): boolean {
  if (externalDirectoryOf(last.path) !== undefined) return false
  const { directory, sources } = last
  const commands = (set.prepare ?? []).map((words) => words.join(' '))
  const installs = commands.some((command) => installCommand.test(command))
  // Every release keeps the `node` of the checkout.
  const isBorrowedTool = (tool: string) => tool !== 'node' && isBorrowed(last, `.bin/${tool}`)
  // An installation brings all tools but the package manager.
  if (installs && isInWorkspace) return (commands.join(' ').match(packageManagers) ?? []).some(isBorrowedTool)
  const hasPackages = existsSync(join(directory, 'node_modules'))
  const declared = dependenciesIn(sources.rule.directory).map(([name]) => name)
  // With `--filter`, pnpm has used the member in the checkout, whose packages are not above the release.
  if (reachedWorkspace(last) && !installs && !hasPackages && declared.length > 0) return true
  const scripts = Object.values(Object(packageIn(directory)['scripts']))
  const shellScripts = textsOf(last, (name) => name.endsWith('.sh'))
  const lines = [set.program, ...set.arguments, ...commands, ...scripts, ...shellScripts]
  if ([...new Set(lines.join(' ').match(/\w[\w-]*/g))].some(isBorrowedTool)) return true
  return [...declared, ...importedPackages(last)]
    .filter((name) => !(installs && declared.includes(name)))
    .some((name) => isBorrowed(last, name))
}

function textsOf({ directory, sources }: BuiltRelease, isWanted: (name: string) => boolean): readonly string[] {
  return Object.keys(sources.files)
    .filter(isWanted)
    .map((name) => ifReadable(() => readFileSync(join(directory, name), 'utf8')) ?? '')
}

function importedPackages(release: BuiltRelease): ReadonlySet<string> {
  const texts = textsOf(release, isScript)
  return new Set(texts.flatMap((text) => [...text.matchAll(importedPackage)].flatMap(([, name]) => name ?? [])))
}

function isBorrowed({ path, directory }: BuiltRelease, name: string): boolean {
  const holder = upFrom(directory).find((above) => existsSync(join(above, 'node_modules', name)))
  return holder !== undefined && isInside(dirname(appOf(path)), holder)
}
