import { createHash } from 'node:crypto'
import { lstatSync, readFileSync, type Stats } from 'node:fs'
import { basename, dirname, join, relative } from 'node:path'
import { setImmediate as yieldToTimers } from 'node:timers/promises'
import { z } from 'zod'
import { entriesOf, fileAt, ifReadable } from '../files/file-facts.ts'
import { defineFile } from '../files/record-file.ts'
import { appOf, type BuiltRelease } from '../state/release-directories.ts'

const inventorySchema = z.object({
  version: z.literal(1),
  stamps: z.record(z.string(), z.string()),
  /** The SHA-256 of each file, except for packages and large files. */
  hashes: z.record(z.string(), z.string()).optional(),
})

const inventoryFile = defineFile({
  name: 'programs/releases/*/*/inventory.json',
  schema: inventorySchema,
  onDamage: 'refuse',
  spare: 'if-damaged-or-missing',
  loss: 'What the program has written in that build cannot be distinguished from the rest.',
  remedy: 'Move its data out of the build, and delete the record.',
})

const inventoryOf = (release: string) => join(release, 'inventory.json')

/** Interpreters and bundlers create these again. */
const cachePath = /(^|\/)(__pycache__|\.next\/cache|node_modules\/\.(cache|vite[^/]*))\//
/** Hardhat, forge, Ponder and Next.js generate these whenever they run. */
const compilerOutput =
  /(^|\/)(cache\/(\.hardhat-[\w-]+|compile-cache|solidity-files-cache)\.json|(ponder|next)-env\.d\.ts|generated\/schema\.graphql)$/

const packagePath = /(^|\/)(node_modules|site-packages)\//
const maxHashedBytes = 16 * 2 ** 20

/** Records every file that the build has left. */
export async function writeInventory(release: string): Promise<void> {
  const app = appOf(release)
  const stamps: [string, string][] = []
  const hashes: [string, string][] = []
  for await (const path of filesBelow(app)) {
    const name = path.slice(app.length + 1)
    const [stamp, hash] = [stampAt(path), packagePath.test(name) ? undefined : hashAt(path)]
    if (stamp) stamps.push([name, stamp])
    if (hash) hashes.push([name, hash])
  }
  inventoryFile.write(inventoryOf(release), {
    version: 1,
    stamps: Object.fromEntries(stamps),
    hashes: Object.fromEntries(hashes),
  })
}

function hashAt(path: string): string | undefined {
  if ((fileAt(path)?.size ?? 0) > maxHashedBytes) return undefined
  return ifReadable(() => createHash('sha256').update(readFileSync(path)).digest('hex'))
}

export function forgetInventory(release: string): void {
  inventoryFile.remove(inventoryOf(release))
}

/** Returns a test for the files that a program has created or changed in a release. No program has run in an incomplete one. */
export function writtenIn(release: string): (path: string) => boolean {
  const inventory = inventoryFile.read(inventoryOf(release))
  const prefixLength = appOf(release).length + 1
  return (path) => {
    const name = path.slice(prefixLength)
    if (inventory === undefined || cachePath.test(name) || compilerOutput.test(name)) return false
    const stamp = stampAt(path)
    return stamp !== undefined && !matchesStamp(stamp, inventory.stamps[name])
  }
}

/** Compares a stamp with the recorded one. `tar` rounds the times of files down to whole seconds. */
function matchesStamp(stamp: string, recorded: string | undefined): boolean {
  return stamp === recorded || stamp === recorded?.replace(/\d{3}(\.\d+)?$/, '000')
}

/** The files that a release had after its build. All names are relative to its working directory. */
export interface BuiltFiles {
  has(name: string): boolean
  /** Whether the build had files below this directory. */
  hasDirectory(name: string): boolean
  hashOf(name: string): string | undefined
  /** Whether a file has the content that the build gave it, even if it was written again. */
  isUnchanged(name: string, stats: Stats): boolean
  /** Lists the files below a directory that are gone if it has only the entries in `present`. */
  filesWithout(directory: string, present: ReadonlySet<string>): readonly string[]
}

/** Returns `undefined` if a release has no inventory. */
export function readBuiltFiles({ path, directory, sources }: BuiltRelease): BuiltFiles | undefined {
  const inventory = inventoryFile.read(inventoryOf(path))
  if (inventory === undefined) return undefined
  const { stamps, hashes = {} } = inventory
  const keyOf = (name: string) => join(sources.subdirectory, name)
  const children = childrenOf(Object.keys(stamps).filter((key) => !packagePath.test(key)))
  const has = (name: string) => Object.hasOwn(stamps, keyOf(name))
  const hashOf = (name: string) => (has(name) ? (hashes[keyOf(name)] ?? sources.files[name]?.hash) : undefined)
  const filesWithout: BuiltFiles['filesWithout'] = (parent, present) =>
    [...(children.get(keyOf(parent)) ?? [])]
      .filter((base) => !present.has(base))
      .map((base) => relative(directory, join(directory, parent, base)))
      .flatMap((name) => (has(name) ? name : filesWithout(name, new Set())))
  return {
    has,
    hasDirectory: (name) => children.has(keyOf(name)),
    hashOf,
    isUnchanged(name, stats) {
      if (!has(name)) return false
      const [recorded, hash] = [stamps[keyOf(name)], hashOf(name)]
      if (matchesStamp(stampOf(stats), recorded)) return true
      return (
        hash !== undefined && recorded?.startsWith(`${stats.size} `) === true && hashAt(join(directory, name)) === hash
      )
    },
    filesWithout,
  }
}

/** Returns the names in each directory that these relative paths lead through. */
function childrenOf(paths: readonly string[]): ReadonlyMap<string, ReadonlySet<string>> {
  const children = new Map<string, Set<string>>()
  for (const file of paths)
    for (let path = file; path !== '.'; path = dirname(path))
      children.set(dirname(path), (children.get(dirname(path)) ?? new Set<string>()).add(basename(path)))
  return children
}

/** Links and sockets hold no data, and have no stamp. The inode's change time is left out, because pnpm and uv add hard links. */
function stampAt(path: string): string | undefined {
  const stats = lstatSync(path, { throwIfNoEntry: false })
  return stats?.isFile() ? stampOf(stats) : undefined
}

const stampOf = ({ size, mtimeMs }: Stats) => `${size} ${mtimeMs}`

async function* filesBelow(root: string): AsyncGenerator<string> {
  const directories = [root]
  for (const directory of directories) {
    for (const entry of entriesOf(directory)) {
      if (entry.isFile()) yield `${directory}/${entry.name}`
      else if (entry.isDirectory()) directories.push(`${directory}/${entry.name}`)
    }
    // The lock of the release must be renewed meanwhile.
    await yieldToTimers()
  }
}
