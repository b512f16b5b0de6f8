import type { FileRecord } from '../files/file-record.ts'
import { logSchema } from '../transactions/hex.ts'
import { blockHashOf, fieldsIn } from '../transactions/json-content.ts'
import { ignoredField, meaningOf } from '../transactions/known-fields.ts'
import { zeroAddress } from '../transactions/public-chains.ts'
import { readBlock } from '../transactions/read-block.ts'
import { issuesText, readTransaction } from '../transactions/read-transaction.ts'
import type { TransactionLog } from '../transactions/transaction.ts'
import { transactionOf } from '../transactions/transaction-json.ts'
import { isFailure } from '../transactions/written-status.ts'
import type { Cells } from './cells.ts'
import { amountColumns } from './columns.ts'
import type { ExportContext } from './export-context.ts'
import { refuseHiddenToken } from './hidden-tokens.ts'
import { parseAmount } from './parse-amount.ts'
import { indexIn, parseDetail, parsePlace, quoted, RowProblem, refuseDoubtfulDate } from './parse-cells.ts'
import { hasFailed } from './parse-status.ts'
import { isTraceTable, parseTransfer } from './parse-transfer.ts'
import { noHeight, noTime, type Row } from './row.ts'

export type Entity = 'block' | 'transaction' | 'transfer' | 'log' | 'receipt' | 'header' | 'other'

/** Determines from its columns what a record describes. */
export function entityOf(cells: Cells, context: ExportContext): Entity {
  if (Array.isArray(cells.fields.transactions)) return 'block'
  if (cells.has('topics', 'topic0') && !(cells.has('from') && cells.has('ofTransaction'))) return 'log'
  if (cells.has('ofReceipt') && !cells.has(...amountColumns)) return 'receipt'
  if (cells.has('from')) return isTransfer(cells, context) ? 'transfer' : 'transaction'
  if (cells.has('ofHeader')) return 'header'
  if (cells.has('ofOtherTable', 'tracePath') || 'transaction_traces' in cells.fields) return 'other'
  if (cells.has('to', ...amountColumns)) return 'transaction'
  return cells.has('height') && cells.has('time') ? 'header' : 'block'
}

/** A spreadsheet may have turned a hash or an address into a number, or dropped its prefix. */
const mayBeHex = /0x|[0-9a-f]{16}|\de\+\d/i

/** Returns whether a row of a table of payments has neither an address nor a hash, as a row of totals or units. */
export function isAnnotation(cells: Cells): boolean {
  const columns = ['hash', 'from', 'to'] as const
  return cells.has('from') && columns.every((column) => !mayBeHex.test(String(cells.peek(column) ?? '')))
}

/** Returns whether a record has the fields that only a transaction has, whatever else a pipeline has added. */
function isWholeTransaction(cells: Cells): boolean {
  return (
    cells.has('gas') &&
    cells.has('ofTransaction') &&
    cells.has('value') &&
    !cells.has('logIndex', 'wholeAmount', 'baseAmount')
  )
}

function isTransfer(cells: Cells, context: ExportContext): boolean {
  const isWhole = isWholeTransaction(cells)
  // In a table of transactions, the contract is the one that was created, so there is no recipient.
  const hasToken = cells.peek('contract') !== undefined && cells.peek('to') !== undefined
  // Etherscan's API repeats the fields of the transaction in each token transfer.
  if (cells.has('contract') && cells.has('decimals', 'tokenId') && (hasToken || !isWhole)) return true
  const asset = cells.has('input') ? undefined : (cells.peek('token') ?? cells.peek('asset'))
  if (asset !== undefined) return !isWhole || context.mayBeToken(String(asset))
  if (cells.has('ofTransaction')) return false
  if (isTraceTable(cells) || cells.has('token', 'logIndex', 'wholeAmount')) return true
  if (cells.has('gas') || cells.layout.isOfExplorer) return hasToken && cells.has('asset')
  return hasToken || cells.has('asset', 'amount') || /quantity/i.test(cells.names.value ?? '')
}

/** Returns whether a record tells if a transaction failed. A token transfer does not: a failed transaction has none. */
export function hasStatus(cells: Cells, entity: Entity): boolean {
  const { transactions } = cells.fields
  if (Array.isArray(transactions)) return 'status' in fieldsIn(transactions[0])
  if (entity === 'transfer') return cells.has('tracePath') && cells.has('status', 'error', 'isError')
  return (entity === 'transaction' || entity === 'receipt') && cells.has('status', 'receiptStatus')
}

interface RowOptions extends Omit<FileRecord, 'json'> {
  readonly file: string
  readonly context: ExportContext
}

const receiptLogsSchema = logSchema.array().optional().catch(undefined)

