import { getHeapStatistics } from 'node:v8'
import { CodedError } from '@windlass/errors/coded-error'
import { noHeight, type Row } from './row.ts'

/** This many rows take about 350 MB of memory, however the file is compressed. */
export const maxSortedRows = 300_000
/** A row takes up to 3 KB while it is joined. With a small heap, the limit must be reached before the process aborts. */
const maxRowsOfBlock = Math.min(1_000_000, Math.floor(getHeapStatistics().heap_size_limit / 3_000))

/**
 * Merges tables, and yields the rows of one block after the other. Rows without a block number come first.
 *
 * @throws CodedError `DETECT_BLOCK_INVALID` if too many rows would have to be kept in memory.
 */
export async function* groupByBlock(tables: readonly AsyncIterable<Row>[]): AsyncGenerator<readonly Row[]> {
  await using open = new AsyncDisposableStack()
  const cursors: { readonly rows: AsyncGenerator<Row, undefined>; next: Row | undefined }[] = []
  for (const table of tables) {
    const rows = open.use(inOrder(table))
    cursors.push({ rows, next: (await rows.next()).value })
  }
  while (true) {
    const [first] = cursors.flatMap(({ next }) => next ?? []).sort(byHeight)
    if (first === undefined) return
    const group: Row[] = []
    for (const cursor of cursors)
      for (; cursor.next?.height === first.height; cursor.next = (await cursor.rows.next()).value)
        if (group.push(cursor.next) > maxRowsOfBlock) throw tooManyRows(cursor.next)
    yield group
  }
}

/**
 * Sorts rows by block, because databases export them in any order. If there are too many, the earliest are yielded, and no
 * later row may come before them. If reading fails, yields the rows before the error first.
 */
async function* inOrder(rows: AsyncIterable<Row>): AsyncGenerator<Row, undefined> {
  const all: Row[] = []
  let size = 0
  let yieldedHeight = noHeight
  let failure: { readonly error: unknown } | undefined
  const readable = async function* () {
    try {
      yield* rows
    } catch (error) {
      failure = { error }
    }
  }
  for await (const row of readable()) {
    const earliest = size > maxSortedRows ? all.sort(byHeight).splice(0, Math.ceil(all.length / 10)) : []
    yieldedHeight = earliest.at(-1)?.height ?? yieldedHeight
    if (row.height < yieldedHeight) throw outOfOrder(row)
    for (const one of earliest) {
      size -= sizeOf(one)
      yield one
    }
    all.push(row)
    size += sizeOf(row)
  }
  // The sort is stable, so it would leave the rows of each block backwards.
  if (isNewestFirst(all)) all.reverse()
  all.sort(byHeight)
  // Each row is released as soon as it is read.
  for (let next = all.reverse().pop(); next !== undefined; next = all.pop()) yield next
  if (failure !== undefined) throw failure.error
}

function isNewestFirst(rows: readonly Row[]): boolean {
  const placeOf = ({ height, timestampSeconds }: Row) => (height === noHeight ? timestampSeconds : height)
  const [first, last] = [rows[0], rows.at(-1)]
  if (first === undefined || last === undefined || placeOf(first) <= placeOf(last)) return false
  return rows.every((row, index) => row.kind !== 'block' && placeOf(row) <= placeOf(rows[index - 1] ?? row))
}

function sizeOf(row: Row): number {
  return row.kind === 'block' ? Math.max(1, row.block.transactions.length) : 1
}

function byHeight(one: Row, other: Row): number {
  return Number(one.height - other.height)
}

function outOfOrder({ origin }: Row): CodedError {
  const message = `${origin} belongs to an earlier block, and a table of more than ${maxSortedRows.toLocaleString('en')} rows is too large to be sorted`
  return new CodedError('DETECT_BLOCK_INVALID', message, {
    hint: 'Sort the rows by block number, or by time if they have none, oldest first.',
  })
}

function tooManyRows({ origin, height }: Row): CodedError {
  const which = height === noHeight ? 'without a block number' : 'of one block'
  return new CodedError(
    'DETECT_BLOCK_INVALID',
    `${origin} exceeds the limit of ${maxRowsOfBlock.toLocaleString('en')} rows ${which}`,
    {
      hint: 'Sort the rows by time, oldest first, or export the block number of each row.',
    },
  )
}
