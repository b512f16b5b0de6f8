import { CodedError } from '@windlass/errors/coded-error'
import type { BlockRange } from '@windlass/interfaces/stream-status'
import { heightSchema } from '../read/sources/block-answers.ts'
import type { OpenNode } from '../read/sources/node-access.ts'
import { usualMeanings } from '../read/tables/column-mapping.ts'
import { isKnownColumn } from '../read/tables/columns.ts'
import type { ExportOptions } from '../read/tables/export-context.ts'
import { fieldsIn } from '../read/transactions/json-content.ts'
import { chainText, findChainId, publicChains } from '../read/transactions/public-chains.ts'
import { decimalMarks } from '../read/transactions/written-number.ts'
import { dateOrders } from '../read/transactions/written-time.ts'

/** The blocks or transactions that a scan reads from a node. */
export type NodeInput =
  | { readonly kind: 'transactions'; readonly hashes: readonly string[] }
  /** Without `to`, the range ends at the head. A negative `from` counts from the end: -1 is the head alone. */
  | { readonly kind: 'range'; readonly from: number; readonly to?: number | undefined }
  /** The scan begins as a range does, and then waits for new blocks. */
  | { readonly kind: 'follow'; readonly from: number }

/** A file or a folder. */
export interface FileInput extends Pick<ExportOptions, 'unit' | 'columns' | 'dateOrder' | 'decimalMark'> {
  readonly kind: 'file'
  readonly path: string
  /** The name or the ID of the chain, for an export that names none. */
  readonly chain?: string | number | undefined
}

/** @throws CodedError `DETECT_SCAN_INPUT` if an option has an unknown value. */
export function exportOptionsOf({ chain, unit, columns, dateOrder, decimalMark }: FileInput): ExportOptions {
  const meanings = Object.values(columns ?? {}).filter((meaning) => meaning !== 'ignore')
  for (const [index, meaning] of meanings.entries()) {
    if (!isKnownColumn(meaning))
      throw scanInputError(
        `a column cannot be read as ${meaning}`,
        `Write the column's name first, and then ${usualMeanings}.`,
      )
    if (meanings.indexOf(meaning) < index)
      throw scanInputError(`two columns would be read as ${meaning}`, 'Choose one of them.')
  }
  if (![undefined, 'whole', 'base'].includes(unit)) throw scanInputError(`${unit} is not a unit`, 'Pass whole or base.')
  if (dateOrder !== undefined && !dateOrders.includes(dateOrder))
    throw scanInputError(`${dateOrder} is not an order of dates`, 'Pass dmy or mdy.')
  if (decimalMark !== undefined && !decimalMarks.includes(decimalMark))
    throw scanInputError(`${decimalMark} is not a decimal mark`, 'Pass point or comma.')
  const chainId = findChainId(chain)
  if (chain === undefined || chainId !== undefined) return { chainId, unit, columns, dateOrder, decimalMark }
  const names = [...publicChains.values()].map(({ name }) => name)
  throw scanInputError(`${chain} is not a known chain`, `Pass its ID, or one of ${names.join(', ')}.`)
}

/** @throws CodedError `DETECT_SCAN_INPUT` if the node lacks a part of the range. */
export function rangeOn(
  { client, headHeight }: OpenNode,
  wanted: { readonly from: number; readonly to?: number | undefined },
): BlockRange {
  const { to = headHeight } = wanted
  if (!Number.isInteger(wanted.from) || !Number.isInteger(to))
    throw scanInputError(`${wanted.from}..${to} is no range of blocks`, 'Pass whole numbers, not strings or bigints.')
  const from = wanted.from < 0 ? Math.max(0, headHeight + 1 + wanted.from) : wanted.from
  if (Math.max(from, to) > headHeight)
    throw scanInputError(
      `${client.node} has no block ${Math.max(from, to)}: its head is ${headHeight}`,
      'Name earlier blocks, or a node of the right chain.',
    )
  if (from > to) throw scanInputError(`the range ${from}..${to} ends before it begins`, `Write ${to}..${from}.`)
  return { from, to }
}

export function* heightsIn({ from, to }: BlockRange): Generator<number> {
  for (let height = from; height <= to; height++) yield height
}

/**
 * Returns the heights of the blocks with these transactions, in order.
 *
 * @throws CodedError `DETECT_SCAN_INPUT` if one is unknown or pending.
 */
export async function heightsOf(
  { client, identity }: OpenNode,
  hashes: readonly string[],
  signal: AbortSignal,
): Promise<number[]> {
  const calls = hashes.map((hash) => ({ method: 'eth_getTransactionByHash', params: [hash] }))
  const heights = (await client.batch(calls, signal)).map((transaction, index) => {
    const height = heightSchema.safeParse(fieldsIn(transaction).blockNumber).data
    if (height !== undefined) return height
    if (transaction !== null)
      throw scanInputError(`${hashes[index]} is still pending`, 'Scan it once it is in a block.')
    const chain = identity.chainId === undefined ? '' : ` on ${chainText(identity.chainId)}`
    throw scanInputError(
      `${client.node} knows no transaction ${hashes[index]}${chain}`,
      'Check the hash and the chain. A node may have no index of old transactions: then name the block.',
    )
  })
  return [...new Set(heights)].sort((one, other) => one - other)
}

export function scanInputError(message: string, hint: string): CodedError {
  return new CodedError('DETECT_SCAN_INPUT', message, { hint })
}
