import { open } from 'node:fs/promises'
import { pipeline } from 'node:stream'
import { createGunzip } from 'node:zlib'
import { decoderFor } from '@windlass/interfaces/decode-text'
import { type FileRecord, limitExceeded, mebibyte } from '../../files/file-record.ts'
import { type ColumnMapping, mappedMeaning } from '../../tables/column-mapping.ts'
import { isKnownColumn } from '../../tables/columns.ts'
import { ExportContext } from '../../tables/export-context.ts'
import { JsonRecords } from './json-records.ts'
import { isParquet, readParquet } from './read-parquet.ts'
import { type IsHeader, maxRowMebibytes, readTable } from './read-table.ts'

interface RecordOptions {
  readonly isHeader?: IsHeader
  /** The context recognises rows of totals, and decides whether a damaged row is skipped. */
  readonly context?: ExportContext
  readonly signal?: AbortSignal | undefined
}

/**
 * Yields the objects in a file: a JSON value or array, JSON Lines, Parquet, or a table separated by commas, semicolons
 * or tabs. The content determines the format, because JSON Lines are often named `.json`.
 *
 * @throws Error if the file has another format, CodedError `DETECT_BLOCKS_UNREADABLE` if it exceeds a limit,
 *   `DETECT_BLOCK_INVALID` for a row with too many or too few cells, or a stray quote.
 */
export async function* readRecords(
  path: string,
  { isHeader = hasKnownColumns, context = new ExportContext({}), signal }: RecordOptions = {},
): AsyncGenerator<FileRecord> {
  if (await isParquet(path)) {
    let row = 0
    for await (const json of readParquet(path, signal)) yield { json, origin: `${path}, row ${++row}` }
    return
  }
  await using rest = readText(path, signal)
  const start = await readStart(rest, path)
  if (start === undefined) return
  const chunks = prepend(start, rest)
  if (!/^[[{]/.test(start.trimStart())) return yield* readTable(chunks, { path, start, isHeader, context })
  const records = new JsonRecords(path)
  for await (const chunk of chunks) yield* records.push(chunk)
  records.end()
}

/** Reads up to the first chunk that is not blank. Returns `undefined` if there is none. */
async function readStart(chunks: AsyncIterator<string>, path: string): Promise<string | undefined> {
  let start = ''
  for (let next = await chunks.next(); !next.done; next = await chunks.next()) {
    start += next.value
    if (next.value.trim() !== '') return start
    if (start.length > maxRowMebibytes * mebibyte)
      throw limitExceeded(path, `${maxRowMebibytes} MiB of leading white space`)
  }
  return undefined
}

async function* prepend(start: string, rest: AsyncIterable<string>): AsyncGenerator<string> {
  yield start
  yield* rest
}

/** Returns whether a row names at least two columns that are known, or that the user has mapped. */
export function hasKnownColumns(row: readonly string[], mapping?: ColumnMapping): boolean {
  return row.filter((name) => isKnownColumn(mappedMeaning(name, mapping) ?? name)).length > 1
}

const gzipMagic = Buffer.from([0x1f, 0x8b])
const chunkBytes = 128 * 1024

/** Yields the chunks of a text file, plain or with gzip. */
async function* readText(path: string, signal?: AbortSignal): AsyncGenerator<string> {
  await using file = await open(path)
  const { buffer: start } = await file.read(Buffer.alloc(2), 0, 2, 0)
  const stored = file.createReadStream({ highWaterMark: chunkBytes })
  // Check the content and not the name: browsers decompress some downloads but keep `.gz`.
  // The loop below receives the errors of the pipeline.
  const bytes = start.equals(gzipMagic) ? pipeline(stored, createGunzip({ chunkSize: chunkBytes }), () => {}) : stored
  let decoder: ReturnType<typeof decoderFor> | undefined
  for await (const chunk of bytes) {
    signal?.throwIfAborted()
    decoder ??= decoderFor(chunk)
    yield decoder.decode(chunk, { stream: true })
  }
  if (decoder !== undefined) yield decoder.decode()
}
