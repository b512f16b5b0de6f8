import { type FileHandle, open } from 'node:fs/promises'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { brotliDecompressSync, gunzipSync, zstdDecompressSync } from 'node:zlib'
import { CodedError, isCodedError } from '@windlass/errors/coded-error'
import { describeError } from '@windlass/errors/describe-error'
import {
  type AsyncBuffer,
  type Compressors,
  type FileMetaData,
  parquetMetadataAsync,
  parquetReadObjects,
} from 'hyparquet'
import { limitExceeded, mebibyte } from '../../files/file-record.ts'
import { meaningOf } from '../../transactions/known-fields.ts'

const magic = Buffer.from('PAR1')

/** A row group is decoded as a whole. */
const maxGroupMebibytes = 1_024
const maxGroupRows = 5_000_000
const rowsPerTurn = 1_000
/** The size of eight bit-packed values of 32 bits. */
const paddingBytes = 32

/** Loads the codecs only for Parquet files, because that takes 0.1 s. */
async function loadCompressors(path: string): Promise<Compressors> {
  const { compressors } = await import('hyparquet-compressors')
  const codecs: Compressors = {
    ...compressors,
    // Node.js is several times as fast as the codecs in JavaScript.
    GZIP: (input, length) => gunzipSync(input, { maxOutputLength: length + 1 }),
    ZSTD: (input, length) => zstdDecompressSync(input, { maxOutputLength: length + 1 }),
    BROTLI: (input, length) => brotliDecompressSync(input, { maxOutputLength: length + 1 }),
  }
  return Object.fromEntries(
    Object.entries(codecs).map(([name, decompress]) => [
      name,
      (input: Uint8Array, length: number) => {
        if (length > maxGroupMebibytes * mebibyte) throw groupTooLarge(path)
        // The LZ4 codec fails on an empty page, which is the dictionary of a column without values.
        return padded(length === 0 ? new Uint8Array() : decompress(input, length))
      },
    ]),
  )
}

/**
 * Appends zeros to a page. Polars, which cryo uses, omits the unused values of the last bit-packed group, but hyparquet
 * reads them. It compares `length` with the page header and reads up to `byteLength`, so only the latter grows.
 */
function padded(page: Uint8Array): Uint8Array {
  const bytes = new Uint8Array(page.length + paddingBytes)
  bytes.set(page)
  return Object.defineProperty(bytes, 'length', { value: page.length })
}

function undecodable(path: string, cause: unknown): Error {
  return new CodedError(
    'DETECT_BLOCKS_UNREADABLE',
    `cannot decode the Parquet file ${path}: ${describeError(cause).message}`,
    {
      hint: "Export it again with compression, or as CSV. cryo's uncompressed Parquet is not supported.",
      cause,
    },
  )
}

function groupTooLarge(path: string): Error {
  return limitExceeded(path, `${maxGroupMebibytes} MiB or ${maxGroupRows.toLocaleString('en')} rows for one row group`)
}

const secondsOf = (ms: bigint) => Number(ms) / 1000
const parsers = {
  timestampFromMilliseconds: secondsOf,
  timestampFromMicroseconds: (time: bigint) => secondsOf(time / 1_000n),
  timestampFromNanoseconds: (time: bigint) => secondsOf(time / 1_000_000n),
}

export async function isParquet(path: string): Promise<boolean> {
  await using file = await open(path)
  const { buffer, bytesRead } = await file.read(Buffer.alloc(magic.length), 0, magic.length, 0)
  return bytesRead === magic.length && buffer.equals(magic)
}

/**
 * Yields the rows of a Parquet file with JSON values: large integers as decimal strings, bytes as 0x and hex digits,
 * times in seconds.
 */