/**
 * Parses a record. Returns `undefined` if it says nothing about a transaction.
 *
 * @throws RowProblem, or CodedError `DETECT_BLOCK_INVALID` for a whole block.
 */
export function parseRow(cells: Cells, entity: Entity, options: RowOptions): Row | undefined {
  const { file, origin, context } = options
  // A reorganisation has removed such a log.
  if (entity === 'other' || String(cells.fields.removed) === 'true') return undefined
  switch (entity) {
    case 'block': {
      if (cells.fields.message === 'NOTOK')
        throw new RowProblem(`it is an explorer's error response: ${quoted(cells.fields.result)}`, 'Download it again.')
      const block = readBlock({ json: cells.fields, origin })
      context.observeChain(block.transactions.find(({ chainId }) => chainId)?.chainId)
      return { kind: 'block', origin, height: block.number, timestampSeconds: block.timestampSeconds, block }
    }
    case 'header':
      return { kind: 'header', origin, ...parsePlace(cells) }
    case 'transaction':
      return parseTransaction(cells, options)
    case 'log':
      return { kind: 'log', log: parseLog(cells), ...parseDetail(cells, file, origin) }
    case 'receipt': {
      const logs = receiptLogsSchema.parse(cells.fields.logs)
      return { kind: 'receipt', isFailed: isFailure(cells.get('status')), logs, ...parseDetail(cells, file, origin) }
    }
    case 'transfer': {
      const isBlockReward =
        cells.has('tracePath', 'transferIndex') && cells.has('hash') && cells.get('hash') === undefined
      return isBlockReward ? undefined : parseTransfer(cells, parseDetail(cells, file, origin), options)
    }
  }
}

function parseTransaction(cells: Cells, options: RowOptions): Row | undefined {
  const { fields } = cells
  const { context, origin } = options
  const { isOfExplorer } = cells.layout
  const symbol = cells.has('input') ? undefined : cells.peek('asset')
  const namesCoin = symbol !== undefined && context.assetNamed(String(symbol)) !== undefined
  const amountName = cells.names.value ?? cells.names.baseAmount ?? cells.names.wholeAmount ?? ''
  const isValueField = meaningOf(cells.layout.knownAs(amountName) ?? 'value').kind === 'field'
  const isInWei = cells.has('gas') && isValueField && !(namesCoin && context.unit !== undefined)
  // With calldata, a token in another column is what the call moves, beside its value.
  const mayHideToken = !isOfExplorer && !(cells.has('input') && cells.has('gas'))
  if (mayHideToken && Number(cells.record[amountName]) !== 0)
    refuseHiddenToken(cells, context, { isWhole: isWholeTransaction(cells) })
  const json = isInWei || isOfExplorer ? fields : { ...fields, value: `${parseAmount(cells, zeroAddress, options)}` }
  refuseDoubtfulDate(cells)
  const defaults = {
    hash: cells.get('hash'),
    from: cells.get('from'),
    to: cells.get('to'),
    gas: 0,
    gasPrice: 0,
    blockNumber: cells.get('height') ?? null,
    timestamp: cells.get('time') ?? `${noTime}`,
  }
  const read = readTransaction(json, { what: 'the row', seenAtSeconds: Number(noTime), defaults })
  if (read.kind === 'other') return undefined
  if (read.kind === 'invalid') throw new RowProblem(read.problem)
  // Without a status, an `error` may be a pipeline's own field. Etherscan also has one if only an inner call has failed.
  const isFailed = !isOfExplorer && cells.has('status', 'isError') && hasFailed(cells, origin, context)
  const transaction = transactionOf(isFailed ? { ...read.transaction, status: 0 } : read.transaction)
  const { hash, blockNumber, timestampSeconds } = transaction
  if (blockNumber === null && cells.has('height')) throw new RowProblem('it is still pending')
  return {
    kind: 'transaction',
    origin,
    height: blockNumber ?? noHeight,
    timestampSeconds,
    hash,
    transactionIndex: indexIn(cells, 'transactionIndex', 'index'),
    transaction,
    blockHash: blockHashOf({ blockHash: ignoredField(fields, 'blockHash') }),
  }
}

function parseLog(cells: Cells): TransactionLog {
  const topics =
    cells.get('topics') ?? (['topic0', 'topic1', 'topic2', 'topic3'] as const).flatMap((one) => cells.get(one) ?? [])
  const log = logSchema.safeParse({
    address: cells.get('contract'),
    topics: Array.isArray(topics) ? topics : (String(topics).match(/0x\w+/g) ?? []),
    data: cells.get('input') ?? '0x',
  })
  if (log.success) return log.data
  throw new RowProblem(issuesText(log.error, 'the row'))
}
