import { maxSortedRows } from './order-rows.ts'
import { noHeight, noTime, type Row } from './row.ts'

/** A table with more rows is streamed if possible, because joining it at once takes about three times the memory. */
const largeTableRows = 100_000

interface ReadAhead {
  /** All rows of the table, including those that were read ahead. */
  readonly rows: AsyncIterable<Row>
  /** Whether the rows have times but no block numbers, and either fit into memory or have been in order so far. */
  readonly canStreamByTime: boolean
  readonly isLarge: boolean
}

/** Reads the start of a table to find out whether it can be streamed in order of time. An error recurs in `rows`, at its place. */
export async function readAhead(table: AsyncGenerator<Row>): Promise<ReadAhead> {
  const start: Row[] = []
  let hasOnlyTimes = true
  let isOrdered = true
  let failure: { readonly error: unknown } | undefined
  try {
    while (hasOnlyTimes && start.length <= maxSortedRows) {
      const { done, value: row } = await table.next()
      if (done) break
      hasOnlyTimes = row.height === noHeight && row.timestampSeconds !== noTime
      isOrdered &&= row.timestampSeconds >= (start.at(-1)?.timestampSeconds ?? noTime)
      start.push(row)
    }
  } catch (error) {
    failure = { error }
  }

  async function* allRows(): AsyncGenerator<Row> {
    // Each row is released as soon as it is read.
    for (let row = start.reverse().pop(); row !== undefined; row = start.pop()) yield row
    if (failure !== undefined) throw failure.error
    yield* table
  }
  const canBeSorted = start.length <= maxSortedRows
  const isLarge = start.length > largeTableRows
  return { rows: allRows(), canStreamByTime: hasOnlyTimes && (isOrdered || canBeSorted), isLarge }
}
