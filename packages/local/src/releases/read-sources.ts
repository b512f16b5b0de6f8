import { lstatSync, readlinkSync, type Stats } from 'node:fs'
import { dirname, relative, resolve } from 'node:path'
import { systemCode } from '@windlass/errors/describe-error'
import { isSigningKey } from '../code/find-keys.ts'
import { type CodeChange, codeChanges } from '../code/manifest.ts'
import { stampOf } from '../code/read-code.ts'
import { fileAt, hashSource, ifReadable, isExecutable, isInside, realDirectory, upFrom } from '../files/file-facts.ts'
import type { Home } from '../files/home.ts'
import type { SourceFile, SourceRule, Sources } from '../state/release-directories.ts'
import { forbiddenPaths, listSources, sourcesRefused } from './list-sources.ts'

export interface PresentSources {
  readonly sources: Sources
  /** The signing keys that were left out, although the stack file does not declare them. */
  readonly keys: readonly string[]
}

/** Hashes the sources as they are on disk. Files that are unchanged since `known` are not read. Throws `LOCAL_SOURCES_REFUSED`. */
export async function readSources(home: Home, rule: SourceRule, known?: Sources): Promise<PresentSources> {
  const { directory, shared } = rule
  const paths = listSources(home, rule)
  const sharedPaths = shared.map((name) => resolve(directory, name))
  const all = [...paths, ...sharedPaths]
  const root = upFrom(directory).find((above) => all.every((path) => isInside(path, above))) ?? '/'
  const isForbidden = forbiddenPaths(home, rule)
  const files = new Map<string, SourceFile>()
  const links = new Map<string, string>()
  const keys: string[] = []
  for (const path of paths) {
    const name = relative(directory, path)
    const entry = ifReadable(() => lstatSync(path))
    const stats = entry?.isSymbolicLink() ? fileAt(path) : entry
    if (entry?.isSymbolicLink()) {
      if (isForbidden(realDirectory(path))) continue
      const target = resolve(dirname(path), readlinkSync(path))
      // A link to any other file is copied as a file, because its target may change.
      if (stats === undefined || paths.includes(target) || sharedPaths.some((place) => isInside(target, place))) {
        if (!isInside(target, root)) throw linkLeavesSources(path, target)
        links.set(name, relative(dirname(path), target) || '.')
        continue
      }
    }
    if (!stats?.isFile()) continue
    const before = known?.files[name]
    if (before?.stamp === stampOf(stats)) files.set(name, before)
    else if (isSigningKey(path)) keys.push(name)
    else files.set(name, await describeFile(path, stats))
  }
  const subdirectory = relative(root, directory)
  return { sources: { rule, files: Object.fromEntries(files), links: Object.fromEntries(links), subdirectory }, keys }
}

function linkLeavesSources(path: string, target: string): Error {
  return sourcesRefused(
    `${path} is a link to ${target}, which is outside the sources.`,
    'If it is code, add the target to `files`. If it is data, list the link under `shared`.',
  )
}

async function describeFile(path: string, stats: Stats): Promise<SourceFile> {
  try {
    return { hash: await hashSource(path, stats), isExecutable: isExecutable(stats), stamp: stampOf(stats) }
  } catch (error) {
    throw sourcesRefused(
      `The source file ${path} cannot be read (${systemCode(error)}).`,
      'Make it readable, or list it in .gitignore.',
    )
  }
}

/** Lists the files and links in which two versions of the sources differ. */
export function sourceChanges(from: Sources, to: Sources): readonly CodeChange[] {
  return codeChanges(from, to, () => false)
}

/** Returns the absolute paths of the sources that differ on disk from a known version. */
export async function editedSources(home: Home, known: Sources): Promise<readonly string[]> {
  const { sources } = await readSources(home, known.rule, known)
  return sourceChanges(known, sources).map(({ path }) => resolve(known.rule.directory, path))
}
