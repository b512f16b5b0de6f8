import { open } from 'node:fs/promises'
import { pipeline } from 'node:stream'
import { createGunzip } from 'node:zlib'
import { type FileRecord, limitExceeded, mebibyte } from '../../files/file-record.ts'
import { type ColumnMapping, mappedMeaning } from '../../tables/column-mapping.ts'
import { isKnownColumn } from '../../tables/columns.ts'
import { JsonRecords } from './json-records.ts'
import { isParquet, readParquet } from './read-parquet.ts'
import { type IsHeader, maxRowMebibytes, readTable } from './read-table.ts'

/**
 * Yields the objects in a file: a JSON value or array, JSON Lines, Parquet, or a table separated by commas, semicolons
 * or tabs. The content determines the format, because JSON Lines are often named `.json`.
 *
 * @throws Error if the file has another format, CodedError `DETECT_BLOCKS_UNREADABLE` if it exceeds a limit.
 */
export async function* readRecords(
  path: string,
  {
    isHeader = hasKnownColumns,
    signal,
  }: { readonly isHeader?: IsHeader; readonly signal?: AbortSignal | undefined } = {},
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
  if (!/^[[{]/.test(start.trimStart())) return yield* readTable(chunks, { path, start, isHeader })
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

/** Yields the chunks of a text file, plain or with gzip. Its byte-order mark determines the encoding. */
async function* readText(path: string, signal?: AbortSignal): AsyncGenerator<string> {
  await using file = await open(path)
  const { buffer: start } = await file.read(Buffer.alloc(2), 0, 2, 0)
  const stored = file.createReadStream({ highWaterMark: chunkBytes })
  // Check the content and not the name: browsers decompress some downloads but keep `.gz`.
  // The loop below receives the errors of the pipeline.
  const bytes = start.equals(gzipMagic) ? pipeline(stored, createGunzip({ chunkSize: chunkBytes }), () => {}) : stored
  let decoder: InstanceType<typeof TextDecoder> | undefined
  for await (const chunk of bytes) {
    signal?.throwIfAborted()
    decoder ??= new TextDecoder(encodingOf(chunk))
    yield decoder.decode(chunk, { stream: true })
  }
  if (decoder !== undefined) yield decoder.decode()
}

function encodingOf([first, second]: Uint8Array): string {
  if (first === 0xff && second === 0xfe) return 'utf-16le'
  return first === 0xfe && second === 0xff ? 'utf-16be' : 'utf-8'
}
