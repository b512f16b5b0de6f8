import { type FileHandle, open, realpath, rename, stat, writeFile } from 'node:fs/promises'
import { equalsBytes } from '@ethereumjs/util'
import { deleteOwn } from '@windlass/data/own-files'
import { CodedError } from '@windlass/errors/coded-error'
import { mayFail } from '@windlass/errors/may-fail'
import { bytesToHex } from '../crypto/bytes-to-hex.ts'
import { decodeBlock } from '../ledger/encoding/block-encoding.ts'
import type { Ledger } from '../ledger/ledger.ts'

/** Larger lists are refused, because the file is then damaged or of another kind. */
const maxListBytes = 64 * 2 ** 20
const chunkBytes = 2 ** 20
/** Maximum length of the prefix that contains the length of a list. */
const maxPrefixBytes = 9

/** One RLP list of a file. */
export interface RlpItem {
  readonly encoded: Uint8Array
  /** Position of the first byte in the file; in its uncompressed content if it is compressed. */
  readonly position: number
}

/** Whether a file is compressed with gzip: like go-ethereum, Windlass goes by its name. */
function isCompressed(file: string): boolean {
  return file.endsWith('.gz')
}

/**
 * Reads the RLP lists of a file one by one, so that the file can be larger than memory.
 *
 * @throws CodedError `CHAIN_FILE_MALFORMED` with the position at which no list can be read.
 */
export async function* readRlpFile(file: string): AsyncGenerator<RlpItem> {
  const content = uncompressed(file)
  let position = 0
  let rest: Uint8Array = new Uint8Array()
  /** Reads on until `rest` has this many bytes or the file ends. */
  const fill = async (length: number): Promise<void> => {
    const parts = [rest]
    for (let size = rest.length; size < length; ) {
      const { value } = await content.next()
      if (value === undefined) break
      parts.push(value)
      size += value.length
    }
    if (parts.length > 1) rest = Buffer.concat(parts)
  }
  try {
    for (await fill(maxPrefixBytes); rest.length > 0; await fill(maxPrefixBytes)) {
      const place = `${file}, byte ${position}`
      const length = listLength(rest)
      if (length === undefined) throw malformedFile(`no RLP list starts at ${place}`)
      if (length > maxListBytes) throw malformedFile(`the list at ${place} claims ${length} bytes`)
      await fill(length)
      if (rest.length < length)
        throw malformedFile(`the file ends within the list at ${place}: expected ${length} bytes, found ${rest.length}`)
      yield { encoded: rest.subarray(0, length), position }
      rest = rest.subarray(length)
      position += length
    }
  } finally {
    await content.return(undefined)
  }
}

function malformedFile(message: string, cause?: unknown): CodedError {
  return new CodedError('CHAIN_FILE_MALFORMED', message, {
    hint: 'Export the chain again: the file must contain RLP lists. If it is compressed with gzip, its name must end in .gz.',
    cause,
  })
}

async function* uncompressed(file: string): AsyncGenerator<Uint8Array, undefined> {
  try {
    await using handle = await open(file)
    const stored = chunksOf(handle)
    yield* isCompressed(file) ? ReadableStream.from(stored).pipeThrough(new DecompressionStream('gzip')) : stored
  } catch (cause) {
    throw malformedFile(`cannot read ${file}`, cause)
  }
}

async function* chunksOf(handle: FileHandle): AsyncGenerator<Uint8Array<ArrayBuffer>> {
  for (;;) {
    const { bytesRead, buffer } = await handle.read(new Uint8Array(chunkBytes))
    if (bytesRead === 0) return
    yield buffer.subarray(0, bytesRead)
  }
}

/**
 * Returns the length of the RLP list that starts with these bytes, including its prefix; `undefined` if it is no list.
 */
