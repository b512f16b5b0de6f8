import { existsSync, readFileSync } from 'node:fs'
import { homedir } from 'node:os'
import { dirname, join, relative } from 'node:path'
import ignore, { type Ignore } from 'ignore'
import { entriesOf, fileAt, ifReadable, upFrom } from '../files/file-facts.ts'
import { ignoreFiles, ignorePatterns } from '../images/ignore-patterns.ts'
import { isDataByName, isSkippedDirectory, isSkippedName } from './file-kinds.ts'

/** The patterns of one ignore file, and the directory that they are relative to. */
interface IgnoreRules {
  readonly base: string
  readonly patterns: Ignore
}

/** A walk finds files, links to anything else, and the directories that it enters. */
export interface Found {
  readonly kind: 'file' | 'link' | 'directory'
  readonly path: string
}

/**
 * Lists a directory without what Git ignores, or with `image` without what `.dockerignore` names. It enters neither ignored
 * directories nor links, and skips what it may not read. With `writes` it lists ignored logs and databases too.
 */
export function* walkDirectory(root: string, purpose: 'program' | 'image' | 'writes' = 'program'): Generator<Found> {
  const ofImage = purpose === 'image' ? imageIgnores(root) : undefined
  function* walk(directory: string, inherited: readonly IgnoreRules[]): Generator<Found> {
    const entries = entriesOf(directory)
    const names = new Set(entries.map(({ name }) => name))
    if (directory !== root && isSkippedDirectory(names)) return
    yield { kind: 'directory', path: directory }
    const hasRules = !ofImage && names.has('.gitignore')
    const rules = hasRules ? [...inherited, ...rulesIn(join(directory, '.gitignore'))] : inherited
    for (const entry of entries) {
      const path = `${directory}/${entry.name}`
      const isListed = purpose === 'writes' && entry.isFile() && isDataByName(path)
      const tested = entry.isDirectory() ? `${path}/` : path
      if (isSkippedName(entry.name) || (!isListed && (ofImage?.(tested) ?? isIgnored(rules, tested)))) continue
      if (entry.isDirectory()) yield* walk(path, rules)
      else if (entry.isFile()) yield { kind: 'file', path }
      else if (entry.isSymbolicLink()) yield { kind: fileAt(path) ? 'file' : 'link', path }
    }
  }
  yield* walk(root, ofImage ? [] : rulesAbove(root))
}

/** The last file with a matching pattern decides. */
function isIgnored(rules: readonly IgnoreRules[], path: string): boolean {
  for (let index = rules.length - 1; index >= 0; index--) {
    const { base, patterns } = rules[index] as IgnoreRules
    const { ignored, unignored } = patterns.test(path.slice(base.length).replace(/^\//, ''))
    if (ignored || unignored) return ignored
  }
  return false
}

/** The rules of the repository around a directory; none if they ignore the directory itself, as they do `dist`. */
function rulesAbove(directory: string): readonly IgnoreRules[] {
  const directories = upFrom(directory)
  const top = directories.findIndex((path) => existsSync(join(path, '.git')))
  const repository = directories[top]
  if (repository === undefined) return []
  const rules = [
    ...rulesIn(join(homedir(), '.config/git/ignore'), repository),
    ...rulesIn(join(repository, '.git/info/exclude'), repository),
    ...directories
      .slice(1, top + 1)
      .toReversed()
      .flatMap((path) => rulesIn(join(path, '.gitignore'))),
  ]
  return top > 0 && isIgnored(rules, `${directory}/`) ? [] : rules
}

function rulesIn(file: string, base = dirname(file)): readonly IgnoreRules[] {
  const text = ifReadable(() => readFileSync(file, 'utf8'))
  return text === undefined ? [] : [{ base, patterns: patternsOf(text) }]
}

/** Returns whether the image of a context lacks a path, and all that is below it. */
function imageIgnores(root: string): (path: string) => boolean {
  const [text = ''] = ignoreFiles.flatMap((name) => ifReadable(() => readFileSync(join(root, name), 'utf8')) ?? [])
  const { ignores, reachesInto } = ignorePatterns(text.split('\n'))
  return (path) => ignores(relative(root, path)) && !(path.endsWith('/') && reachesInto(relative(root, path)))
}

function patternsOf(text: string): Ignore {
  return ignore({ ignorecase: false, allowRelativePaths: true }).add(text.replace(/^\uFEFF/, ''))
}
