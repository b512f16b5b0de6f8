import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { deleteOwn } from '@windlass/data/own-files'
import {
  awaitedHeightFile,
  type ChainHead,
  chainHeadSchema,
  genesisHashFile,
  ledgerDirectory,
  reportedHeadFile,
  rescueNamePattern,
  vanishedHeadFile,
  vanishedHeadText,
} from '@windlass/interfaces/block-removal'
import { jsonIn } from '@windlass/interfaces/json-text'
import { listFiles } from '../files/atomic-file.ts'
import { entriesOf, ifReadable } from '../files/file-facts.ts'

/** Reads the head of Windlass's own node from its data directory; `undefined` for other data, and for a chain without blocks. */
export function chainHeadIn(dataDirectory: string): ChainHead | undefined {
  const read = (name: string) => readFileSync(join(dataDirectory, ledgerDirectory, name))
  try {
    const genesisHash = read(genesisHashFile).toString()
    const head = chainHeadSchema.parse({ genesisHash, height: Number(read(reportedHeadFile).readBigUInt64BE()) })
    return hasDatabase(dataDirectory) ? head : undefined
  } catch {
    return undefined
  }
}

/** Reads the head that a node still waits for, or else the one that it has. */
export function highestHeadIn(dataDirectory: string): ChainHead | undefined {
  const text = ifReadable(() => readFileSync(join(dataDirectory, vanishedHeadFile), 'utf8')) ?? ''
  return chainHeadSchema.safeParse(jsonIn(text)).data ?? chainHeadIn(dataDirectory)
}

/** Whether a node that starts in this directory would begin a new chain. */
export function lacksChain(dataDirectory: string): boolean {
  return !hasDatabase(dataDirectory) && !existsSync(join(dataDirectory, vanishedHeadFile))
}

/**
 * LevelDB always has a log, with its newest blocks, and a power cut only shortens that. It opens without a word if the log was
 * deleted, but the node refuses to start if only other files of the database are missing.
 */
function hasDatabase(dataDirectory: string): boolean {
  return ledgerFiles(dataDirectory).some((name) => /^\d+\.log$/.test(name))
}

/** Whether a ledger without a log still has tables, which hold its older blocks. */
export function hasOlderBlocks(dataDirectory: string): boolean {
  return ledgerFiles(dataDirectory).some((name) => name.endsWith('.ldb'))
}

function ledgerFiles(dataDirectory: string): readonly string[] {
  return ifReadable(() => listFiles(join(dataDirectory, ledgerDirectory))) ?? []
}

/** Lists the snapshots that a node has saved of deleted ledgers, in its data directory and beside it. */
export function rescueFilesOf(dataDirectory: string): readonly string[] {
  const named = (directory: string, prefix: string) =>
    entriesOf(directory)
      .filter(({ name }) => name.startsWith(prefix) && rescueNamePattern.test(name.slice(prefix.length)))
      .map(({ name }) => join(directory, name))
  return [...named(dataDirectory, ''), ...named(dirname(dataDirectory), `${basename(dataDirectory)}.`)]
}

/** Makes the node that starts in this directory produce no block until a peer has supplied a chain as high as `head`. */
export function awaitVanishedHead(dataDirectory: string, head: ChainHead): void {
  mkdirSync(dataDirectory, { recursive: true, mode: 0o700 })
  // This file may have outlasted the database, and says that an earlier wait has ended.
  deleteOwn(join(dataDirectory, ledgerDirectory, awaitedHeightFile))
  writeFileSync(join(dataDirectory, vanishedHeadFile), vanishedHeadText(head), { flush: true })
}
