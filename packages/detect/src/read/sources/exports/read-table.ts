import { finished } from 'node:stream'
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
  for await (const { cells, line } of parseRows(chunks, path, delimiter)) {
    if (header === undefined) {
      if (cells.length < maxHeaderLength && isHeader(cells)) header = cells
      else if (++titleRows >= maxRowsBeforeHeader) break
      continue
    }
    const record = { json: objectOf(header, cells), origin: `${path}, line ${line}`, mayHaveDecimalComma }
    const fits = fitsHeader(cells, header, mayHaveDecimalComma ? undefined : usualCells)
    if (fits) usualCells = Math.max(usualCells ?? 0, cells.length)
    if (fits || isAnnotation(context.cellsOf(record.json))) yield record
    else context.rejectRow(record.origin, `has ${cells.length} cells, but the header has ${header.length}`)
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

interface ParsedRow {
  readonly cells: readonly string[]
  readonly line: number
}

async function* parseRows(chunks: AsyncIterable<string>, path: string, delimiter: string): AsyncGenerator<ParsedRow> {
  const rows: ParsedRow[] = []
  let lastLine = 0
  let pendingLength = 0
  const parser = parse({
    delimiter,
    record_delimiter: ['\r\n', '\n', '\r'],
    relax_column_count: true,
    skip_empty_lines: true,
    skip_records_with_empty_values: true,
    trim: true,
    on_record(cells, { lines }) {
      rows.push({ cells, line: lines })
      lastLine = lines
      pendingLength = 0
      return null
    },
  })
  const outcome = new Promise((resolve) => finished(parser.resume(), resolve))
  for await (const chunk of chunks) {
    pendingLength += chunk.length
    const error = await new Promise((resolve) => parser.write(chunk, resolve))
    yield* rows.splice(0)
    if (error) throw error
    if (pendingLength > maxRowMebibytes * mebibyte || parser.info.lines - lastLine > maxRowLines)
      throw limitExceeded(
        `${path}, line ${lastLine + 1}`,
        `${maxRowMebibytes} MiB or a million lines for one row of a table`,
      )
  }
  parser.end()
  const error = await outcome
  if (error) throw error
  yield* rows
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
