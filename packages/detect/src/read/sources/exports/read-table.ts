import { finished } from 'node:stream'
import { isCodedError } from '@windlass/errors/coded-error'
import { parse } from 'csv-parse'
import { type FileRecord, limitExceeded, mebibyte } from '../../files/file-record.ts'
import { isMissingValue } from '../../tables/columns.ts'
import type { ExportContext } from '../../tables/export-context.ts'
import { isAnnotation } from '../../tables/parse-row.ts'

/** Rows to search for the header, because a table may start with a title. */
const maxRowsBeforeHeader = 10
const maxHeaderLength = 65_536
const delimiters = [',', ';', '\t']
/** The limits apply to one row with the empty lines before it. */
export const maxRowMebibytes = 16
const maxRowLines = 2 ** 20

/** Returns whether a row is the header of a table. */
export type IsHeader = (row: readonly string[]) => boolean

interface TableOptions {
  readonly path: string
  /** The beginning of the text, which shows the delimiter. */
  readonly start: string
  readonly isHeader: IsHeader
  readonly context: ExportContext
}

/**
 * Yields the rows of a table that is separated by commas, semicolons or tabs.
 *
 * @throws Error if it is malformed or has no header, CodedError `DETECT_BLOCKS_UNREADABLE` for a row beyond the limits,
 *   or like {@link ExportContext.rejectRow}.
 */
export async function* readTable(chunks: AsyncIterable<string>, options: TableOptions): AsyncGenerator<FileRecord> {
  const { path, start, isHeader, context } = options
  const firstLines = start
    .trimStart()
    .slice(0, maxHeaderLength)
    .split(/[\r\n]+/, maxRowsBeforeHeader)
  const delimiter = delimiterOf(firstLines, isHeader)
  const mayHaveDecimalComma = delimiter !== ','
  let header: readonly string[] | undefined
  let titleRows = 0
  let usualCells: number | undefined
  for await (const row of parseRows(chunks, path, delimiter)) {
    const origin = `${path}, line ${row.line}`
    if ('error' in row) {
      if (header === undefined) throw row.error
      context.rejectRow(origin, 'has a quote that is misplaced or never closed')
      continue
    }
    const { cells } = row
    if (header === undefined) {
      if (cells.length < maxHeaderLength && isHeader(cells)) header = cells
      else if (++titleRows >= maxRowsBeforeHeader) break
      continue
    }
    const record = { json: objectOf(header, cells), origin, mayHaveDecimalComma }
    const fits = fitsHeader(cells, header, mayHaveDecimalComma ? undefined : usualCells)
    if (fits) usualCells = Math.max(usualCells ?? 0, cells.length)
    if (fits || isAnnotation(context.cellsOf(record.json))) yield record
    else context.rejectRow(origin, `has ${cells.length} cells, but the header has ${header.length}`)
  }
  if (header === undefined) throw new SyntaxError('its first rows have no header with known column names')
}

/** A number such as 400,000.50 without quotes, in a row whose cells are joined again. */
const splitNumber = /(^|,)-?[1-9]\d{0,2},\d{3}(\.\d+)?,/

/**
 * Returns whether a row has a cell for each named column, and only empty ones beyond the header.
 *
 * @param usualCells The most cells of an earlier row, if commas separate them.
 */
function fitsHeader(cells: readonly string[], header: readonly string[], usualCells: number | undefined): boolean {
  if (cells.length <= header.length) return header.slice(cells.length).every((name) => name === '')
  // If the last column is empty, the extra cell of a split number is empty too.
  if (cells.length > (usualCells ?? cells.length) && splitNumber.test(cells.join())) return false
  return cells.slice(header.length).every((cell) => cell === '')
}

/** A row has an error in place of its cells if one of its quotes is misplaced or never closed. */
type ParsedRow = { readonly line: number } & ({ readonly cells: readonly string[] } | { readonly error: unknown })

