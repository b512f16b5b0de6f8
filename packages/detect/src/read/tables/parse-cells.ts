import type { z } from 'zod'
import { addressSchema, hashSchema } from '../transactions/hex.ts'
import { plainValue } from '../transactions/plain-value.ts'
import { findChainId } from '../transactions/public-chains.ts'
import { counterSchema } from '../transactions/quantity.ts'
import { transactionJsonSchema } from '../transactions/transaction-json.ts'
import { correctTimestamp, isRoughTime, possibleOrders, timeHint } from '../transactions/written-time.ts'
import type { Cells } from './cells.ts'
import type { Column } from './columns.ts'
import { type Detail, noHeight, noTime } from './row.ts'

/** A problem in one row. The reader of the file adds its position. */
export class RowProblem extends Error {
  readonly hint: string

  constructor(message: string, hint = 'Export the table again, or correct this row.') {
    super(message)
    this.hint = hint
  }
}

/** Quotes the content of a cell for a message. */
export function quoted(value: unknown): string {
  return JSON.stringify(String(value).slice(0, 80))
}

/** @throws RowProblem if the cell is empty or invalid. */
export function parseCell<Value>(cells: Cells, column: Column, schema: z.ZodType<Value>): Value {
  const result = schema.safeParse(cells.get(column))
  if (result.success) return result.data
  const reason = cells.get(column) === undefined ? 'missing' : result.error.issues[0]?.message
  throw new RowProblem(`${cells.names[column] ?? column}: ${reason}`)
}

export function optionalAddress(cells: Cells, column: Column): string | null {
  return cells.get(column) === undefined ? null : parseCell(cells, column, addressSchema)
}

/** Returns the first of some columns that holds a position. */
export function indexIn(cells: Cells, ...columns: readonly Column[]): number | undefined {
  return columns.map((column) => Number(cells.get(column))).find(Number.isInteger)
}

/** Parses the block number and the time, which a table need not have. */
export function parsePlace(cells: Cells): Pick<Detail, 'height' | 'timestampSeconds'> {
  const [block, time] = [cells.get('height'), cells.get('time')]
  const height = block === undefined ? noHeight : counterSchema.safeParse(plainValue('blockNumber', block)).data
  if (height === undefined) throw new RowProblem(`${cells.names.height}: ${quoted(block)} is not a block number`)
  if (time === undefined) return { height, timestampSeconds: noTime }
  const seconds = transactionJsonSchema.shape.timestamp.safeParse(correctTimestamp(plainValue('timestamp', time), []))
  // Logs, receipts and blocks can do with the time of their transactions.
  if (!cells.has('from') && (!seconds.success || isRoughTime(time))) return { height, timestampSeconds: noTime }
  if (seconds.success) return { height, timestampSeconds: seconds.data }
  refuseDoubtfulDate(cells)
  throw new RowProblem(`${cells.names.time}: ${quoted(time)} is not an exact time`, timeHint)
}

/** @throws RowProblem if the time of a row is a date whose column has not shown whether the day or the month comes first. */
export function refuseDoubtfulDate(cells: Cells): void {
  const time = cells.peek('time')
  if (typeof time !== 'string' || possibleOrders(time)?.length !== 2) return
  throw new RowProblem(
    `${cells.names.time}: ${quoted(time)} may begin with its day or with its month`,
    'Pass --date-order dmy or --date-order mdy to a scan, or write dates as 2024-12-24.',
  )
}

/** Parses the columns that logs, receipts and transfers share. */
export function parseDetail(cells: Cells, file: string, origin: string): Detail {
  const caller = cells.has('callee') ? optionalAddress(cells, 'caller') : null
  return {
    ...parsePlace(cells),
    file,
    origin,
    hash: parseCell(cells, 'hash', hashSchema),
    chainId: findChainId(cells.get('chain')),
    transactionIndex: indexIn(cells, 'transactionIndex'),
    index: indexIn(cells, 'logIndex', 'transferIndex', 'index'),
    call: caller === null ? undefined : { from: caller, to: optionalAddress(cells, 'callee'), valueWei: 0n },
  }
}