function listLength(start: Uint8Array): number | undefined {
  const [prefix = 0] = start
  if (prefix < 0xc0) return undefined
  if (prefix < 0xf8) return 1 + prefix - 0xc0
  const lengthBytes = prefix - 0xf7
  if (start.length < 1 + lengthBytes) return undefined
  return 1 + lengthBytes + start.subarray(1, 1 + lengthBytes).reduce((sum, byte) => sum * 256 + byte, 0)
}

// An RLP chain file contains consecutive blocks, lowest first, in the format of other Ethereum clients.

/**
 * Imports all blocks of a chain file, and counts those that are new and those that the ledger already had. Those before
 * an invalid one stay imported, so that a corrected file continues.
 */
export async function importChainFile(options: {
  readonly ledger: Pick<Ledger, 'forks' | 'genesis' | 'importBlock'>
  readonly file: string
  readonly signal: AbortSignal
  readonly onBlock?: (height: bigint) => void
}) {
  const { ledger, file, signal, onBlock } = options
  let imported = 0
  let known = 0
  for await (const { encoded, position } of readRlpFile(file)) {
    signal.throwIfAborted()
    const block = decodeAt(ledger, encoded, `${file}, byte ${position}`)
    const name = `block ${block.header.number} (${bytesToHex(block.hash())})`
    // A block 0 of another chain would otherwise be refused for its seal, which genesis blocks do not have.
    if (block.header.number === 0n && !equalsBytes(block.hash(), ledger.genesis.hash()))
      throw refused(`${file} starts with another genesis: expected ${bytesToHex(ledger.genesis.hash())}, found ${name}`)
    const result = await ledger.importBlock({ block, source: 'sync' })
    if (result.state === 'refused')
      throw refused(`${name} of ${file} breaks the rule ${result.refusal.reason}: ${result.refusal.detail}`)
    if (result.state === 'orphan')
      throw refused(`${name} of ${file} follows an unknown block: ${bytesToHex(result.parentHash)}`)
    if (result.state === 'known') known++
    else imported++
    onBlock?.(block.header.number)
  }
  return { imported, known }
}

/**
 * Writes the canonical blocks `from` to `to` to a chain file, which replaces `file` once it is complete. A device or a
 * pipe is written to directly.
 */
export async function exportChainFile(options: {
  readonly ledger: Pick<Ledger, 'blockByNumber'>
  readonly file: string
  readonly from: bigint
  readonly to: bigint
  readonly signal: AbortSignal
}): Promise<void> {
  const { file } = options
  const blocks = encodedBlocks(options)
  const content = isCompressed(file) ? ReadableStream.from(blocks).pipeThrough(new CompressionStream('gzip')) : blocks
  const target = await realpath(file).catch(mayFail({ fallback: file }))
  if ((await stat(target).catch(mayFail()))?.isFile() === false) return writeFile(target, content)
  const partial = `${target}.${process.pid}.part`
  try {
    await writeFile(partial, content, { flush: true })
    await rename(partial, target)
  } finally {
    deleteOwn(partial)
  }
}

async function* encodedBlocks({ ledger, from, to, signal }: Parameters<typeof exportChainFile>[0]) {
  for (let height = from; height <= to; height++) {
    signal.throwIfAborted()
    const block = await ledger.blockByNumber(height)
    if (!block)
      throw new CodedError('CHAIN_BLOCK_MISSING', `block ${height} is not in the database`, {
        hint: 'Run `windlass node check` on the data directory.',
      })
    yield block.serialize()
  }
}

function decodeAt(ledger: Pick<Ledger, 'forks'>, encoded: Uint8Array, place: string) {
  try {
    return decodeBlock(encoded, ledger.forks)
  } catch (cause) {
    throw malformedFile(`cannot decode a block at ${place}`, cause)
  }
}

function refused(message: string): CodedError {
  return new CodedError('CHAIN_IMPORT_REFUSED', message, {
    hint: 'Import the file with the genesis file and the settings that its chain was created with.',
  })
}
