import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import {
  type ChainHead,
  chainHeadSchema,
  genesisHashFile,
  ledgerDirectory,
  reportedHeadFile,
  vanishedHeadFile,
} from '@windlass/interfaces/block-removal'

/** Reads the head of Windlass's own node from its data directory; `undefined` for other data, and for a chain without blocks. */
export function chainHeadIn(dataDirectory: string): ChainHead | undefined {
  const read = (name: string) => readFileSync(join(dataDirectory, ledgerDirectory, name))
  try {
    const genesisHash = read(genesisHashFile).toString()
    return chainHeadSchema.parse({ genesisHash, height: Number(read(reportedHeadFile).readBigUInt64BE()) })
  } catch {
    return undefined
  }
}

/** Makes the node that starts in this directory produce no block until a peer has supplied a chain as high as `head`. */
export function awaitVanishedHead(dataDirectory: string, head: ChainHead): void {
  mkdirSync(dataDirectory, { recursive: true, mode: 0o700 })
  writeFileSync(join(dataDirectory, vanishedHeadFile), JSON.stringify(head), { flush: true })
}
