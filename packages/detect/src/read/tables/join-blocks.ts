import { CodedError } from '@windlass/errors/coded-error'
import type { Block, Transaction } from '../transactions/transaction.ts'
import type { ExportContext } from './export-context.ts'
import { inferCall, withDetails } from './join-transaction.ts'
import { groupByBlock, maxSortedRows } from './order-rows.ts'
import { type DetailRow, noHeight, noTime, type Row, rowsOfKind } from './row.ts'

const numberedTimes = 'the export has no block numbers, so its distinct times are numbered as blocks from 1'
export const missingTimeHint =
  'Name the column with the time with --column NAME=time, or put the table of blocks into the same folder and scan that folder.'

/**
 * Joins tables by block number and transaction hash, and yields their blocks in order.
 *
 * @throws CodedError `DETECT_BLOCK_INVALID`
 */
export async function* joinBlocks(
  tables: readonly AsyncGenerator<Row>[],
  context: ExportContext,
): AsyncGenerator<Block> {
  await using open = new AsyncDisposableStack()
  const started = await Array.fromAsync(tables, (table) => readAhead(open.use(table)))
  const isStreamed = started.every(({ canStreamByTime }) => canStreamByTime) && started.some(({ isLarge }) => isLarge)
  const rows = started.map((table) => table.rows)
  yield* isStreamed ? streamByTime(rows, context) : joinByHeight(rows, context)
}

/** Makes a block of all rows with the same time, without keeping the tables in memory. */
async function* streamByTime(tables: readonly AsyncIterable<Row>[], context: ExportContext): AsyncGenerator<Block> {
  context.note(numberedTimes)
  let height = 0n
  for await (const rows of groupByBlock(tables.map(withTimeAsHeight)))
    yield* blocksAt(++height, rows, context, { isBlockAssumed: true })
}

async function* withTimeAsHeight(rows: AsyncIterable<Row>): AsyncGenerator<Row> {
  for await (const row of rows) {
    if (row.timestampSeconds === noTime) throw missingTime(row)
    yield { ...row, height: row.timestampSeconds }
  }
}

async function* joinByHeight(tables: readonly AsyncIterable<Row>[], context: ExportContext): AsyncGenerator<Block> {
  let unplaced = new Map<string | undefined, Row[]>()
  let hasHeights = false
  for await (const rows of groupByBlock(tables)) {
    const height = rows[0]?.height ?? noHeight
    if (height === noHeight) {
      unplaced = Map.groupBy(rows, (row) => hashesOf(row)[0])
      continue
    }
    hasHeights = true
    const hashes = unplaced.size === 0 ? [] : [...new Set(rows.flatMap(hashesOf))]
    yield* blocksAt(height, [...rows, ...hashes.flatMap((hash) => unplaced.get(hash) ?? [])], context)
    for (const hash of hashes) unplaced.delete(hash)
  }
  if (hasHeights) noteSkipped([...unplaced.values()].flat(), 'a block number', context)
  else yield* blocksByTime([...unplaced.values()], context)
}

/** Makes a block of all transactions with the same time. */
function* blocksByTime(transactions: readonly Row[][], context: ExportContext): Generator<Block> {
  const groups = [...Map.groupBy(transactions, timeOf)].sort(([one], [other]) => Number(one - other))
  if (groups.length > 0) context.note(numberedTimes)
  for (const [index, [, rows]] of groups.entries())
    yield* blocksAt(BigInt(index + 1), rows.flat(), context, { isBlockAssumed: true })
}

function* blocksAt(
  height: bigint,
  rows: readonly Row[],
  context: ExportContext,
  marks?: Pick<Transaction, 'isBlockAssumed'>,
): Generator<Block> {
  const details = Map.groupBy(
    rows.filter((row) => 'file' in row),
    ({ hash }) => hash,
  )
  const complete = (bare: Transaction) => {
    const own = details.get(bare.hash)
    const transaction = own === undefined ? bare : withDetails(bare, own, context)
    const chainId = transaction.chainId ?? own?.[0]?.chainId ?? context.chainId
    return chainId === transaction.chainId ? transaction : { ...transaction, chainId }
  }
  const blocks = rowsOfKind(rows, 'block')
  for (const { block } of blocks) yield { ...block, transactions: block.transactions.map(complete) }

  const timestampSeconds = timeOf(rows)
  const listed = rowsOfKind(rows, 'transaction')
  if (timestampSeconds === noTime && listed[0] !== undefined) throw missingTime(listed[0])
  const place = { blockNumber: height, timestampSeconds, ...marks }
  const entries = listed.map(({ transaction, transactionIndex }) => {
    const isPlaced = transaction.blockNumber !== null && transaction.timestampSeconds !== noTime
    return { transaction: isPlaced ? transaction : { ...transaction, ...place }, transactionIndex }
  })
  const known = new Set(details.size === 0 ? [] : [...blocks, ...listed].flatMap(hashesOf))
  for (const [hash, own] of details) {
    const call = known.has(hash) ? undefined : callOf(own, timestampSeconds, context)
    if (call === undefined) continue
    entries.push({
      transaction: { ...call, ...place, hash, gas: 0n, gasPriceWei: 0n },
      transactionIndex: own[0]?.transactionIndex,
    })
  }
  if (entries.length === 0) return
  entries.sort((one, other) => (one.transactionIndex ?? 0) - (other.transactionIndex ?? 0))
  const transactions = entries.map(({ transaction }) => complete(transaction))
  yield { number: height, hash: listed[0]?.blockHash ?? null, timestampSeconds, transactions }
}

/** Infers the call of a transaction that no table lists, and reports what that costs. */
function callOf(
  details: readonly DetailRow[],
  timestampSeconds: bigint,
  context: ExportContext,
): ReturnType<typeof inferCall> {
  if (timestampSeconds === noTime) {
    noteSkipped(details, 'a time', context)
    return undefined
  }
  const call = inferCall(details.toSorted((one, other) => (one.index ?? 0) - (other.index ?? 0)))
  if (call?.isSenderAssumed)
    context.note(
      'where the export lacks the sender of a transaction, the built-in rules find less; add the table of transactions',
    )
  return call
}

function hashesOf(row: Row): string[] {
  if (row.kind === 'header') return []
  return row.kind === 'block' ? row.block.transactions.map(({ hash }) => hash) : [row.hash]
}

function timeOf(rows: readonly Row[]): bigint {
  return rows.find(({ timestampSeconds }) => timestampSeconds !== noTime)?.timestampSeconds ?? noTime
}

/** Logs and receipts often cover more than the transactions that a user has chosen, so skipping them loses nothing. */
function noteSkipped(rows: readonly Row[], lacking: string, context: ExportContext): void {
  const lost = rows.find(({ kind }) => kind !== 'log' && kind !== 'receipt' && kind !== 'header')
  const example = lost ?? rows[0]
  if (example === undefined) return
  context.hasSkippedRows = true
  const isIncomplete = lost !== undefined
  context.note(`rows for which no table has ${lacking} were skipped, such as ${example.origin}`, {
    topic: `${lacking} ${isIncomplete}`,
    isIncomplete,
  })
}

function missingTime({ origin }: Row): CodedError {
  const problem = 'timestamp: missing; cryo adds it with --include-columns timestamp'
  return new CodedError('DETECT_BLOCK_INVALID', `${origin} is not a valid transaction: ${problem}`, {
    hint: missingTimeHint,
    details: { origin },
  })
}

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
async function readAhead(table: AsyncGenerator<Row>): Promise<ReadAhead> {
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
