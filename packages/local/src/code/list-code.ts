import { globSync, realpathSync, type Stats } from 'node:fs'
import { basename, dirname, matchesGlob, relative, resolve } from 'node:path'
import {
  entriesOf,
  fileAt,
  ifReadable,
  inRealDirectory,
  isDirectory,
  isExecutable,
  isInside,
  realDirectory,
} from '../files/file-facts.ts'
import type { Home } from '../files/home.ts'
import { isDataByName, isSkippedName, isSource } from './file-kinds.ts'
import { linkedPackages } from './installed-packages.ts'
import type { CodeRule } from './manifest.ts'
import { namedFiles } from './named-files.ts'
import { walkDirectory } from './walk-directory.ts'
import type { WrittenFiles } from './written-files.ts'

/** Beyond these, only the files that a command names are followed. */
export const codeLimits = { files: 20_000, bytes: 512 * 2 ** 20 }
/** A larger file that is neither source code nor named counts as data. */
const largestUnnamedBytes = 16 * 2 ** 20

/** The code that a rule finds now, by absolute paths. */
export interface CodeListing {
  readonly files: Map<string, Stats>
  /** Links to directories, with their targets. */
  readonly links: Map<string, string>
  /** The directories that were read. */
  readonly directories: Set<string>
  /** Whether the directory exceeds {@link codeLimits}, and is left out. */
  readonly isTooLarge: boolean
}

/** Whether a path can be code at all. */
export function mayBeCode(home: Home, { excluded }: Pick<CodeRule, 'excluded'>): (path: string) => boolean {
  const { root: _, ...own } = home
  const places = [...excluded, ...Object.values(own)].map(inRealDirectory)
  return (path) => !isDataByName(path) && !places.some((place) => isInside(path, place))
}

/** The files that `files` names one by one: they are code, whatever else is known of them. */
export function declaredFiles(rule: CodeRule): ReadonlySet<string> {
  return new Set(entriesIn(rule).map((entry) => inRealDirectory(resolve(rule.directory, entry))))
}

/** Returns the paths and patterns that the user has listed. */
function entriesIn({ follows, listed = [] }: CodeRule): readonly string[] {
  return Array.isArray(follows) ? [...follows, ...listed] : listed
}

/** Lists the code of a program, except for files that are only found through imports. */
export function listCode(home: Home, rule: CodeRule, written: WrittenFiles): CodeListing {
  const { directory, command, follows } = rule
  const isAllowed = mayBeCode(home, rule)
  const listing = { files: new Map<string, Stats>(), links: new Map<string, string>(), directories: new Set<string>() }
  const declared = declaredFiles(rule)
  let bytes = 0

  const add = (path: string, how: 'named' | 'found'): void => {
    const isCandidate = isAllowed(path) && (declared.has(path) || !written.isAlwaysData(path))
    const stats = isCandidate ? fileAt(path) : undefined
    if (stats === undefined || (!declared.has(path) && written.isData(path))) return
    if (how === 'found' && stats.size > largestUnnamedBytes && !isSource(path, isExecutable(stats))) return
    if (how === 'found' && !listing.files.has(path)) bytes += stats.size
    listing.files.set(path, stats)
  }
  /** False as soon as the limits are exceeded. */
  const addDirectory = (root: string): boolean => {
    for (const { kind, path } of listing.directories.has(root) ? [] : walkDirectory(root)) {
      if (kind === 'directory') listing.directories.add(path)
      else if (kind === 'file') add(path, 'found')
      else addLink(path)
      if (listing.files.size + listing.directories.size > codeLimits.files || bytes > codeLimits.bytes) return false
    }
    return true
  }
  const addLink = (path: string): void => {
    const target = ifReadable(() => realpathSync(path))
    if (target !== undefined && isAllowed(path) && !written.isData(path)) listing.links.set(path, target)
  }

  const packages = follows === 'directory' ? linkedPackages(directory) : []
  for (const { link } of packages) addLink(link)
  const chosen = chosenBy(entriesIn(rule), directory)
  const roots =
    follows === 'directory' ? [directory, ...packages.map((one) => one.directory)] : chosen.filter(isDirectory)
  const isWithinLimits = (places: readonly string[]) => places.map(realDirectory).every(addDirectory)
  const isTooLarge = !isWithinLimits(roots) || (follows === 'directory' && !isWithinLimits(furtherRoots(rule, listing)))
  if (isTooLarge) for (const collection of Object.values(listing)) collection.clear()
  const named = Array.isArray(follows) && !isTooLarge ? [] : namedFiles(command, directory)
  for (const path of [...named, ...chosen.map(inRealDirectory)]) add(path, 'named')
  if (Array.isArray(follows)) leaveOut(listing.files, follows, directory)
  return { ...listing, isTooLarge }
}

/**
 * Directories with code that a walk does not reach: ignored ones with a file that the command names, such as `dist`, those behind
 * links, and those of the program's search path.
 */
function furtherRoots(
  { command, directory, modules = [] }: CodeRule,
  { links }: Pick<CodeListing, 'links'>,
): readonly string[] {
  const named = namedFiles(command, directory).filter((path) => isSource(path) && isInside(path, directory))
  const hasSources = (path: string) => entriesOf(path).some((entry) => entry.isFile() && isSource(entry.name))
  const linked = [...links.values()].filter((target) => !isInside(directory, target) && hasSources(target))
  return [...named.map(dirname), ...linked, ...modules.filter(isDirectory)]
}

/** The files and directories that the entries of `files` name or match. */
export function chosenBy(entries: readonly string[], directory: string): readonly string[] {
  return entries
    .filter((entry) => !entry.startsWith('!'))
    .flatMap((entry) => {
      const path = resolve(directory, entry)
      if (fileAt(path) || isDirectory(path)) return [path]
      const exclude = (name: string) => isSkippedName(basename(name))
      return globSync(entry, { cwd: directory, exclude }).map((match) => resolve(directory, match))
    })
}

/** Removes what the entries that begin with `!` match. */
function leaveOut(files: Map<string, Stats>, entries: readonly string[], directory: string): void {
  for (const entry of entries.filter((one) => one.startsWith('!'))) {
    const place = resolve(directory, entry.slice(1))
    const pattern = relative(directory, place)
    for (const path of files.keys())
      if (isInside(path, place) || matchesGlob(relative(directory, path), pattern)) files.delete(path)
  }
}
