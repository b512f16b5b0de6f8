import { constants, zstdCompressSync, zstdDecompressSync } from 'node:zlib'
import { CodedError } from '@windlass/errors/coded-error'

const magic = 0x57_4c_50_53 // "WLPS"
const layoutVersion = 2
const startBytes = 12
const zstd = { params: { [constants.ZSTD_c_compressionLevel]: 1, [constants.ZSTD_c_checksumFlag]: 1 } }

/** The content of a snapshot. */
export interface SnapshotContent {
  /** The last block that can no longer be undone. */
  readonly settledBlock: number
  readonly regions: readonly { readonly name: string; readonly numbers: Float64Array }[]
  /** The undo log of each later block. */
  readonly journals: readonly { readonly block: number; readonly numbers: Float64Array }[]
}

/** Each part is compressed separately, which avoids a copy of the whole state. */
interface PartHeader {
  readonly length: number
  readonly compressedBytes: number
}

interface Header {
  readonly settledBlock: number
  readonly regions: readonly (PartHeader & { readonly name: string })[]
  readonly journals: readonly (PartHeader & { readonly block: number })[]
}

export function writeSnapshot({ settledBlock, regions, journals }: SnapshotContent): Uint8Array {
  const parts: Buffer[] = []
  const add = ({ buffer, byteOffset, byteLength, length }: Float64Array): PartHeader => {
    const part = zstdCompressSync(new Uint8Array(buffer, byteOffset, byteLength), zstd)
    parts.push(part)
    return { length, compressedBytes: part.length }
  }
  const header: Header = {
    settledBlock,
    regions: regions.map(({ name, numbers }) => ({ name, ...add(numbers) })),
    journals: journals.map(({ block, numbers }) => ({ block, ...add(numbers) })),
  }
  const text = zstdCompressSync(JSON.stringify(header), zstd)
  const start = Buffer.alloc(startBytes)
  start.writeUInt32LE(magic, 0)
  start.writeUInt32LE(layoutVersion, 4)
  start.writeUInt32LE(text.length, 8)
  return Buffer.concat([start, text, ...parts])
}

/** @throws CodedError `DETECT_SNAPSHOT_INVALID` if the snapshot is damaged or has another layout. */
export function readSnapshot(snapshot: Uint8Array): SnapshotContent {
  const bytes = Buffer.from(snapshot.buffer, snapshot.byteOffset, snapshot.byteLength)
  if (bytes.length < startBytes || bytes.readUInt32LE(0) !== magic) throw invalidSnapshot('it has another format')
  const version = bytes.readUInt32LE(4)
  if (version !== layoutVersion) throw invalidSnapshot(`it has layout ${version}, not ${layoutVersion}`)
  let at = startBytes
  const next = (length: number) => {
    at += length
    return zstdDecompressSync(bytes.subarray(at - length, at))
  }
  const read = ({ compressedBytes }: PartHeader) => {
    const { buffer, byteOffset, byteLength } = next(compressedBytes)
    // Copy the bytes if the offset is not a multiple of eight, as a Float64Array requires.
    return byteOffset % 8 === 0
      ? new Float64Array(buffer, byteOffset, byteLength / 8)
      : new Float64Array(buffer.slice(byteOffset, byteOffset + byteLength))
  }
  try {
    // The header needs no validation: zstd verifies its checksum.
    const { settledBlock, regions, journals }: Header = JSON.parse(next(bytes.readUInt32LE(8)).toString('utf8'))
    return {
      settledBlock,
      regions: regions.map(({ name, ...part }) => ({ name, numbers: read(part) })),
      journals: journals.map(({ block, ...part }) => ({ block, numbers: read(part) })),
    }
  } catch (cause) {
    throw invalidSnapshot('it is damaged', cause)
  }
}

export function invalidSnapshot(why: string, cause?: unknown): CodedError {
  return new CodedError('DETECT_SNAPSHOT_INVALID', `cannot restore the snapshot of the detector: ${why}`, {
    hint: 'Start with an empty history; the detector learns again what is normal.',
    cause,
  })
}

/** Returns the numbers of a region, if the snapshot has it. */
export function regionIn({ regions }: SnapshotContent, name: string): Float64Array | undefined {
  return regions.find((region) => region.name === name)?.numbers
}

/** Lists the used records of a stored table, if there is one. Each begins with the four numbers of its key. */
export function* recordsIn(table: Float64Array | undefined, fields: number): Generator<Float64Array> {
  if (table === undefined) return
  for (let at = 0; at < table.length; at += fields)
    if (table[at] !== 0 || table[at + 1] !== 0) yield table.subarray(at, at + fields)
}
