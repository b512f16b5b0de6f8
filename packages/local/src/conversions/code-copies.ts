import { createHash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { dirname, join, relative } from 'node:path'
import { deleteOwn } from '@windlass/data/own-files'
import { CodedError } from '@windlass/errors/coded-error'
import { storeCode } from '../code/code-store.ts'
import { isSource } from '../code/file-kinds.ts'
import type { CodeFile, CodeRule, CodeVersion, Manifest } from '../code/manifest.ts'
import { listFiles } from '../files/atomic-file.ts'
import { entriesOf, fileAt, hashFile, ifReadable, isExecutable } from '../files/file-facts.ts'
import type { Home } from '../files/home.ts'
import { readReferringDocuments } from '../files/referring-documents.ts'
import type { Launch } from '../state/desired-set.ts'
import { formerPathsOf } from '../state/moves.ts'

/*
 * Format 3 stored each version as `programs/<content>/<absolute path>`, with links to everything beside the files.
 * Programs ran in these copies and wrote there, so a copy may hold the only version of their data.
 */

function copiesIn(home: Home): readonly string[] {
  return listFiles(home.programs).filter((name) => /^[0-9a-f]{64}$/.test(name))
}

/** The regular files below a directory, except for compiled Python. */
function filesBelow(directory: string): string[] {
  return entriesOf(directory).flatMap((entry) => {
    const path = join(directory, entry.name)
    if (entry.isDirectory()) return entry.name === '__pycache__' ? [] : filesBelow(path)
    return entry.isFile() ? [path] : []
  })
}

/** Whether a copy holds exactly what was stored: its name is the digest of that. */
function isUnchanged(home: Home, content: string): boolean {
  const files = filesBelow(join(home.programs, content)).toSorted()
  const hash = createHash('sha256')
  for (const file of files) {
    const bytes = ifReadable(() => readFileSync(file))
    if (bytes === undefined) return false
    hash.update(`${relative(dirname(files[0] ?? ''), file)}\0`).update(createHash('sha256').update(bytes).digest())
  }
  return hash.digest('hex') === content
}

/** The copies in which programs have written, each as the directory that holds all of its files. */
export function writtenCopies(home: Home): readonly string[] {
  return copiesIn(home)
    .filter((content) => !isUnchanged(home, content))
    .flatMap((content) => {
      const files = filesBelow(join(home.programs, content))
      let common = dirname(files[0] ?? '')
      while (!files.every((file) => file.startsWith(`${common}/`))) common = dirname(common)
      return files.length === 0 ? [] : [common]
    })
}

/** Deletes the unchanged copies that nothing refers to. */
export function pruneEarlierCopies(home: Home): void {
  for (const content of copiesIn(home))
    if (!readReferringDocuments(home).some((text) => text.includes(content)) && isUnchanged(home, content))
      deleteOwn(join(home.programs, content))
}

/**
 * The source code in a copy, as a manifest, with the directory to read it from; `undefined` if there is no such copy. Other
 * files there may be outdated data. `program` is as the release names it.
 */
export async function earlierCode(options: {
  readonly home: Home
  readonly content: string | undefined
  readonly rule: CodeRule
  readonly program: { readonly entry: string; readonly directory?: string | undefined }
}): Promise<{ readonly manifest: Manifest; readonly from: string } | undefined> {
  const { home, content, rule, program } = options
  if (content === undefined || !copiesIn(home).includes(content)) return undefined
  const root = join(home.programs, content)
  const copies = filesBelow(root)
  const directory = program.directory ?? dirname(program.entry)
  // A move rewrites the releases, but a copy keeps the paths of its time, because a program may still run in it.
  const from =
    formerPathsOf(home, directory)
      .map((former) => join(root, former))
      .find((former) => copies.some((copy) => copy.startsWith(`${former}/`))) ?? join(root, directory)
  const files: Record<string, CodeFile> = {}
  for (const copy of copies) {
    const stats = fileAt(copy)
    if (stats === undefined || !isSource(copy, isExecutable(stats))) continue
    files[relative(from, copy)] = { hash: await hashFile(copy), isExecutable: isExecutable(stats), stamp: '' }
  }
  return { manifest: { format: 4, rule: { ...rule, follows: Object.keys(files) }, files, links: {} }, from }
}

/** Puts the code of a version from its copy into the store, if it has a copy. Its program runs in `directory`. */
export async function storeEarlierCode(
  home: Home,
  version: CodeVersion,
  { launch, directory }: { readonly launch: Launch; readonly directory: string },
): Promise<Manifest | undefined> {
  const rule = { directory, command: [launch.entry, ...launch.arguments], follows: [], excluded: [] }
  const earlier = await earlierCode({ home, content: version.content, rule, program: launch })
  if (earlier === undefined) return undefined
  requireCodeInPlace(earlier.manifest)
  await storeCode(home, version, earlier)
  return earlier.manifest
}

/**
 * Throws `LOCAL_STATE_UNREADABLE` if stored code lies outside the directory of its program and replaces no file there either.
 * The program would then run its present code under the name of an earlier release.
 */
function requireCodeInPlace({ rule, files }: Manifest): void {
  const names = Object.keys(files)
  const [first] = names
  if (first === undefined || names.some((name) => !name.startsWith('../') || fileAt(join(rule.directory, name)))) return
  throw new CodedError(
    'LOCAL_STATE_UNREADABLE',
    `The code of this release was stored for ${join(rule.directory, first)}, but its program runs in ${rule.directory}.`,
    { hint: 'Put the files of that release into the directory of the program, and deploy them.' },
  )
}