export async function* readParquet(path: string, signal?: AbortSignal): AsyncGenerator<Record<string, unknown>> {
  await using handle = await open(path)
  const file = await bufferOf(handle)
  const { metadata, decimals } = withExactDecimals(await parquetMetadataAsync(file))
  for (const group of metadata.row_groups)
    if (group.num_rows > maxGroupRows || group.total_byte_size > maxGroupMebibytes * mebibyte) throw groupTooLarge(path)
  const compressors = await loadCompressors(path)
  let rowStart = 0
  for (const { num_rows: rows } of metadata.row_groups) {
    const rowEnd = rowStart + Number(rows)
    const options = { file, metadata, rowStart, rowEnd, compressors, parsers, utf8: false }
    const objects = await parquetReadObjects(options).catch((cause: unknown) => {
      throw isCodedError(cause) ? cause : undecodable(path, cause)
    })
    for (const [index, row] of objects.entries()) {
      if (index % rowsPerTurn === 0) await nextTurn(undefined, { signal })
      yield Object.fromEntries(
        Object.entries(row).map(([name, value]) => {
          const scale = decimals.get(name)
          return [name, scale === undefined ? plainValue(value, name) : decimalOf(value, scale)]
        }),
      )
    }
    rowStart = rowEnd
  }
}

async function bufferOf(handle: FileHandle): Promise<AsyncBuffer> {
  const { size } = await handle.stat()
  return {
    byteLength: size,
    async slice(start, end = size) {
      const bytes = new Uint8Array(end - start)
      await handle.read(bytes, 0, bytes.length, start)
      return bytes.buffer
    },
  }
}

/**
 * Removes the decimal type from the metadata, so that raw integers are read: hyparquet converts decimals to
 * floating-point numbers, which would round amounts in wei.
 */
function withExactDecimals(metadata: FileMetaData): {
  readonly metadata: FileMetaData
  /** Number of decimal places of each decimal column. */
  readonly decimals: ReadonlyMap<string, number>
} {
  const decimals = new Map<string, number>()
  const schema = metadata.schema.map((element) => {
    const isDecimal = element.converted_type === 'DECIMAL' || element.logical_type?.type === 'DECIMAL'
    if (!isDecimal) return element
    decimals.set(element.name, element.scale ?? 0)
    const { converted_type: _type, logical_type: _logical, ...plain } = element
    return plain
  })
  return { metadata: { ...metadata, schema }, decimals }
}

/** Formats a decimal exactly, without trailing zeros. */
function decimalOf(value: unknown, scale: number): string | null {
  if (value === null || value === undefined) return null
  const stored =
    value instanceof Uint8Array
      ? BigInt.asIntN(8 * value.length, BigInt(`0x${Buffer.from(value).toString('hex') || '0'}`))
      : BigInt(value as number | bigint)
  const unit = 10n ** BigInt(scale)
  const rest = stored % unit
  if (rest === 0n) return `${stored / unit}`
  const digits = `${rest < 0n ? -rest : rest}`.padStart(scale, '0').replace(/0+$/, '')
  return `${stored < 0n && stored > -unit ? '-' : ''}${stored / unit}.${digits}`
}

const hexFields = ['hash', 'from', 'to', 'input']
const hexColumn = /^(topic\d|(contract_|token_)?address|erc20|erc721|action_(from|to))$/

function plainValue(value: unknown, name: string): unknown {
  if (value === undefined) return null
  if (typeof value === 'bigint') return `${value}`
  if (typeof value === 'number')
    return Number.isInteger(value) && !Number.isSafeInteger(value) ? `${BigInt(value)}` : value
  if (!(value instanceof Uint8Array)) return value
  const hex = Buffer.from(value).toString('hex')
  const text = Buffer.from(value).toString('latin1')
  const meaning = meaningOf(name)
  // The bytes of an address or hash may happen to be letters.
  const isHex = meaning.kind === 'field' ? hexFields.includes(meaning.field) : hexColumn.test(name)
  if (isHex && !text.startsWith('0x')) return `0x${hex}`
  // Many writers do not mark strings as such.
  return /^[\x20-\x7e]*$/.test(text) ? text : `0x${hex}`
}
