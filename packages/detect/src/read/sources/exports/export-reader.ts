import { stat } from 'node:fs/promises'
import { basename } from 'node:path'
import { CodedError, isCodedError } from '@windlass/errors/coded-error'
import { describeError } from '@windlass/errors/describe-error'
import { firstListed } from '@windlass/interfaces/wording'
import type { FileRecord } from '../../files/file-record.ts'
import type { Cells } from '../../tables/cells.ts'
import { usualMeanings } from '../../tables/column-mapping.ts'
import { ColumnStyles } from '../../tables/column-styles.ts'
import type { ExportContext } from '../../tables/export-context.ts'
import { joinBlocks } from '../../tables/join-blocks.ts'
import { RowProblem } from '../../tables/parse-cells.ts'
import { type Entity, entityOf, hasStatus, isAnnotation, parseRow } from '../../tables/parse-row.ts'
import type { Row } from '../../tables/row.ts'
import type { TableLayout } from '../../tables/table-layout.ts'
import { explorerMeaningOf } from '../../transactions/explorer-export.ts'
import { contentOf, fieldsIn } from '../../transactions/json-content.ts'
import { comparable, keysOfFields, meaningOf } from '../../transactions/known-fields.ts'
import type { Block } from '../../transactions/transaction.ts'
import type { SkippedFile } from '../block-paths.ts'
import { hasKnownColumns, readRecords } from './read-records.ts'

const mappingHint = `To tell a scan what a column holds, pass --column NAME=MEANING, with ${usualMeanings}.`
const mainTable = 'transactions'
/** More rows in a row without addresses are no totals, but a column that is misread. */
const maxAnnotations = 5

interface ExportReaderOptions {
  readonly context: ExportContext
  readonly reportsColumns: boolean
  readonly onSkipped: (skipped: SkippedFile) => void
  readonly signal: AbortSignal
}

/** Reads the files of one export, and assigns them to tables by their content. */
export class ExportReader {
  readonly #options: ExportReaderOptions
  #hasInvalidLog = false

  constructor(options: ExportReaderOptions) {
    this.#options = options
  }

