import { readExplorerExport } from './explorer-export.ts'
import { contentOf } from './json-content.ts'
import { keysOfFields, meaningOf, type TransactionField } from './known-fields.ts'
import { plainValue } from './plain-value.ts'
import { isSystemType } from './system-transactions.ts'
import { isRounded } from './written-number.ts'
import { correctTimestamp } from './written-time.ts'

type Fields = Readonly<Record<string, unknown>>

/** The content of a message, file or line, in the format of `POST /api/v1/predict`. */
export type PlainForm =
  | {
      readonly kind: 'transaction'
      readonly fields: Fields
      /** Values that were corrected because their meaning was unambiguous. */
      readonly corrections: readonly string[]
      /** Errors that make the transaction invalid even if all fields are valid. */
      readonly problems: readonly string[]
    }
  /** Another entity that exporters write into the same stream: `block`, `log`, … */
  | { readonly kind: 'other'; readonly entity: string }

/** Other entities of nodes and ethereum-etl. Each is recognised by one of these fields, which no other entity has. */
const otherEntities: Readonly<Record<string, readonly string[]>> = {
  block: ['parent_hash', 'parentHash'],
  log: ['topics'],
  receipt: ['cumulative_gas_used', 'cumulativeGasUsed'],
  token_transfer: ['token_address'],
  trace: ['trace_address', 'traceAddress'],
  geth_trace: ['transaction_traces'],
  contract: ['bytecode'],
  token: ['total_supply'],
}

export const otherEntityNames: readonly string[] = Object.keys(otherEntities)

export interface PlainFormOptions {
  /** Replaces the block time, which nodes do not return with a single transaction. */
  readonly seenAtSeconds: number
  /** Values for the fields that are missing. */
  readonly defaults?: Partial<Record<TransactionField, unknown>> | undefined
}

/**
 * Converts a transaction to the format of `POST /api/v1/predict`. Supports responses to `eth_getTransactionByHash`,
 * stream messages and exports of ethereum-etl, exports of BigQuery, cryo, Dune and Etherscan, and the objects of web3
 * libraries.
 */
export function plainForm(json: unknown, options: PlainFormOptions): PlainForm {
  const content = contentOf(json)
  if (typeof content !== 'object' || content === null || Array.isArray(content))
    return { kind: 'transaction', fields: {}, corrections: [], problems: ['not a JSON object'] }
  const explorer = readExplorerExport({ ...content })
  const source: Fields = explorer?.fields ?? { ...content }
  const entity = otherEntityOf(source)
  if (entity !== undefined) return { kind: 'other', entity }

  const corrections: string[] = []
  const problems = [...(explorer?.problems ?? [])]
  const fields: Partial<Record<TransactionField, unknown>> = {}
  for (const key of Object.keys(source)) {
    const meaning = meaningOf(key)
    if (meaning.kind === 'misspelt' && source[meaning.field] === undefined)
      problems.push(`${key}: unknown field; did you mean ${meaning.field}?`)
  }
  for (const [field, key] of keysOfFields(source)) {
    const value = source[key]
    fields[field] = field === 'status' || field === 'chainId' ? value : plainValue(field, value)
    if (field !== 'chainId' && isRounded(fields[field]))
      problems.push(`${field}: ${value} lost its last digits, as when a spreadsheet saves a file; export it again`)
  }
  // Some clients nest the receipt, which contains the logs.
  if (typeof source.receipt === 'object' && source.receipt !== null) {
    fields.logs ??= (source.receipt as Fields).logs
    fields.status ??= (source.receipt as Fields).status
  }
  // Etherscan returns an empty recipient for contract creations.
  if (fields.to === '' && source.contractAddress) fields.to = null
  if (fields.gasPrice === undefined && fields.maxFeePerGas !== undefined) fields.gasPrice = fields.maxFeePerGas
  for (const [field, value] of Object.entries(options.defaults ?? {}) as [TransactionField, unknown][])
    if (fields[field] === undefined) fields[field] = value
  if (fields.timestamp === undefined && 'value_binary' in source)
    problems.push('timestamp: missing; cryo adds it with --include-columns timestamp')
  if (fields.timestamp === undefined && isNodeAnswer(source)) fields.timestamp = Math.floor(options.seenAtSeconds)
  fields.timestamp = correctTimestamp(fields.timestamp, corrections)
  if (typeof fields.type !== 'object' && isSystemType(Number(fields.type))) fields.gasPrice ??= 0
  return { kind: 'transaction', fields, corrections, problems }
}

/**
 * Returns the entity of a record that is not a transaction. Streams name it in `type`; in files, its fields show it.
 */
function otherEntityOf(source: Fields): string | undefined {
  if (typeof source.type === 'string' && source.type in otherEntities) return source.type
  if ('from' in source && 'value' in source) return undefined
  return otherEntityNames.find((entity) => otherEntities[entity]?.some((field) => field in source))
}

function isNodeAnswer(source: Fields): boolean {
  return 'blockHash' in source || 'transactionIndex' in source
}