/** An open quote swallows the rows after it. So after an error, a new parser begins behind the line that has the quote. */
async function* parseRows(chunks: AsyncIterable<string>, path: string, delimiter: string): AsyncGenerator<ParsedRow> {
  let parser = createRowParser(path, delimiter, 0)
  async function* feed(chunk: string | undefined): AsyncGenerator<ParsedRow> {
    for (let error = await parser.write(chunk); ; ) {
      yield* parser.rows.splice(0)
      if (!error) return
      const { text, firstLine } = parser.unparsed()
      const quote = text.indexOf('"')
      const lineEnd = /\r\n?|\n/g
      lineEnd.lastIndex = quote
      const restStart = lineEnd.test(text) ? lineEnd.lastIndex : undefined
      if (quote < 0 || (restStart === undefined && isCodedError(error))) throw error
      const line = firstLine + text.slice(0, quote).split(lineEnd).length - 1
      // The end of the line, or the second half of its \r\n, may be in the next chunk.
      if (chunk !== undefined && (restStart ?? text.length) === text.length) return
      yield { line, error }
      parser = createRowParser(path, delimiter, line)
      error = await parser.write(text.slice(restStart ?? text.length))
      if (chunk === undefined) error ??= await parser.write(undefined)
    }
  }
  for await (const chunk of chunks) yield* feed(chunk)
  yield* feed(undefined)
}

/** Parses the text that follows the first `skippedLines` of a file, and keeps what is not yet part of a row. */
function createRowParser(path: string, delimiter: string, skippedLines: number) {
  const rows: ParsedRow[] = []
  const pending: Buffer[] = []
  let [droppedBytes, parsedBytes, writtenBytes, parsedLines] = [0, 0, 0, 0]
  let failure: unknown
  const parser = parse({
    delimiter,
    record_delimiter: ['\r\n', '\n', '\r'],
    relax_column_count: true,
    skip_empty_lines: true,
    skip_records_with_empty_values: true,
    trim: true,
    on_record(cells, { lines, bytes }) {
      rows.push({ cells, line: skippedLines + lines })
      parsedLines = lines
      parsedBytes = bytes
      return null
    },
  })
  const outcome = new Promise((resolve) => finished(parser.resume(), resolve))
  const firstLine = () => skippedLines + parsedLines + 1
  return {
    rows,
    /** Parses a chunk, or the end of the text. Returns the first error that the parser has had. */
    async write(chunk: string | undefined): Promise<unknown> {
      if (chunk === undefined) {
        if (!failure) parser.end()
        return failure ?? outcome
      }
      const bytes = Buffer.from(chunk)
      pending.push(bytes)
      writtenBytes += bytes.length
      failure ??= await new Promise((resolve) => parser.write(bytes, resolve))
      while (pending[0] && droppedBytes + pending[0].length <= parsedBytes) droppedBytes += pending.shift()?.length ?? 0
      if (writtenBytes - parsedBytes > maxRowMebibytes * mebibyte || parser.info.lines - parsedLines > maxRowLines)
        failure = limitExceeded(
          `${path}, line ${firstLine()}`,
          `${maxRowMebibytes} MiB or a million lines for one row of a table`,
        )
      return failure
    },
    unparsed: () => ({
      text: Buffer.concat(pending).toString('utf8', parsedBytes - droppedBytes),
      firstLine: firstLine(),
    }),
  }
}

/** Converts a row to an object, with `null` for missing values. */
function objectOf(header: readonly string[], row: readonly string[]): Record<string, string | null> {
  return Object.fromEntries(
    header.map((name, column) => {
      const cell = row[column] ?? ''
      return [name, isMissingValue(cell) ? null : cell]
    }),
  )
}

/** What separates the names of the columns. In other languages, a comma is part of a number. */
function delimiterOf(lines: readonly string[], isHeader: IsHeader): string {
  for (const text of lines) {
    const rows = delimiters.map((delimiter) => ({ delimiter, names: text.split(delimiter).map(withoutQuotes) }))
    const headers = rows.filter(({ names }) => isHeader(names))
    headers.sort((one, other) => other.names.length - one.names.length)
    if (headers[0] !== undefined) return headers[0].delimiter
  }
  return ','
}

function withoutQuotes(name: string): string {
  return name.trim().replace(/^"(.*)"$/, '$1')
}