  /** @throws CodedError `DETECT_BLOCKS_UNREADABLE` or `DETECT_BLOCK_INVALID` */
  async *blocks(files: readonly string[]): AsyncGenerator<Block> {
    const { context } = this.#options
    const tableNames: string[] = []
    for (const file of files) tableNames.push(files.length === 1 ? mainTable : await this.#tableOf(file))
    // With nothing to join, only one file at a time has to be in memory.
    if (tableNames.every((name) => name === mainTable)) {
      for (const file of files) yield* joinBlocks([this.#rows([file])], context)
      return
    }
    const tables = Map.groupBy(files, (_, index) => tableNames[index])
    yield* joinBlocks(
      [...tables.values()].map((parts) => this.#rows(parts)),
      context,
    )
  }

  /** Identifies the table of a file by its first record, which may also name the chain for the other tables. */
  async #tableOf(file: string): Promise<string> {
    const { context, signal } = this.#options
    try {
      for await (const { json } of this.#records(file)) {
        const cells = context.cellsOf(fieldsIn(json))
        const entity = entityOf(cells, context)
        context.observe(cells)
        if (entity === 'block' || entity === 'transaction' || entity === 'other') break
        return entity === 'transfer' ? Object.values(cells.names).join() : entity
      }
    } catch {
      // The error recurs when it is the turn of this file, after the blocks before it.
      signal.throwIfAborted()
    }
    return mainTable
  }

  /** Yields the records of a file, except for the rows of totals or units beside the real rows of a table. */
  async *#records(file: string): AsyncGenerator<FileRecord> {
    const { context, signal } = this.#options
    const annotations: FileRecord[] = []
    const skip = () => {
      for (const { origin } of annotations.splice(0))
        context.note(
          `rows without an address or a hash, such as totals or units, were skipped; the first is ${origin}`,
          { topic: 'annotations' },
        )
    }
    let hasRows = false
    for await (const record of unwrappedRecords(file, context, signal)) {
      const isInTable = record.mayHaveDecimalComma !== undefined
      if (isInTable && isAnnotation(context.cellsOf(fieldsIn(record.json)))) {
        if (annotations.push(record) > maxAnnotations) yield* annotations.splice(0)
        continue
      }
      hasRows = true
      skip()
      yield record
    }
    if (hasRows) skip()
    yield* annotations
  }

  async *#rows(files: readonly string[]): AsyncGenerator<Row> {
    const { context, onSkipped } = this.#options
    for (const file of files) {
      const styles = new ColumnStyles(context)
      const report = new TableReport()
      let reason: string | undefined = 'empty'
      for await (const record of styles.settled(this.#records(file))) {
        const cells = clearCellsOf(record, styles, context)
        if (cells === undefined) continue
        const entity = entityOf(cells, context)
        if (reason !== undefined) reason = entity === 'other' ? 'it has no transactions, transfers or logs' : undefined
        report.add(cells, entity)
        const row = this.#parse(cells, entity, file, record)
        if (row !== undefined) yield row
      }
      if (reason !== undefined) onSkipped({ file, reason })
      const reading = report.describe()
      if (reading !== undefined && this.#options.reportsColumns)
        context.note(`${basename(file)} was read as ${reading}`, { topic: reading })
    }
  }

  #parse(cells: Cells, entity: Entity, file: string, { origin, mayHaveDecimalComma }: FileRecord): Row | undefined {
    const { context, onSkipped } = this.#options
    context.seenTables.transactions ||= entity === 'transaction'
    if (entity === 'receipt') context.seenTables.receiptsWithStatus ||= hasStatus(cells, entity)
    else context.hasStatus ||= hasStatus(cells, entity)
    let isOfThisChain = false
    try {
      context.observe(cells)
      isOfThisChain = true
      return parseRow(cells, entity, { file, origin, mayHaveDecimalComma, context })
    } catch (error) {
      if (!(error instanceof RowProblem)) throw error
      const [problem, hint] = [`is not a valid ${entity}: ${error.message}`, hintOf(error)]
      // Another chain is a mistake in the settings, and no damage.
      if (!isOfThisChain)
        throw new CodedError('DETECT_BLOCK_INVALID', `${origin} ${problem}`, { hint, details: { origin } })
      // An invalid log must not keep a scan from analysing the transactions.
      if (entity !== 'log') context.rejectRow(origin, problem, hint)
      else if (!this.#hasInvalidLog) onSkipped({ file: origin, reason: `the first invalid log: ${error.message}` })
      this.#hasInvalidLog ||= entity === 'log'
      return undefined
    }
  }
}

function clearCellsOf(record: FileRecord, styles: ColumnStyles, context: ExportContext): Cells | undefined {
  try {
    return context.cellsOf(fieldsIn(styles.read(record)))
  } catch (error) {
    if (!(error instanceof RowProblem)) throw error
    context.rejectRow(record.origin, `is not a valid row: ${error.message}`, hintOf(error))
    return undefined
  }
}

function hintOf({ hint }: RowProblem): string {
  return hint.includes('--column') ? hint : `${hint} ${mappingHint}`
}

/** Yields the records of a file without their envelopes, and the items of lists separately. */
async function* unwrappedRecords(
  path: string,
  context: ExportContext,
  signal: AbortSignal,
): AsyncGenerator<FileRecord> {
  const isHeader = (row: readonly string[]) => hasKnownColumns(row, context.columns)
  try {
    for await (const record of readRecords(path, { isHeader, context, signal })) {
      const content = contentOf(record.json)
      if (!Array.isArray(content)) yield { ...record, json: content }
      else
        for (const [index, item] of content.entries())
          yield { json: contentOf(item), origin: `${record.origin} [${index}]` }
    }
  } catch (cause) {
    if (isCodedError(cause)) throw cause
    throw unreadable(path, `it is neither JSON nor Parquet nor a table: ${describeError(cause).message}`, cause)
  }
}

/** Returns whether a file is a spreadsheet, or starts with a record that has a hash and a sender. */
export async function mayHoldTransfers(path: string, context: ExportContext, signal: AbortSignal): Promise<boolean> {
  if (/\.(xlsx?|ods)$/i.test(path)) return true
  try {
    // Opening a pipe would wait for its writer.
    if (!(await stat(path)).isFile()) return false
    for await (const { json } of unwrappedRecords(path, context, signal)) {
      const cells = context.cellsOf(fieldsIn(json))
      return cells.has('hash') && cells.has('from')
    }
  } catch (error) {
    // Only a table has damaged rows.
    return isCodedError(error, 'DETECT_BLOCK_INVALID')
  }
  return false
}

export function unreadable(path: string, why: string, cause?: unknown): CodedError {
  return new CodedError('DETECT_BLOCKS_UNREADABLE', `cannot read blocks from ${path}: ${why}`, {
    hint: 'Use a file or folder of transactions, transfers or eth_getBlockByNumber responses, or mainnet-sample for the sample that ships with Windlass. A scan reads other column names with --column NAME=MEANING.',
    cause,
  })
}

/** Records with ever new keys must not fill the memory or the screen. */
const maxLayouts = 100
const maxListedColumns = 40

/** Collects how the rows of one file were read. */
class TableReport {
  readonly #entities = new Set<Entity>()
  readonly #layouts = new Set<TableLayout>()
  readonly #transactionLayouts = new Set<TableLayout>()

  /** Adds a row before it is parsed. */
  add(cells: Cells, entity: Entity): void {
    if (this.#layouts.size >= maxLayouts || entity === 'other' || Array.isArray(cells.fields.transactions)) return
    this.#entities.add(entity)
    this.#layouts.add(cells.layout)
    if (entity !== 'transaction' || this.#transactionLayouts.has(cells.layout)) return
    this.#transactionLayouts.add(cells.layout)
    markTransactionFields(cells)
  }

  /** Completes "FILE was read as". Returns `undefined` for a file of whole blocks, which is no table. */
  describe(): string | undefined {
    const layouts = [...this.#layouts]
    if (layouts.length === 0) return undefined
    const readAs = new Map(layouts.flatMap((layout) => [...layout.readAs]))
    const names = [...new Set(layouts.flatMap(({ header }) => header))]
    const read = names.flatMap((name) => {
      const meaning = readAs.get(name)
      if (meaning === undefined) return []
      return comparable(name) === comparable(meaning) ? printable(name) : `${printable(name)} as ${meaning}`
    })
    const ignored = names.filter((name) => !readAs.has(name)).map(printable)
    const exporter = layouts[0]?.exporter
    const entities = [...this.#entities].map((entity) => `${entity}s`).join(' and ')
    return `${exporter ? `${exporter.name}'s ` : ''}${entities}, with the columns: ${listed(read)}; ignored: ${listed(ignored)}`
  }
}

/** Marks the columns that the parser of transactions reads, which gets the whole record instead of single cells. */
function markTransactionFields({ layout, fields }: Cells): void {
  const keys = keysOfFields(fields)
  for (const name of layout.header) {
    const known = layout.knownAs(name)
    if (known === undefined) continue
    const meaning = meaningOf(known)
    const ofExplorer = layout.isOfExplorer ? explorerMeaningOf(known) : undefined
    if (ofExplorer !== undefined) layout.readAs.set(name, ofExplorer)
    else if (meaning.kind === 'field' && known === (keys.get(meaning.field) ?? known))
      layout.readAs.set(name, meaning.field === 'value' ? 'amount in base units' : meaning.field)
    else if (['blockhash', 'receipt'].includes(comparable(known))) layout.readAs.set(name, known)
  }
}

function printable(name: string): string {
  return /^[\w ().]{1,60}$/.test(name) ? name : JSON.stringify(name.slice(0, 60))
}

function listed(names: readonly string[]): string {
  return firstListed(names, maxListedColumns) || 'none'
}
