import { lstatSync } from 'node:fs'
import { join, relative } from 'node:path'
import { setImmediate as yieldToTimers } from 'node:timers/promises'
import { z } from 'zod'
import { entriesOf } from '../files/file-facts.ts'
import { defineFile } from '../files/record-file.ts'
import { appOf, type BuiltRelease } from '../state/release-directories.ts'

const inventorySchema = z.object({ version: z.literal(1), stamps: z.record(z.string(), z.string()) })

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

/** `forge script` needs these to resume a broadcast. They are kept like other written files, but need no advice. */
const scriptCache = /(^|\/)cache\/.+\.sol\/.+\.json$/

/** Records every file that the build has left. */
export async function writeInventory(release: string): Promise<void> {
  const app = appOf(release)
  const stamps = (await filesBelow(app)).map((path) => [path.slice(app.length + 1), stampAt(path)])
  inventoryFile.write(inventoryOf(release), { version: 1, stamps: Object.fromEntries(stamps) })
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

/** Lists what a program has written in its release outside `node_modules`, relative to its working directory. */
export async function listWritten({ path, directory }: BuiltRelease): Promise<readonly string[]> {
  const files = await filesBelow(appOf(path), 'node_modules')
  return files
    .filter(writtenIn(path))
    .map((file) => relative(directory, file))
    .filter((name) => !scriptCache.test(name))
}

/** Links and sockets hold no data, and have no stamp. The inode's change time is left out, because pnpm and uv add hard links. */
function stampAt(path: string): string | undefined {
  const stats = lstatSync(path, { throwIfNoEntry: false })
  return stats?.isFile() ? `${stats.size} ${stats.mtimeMs}` : undefined
}

async function filesBelow(root: string, skippedName?: string): Promise<readonly string[]> {
  const files: string[] = []
  const directories = [root]
  for (const directory of directories) {
    for (const entry of entriesOf(directory)) {
      if (entry.isFile()) files.push(`${directory}/${entry.name}`)
      else if (entry.isDirectory() && entry.name !== skippedName) directories.push(`${directory}/${entry.name}`)
    }
    // The lock of the release must be renewed meanwhile.
    await yieldToTimers()
  }
  return files
}
