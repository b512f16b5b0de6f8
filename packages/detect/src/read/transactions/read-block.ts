import { CodedError } from '@windlass/errors/coded-error'
import type { z } from 'zod'
import { type RpcBlock, rpcBlockSchema } from './rpc-block.ts'
import type { ChainBlock } from './transaction.ts'
import { transactionOf } from './transaction-json.ts'

const shownProblems = 5

/** A validation error in a block. */
interface BlockProblem {
  /** Index of the transaction; absent for a field of the block itself. */
  readonly transaction?: number
  readonly field: string
  readonly message: string
}

/**
 * Parses a block in JSON-RPC format. One invalid transaction makes the whole block invalid.
 *
 * @param origin Origin of the block for error messages: a file, or an address and a height.
 * @throws CodedError `DETECT_BLOCK_INVALID` with the origin and, for each problem, the transaction and the field;
 *   `details.problems` contains all problems.
 */
export function readBlock({ json, origin }: { readonly json: unknown; readonly origin: string }): ChainBlock {
  const result = rpcBlockSchema.safeParse(json)
  if (result.success) return blockOf(result.data)
  const problems = result.error.issues.map((issue) => problemOf(issue, json))
  const shown = problems.slice(0, shownProblems).map(problemText)
  const more = problems.length > shownProblems ? `; and ${problems.length - shownProblems} more` : ''
  throw new CodedError('DETECT_BLOCK_INVALID', `${origin} is not a valid block: ${shown.join('; ')}${more}`, {
    hint: 'Provide the unchanged response of eth_getBlockByNumber with full transactions (second parameter true).',
    details: { origin, problems },
  })
}

function problemOf(issue: z.core.$ZodIssue, json: unknown): BlockProblem {
  const value = valueAt(json, issue.path)
  const [first, index, ...rest] = issue.path
  const message = issue.code === 'custom' ? issue.message : `${issue.message}, not ${value}`
  if (first !== 'transactions' || typeof index !== 'number') return { field: issue.path.join('.') || 'block', message }
  if (rest.length === 0 && typeof value === 'string' && value.startsWith('"0x'))
    return { transaction: index, field: 'transaction', message: 'only its hash is present' }
  return { transaction: index, field: rest.join('.') || 'transaction', message }
}

function problemText({ transaction, field, message }: BlockProblem): string {
  return transaction === undefined ? `${field}: ${message}` : `transaction ${transaction}, ${field}: ${message}`
}

/** Returns the value at a path as JSON, shortened. */
function valueAt(json: unknown, path: readonly PropertyKey[]): string {
  let value = json
  for (const key of path) value = typeof value === 'object' && value !== null ? Reflect.get(value, key) : undefined
  const text = JSON.stringify(value) ?? 'missing'
  return text.length > 80 ? `${text.slice(0, 77)}…` : text
}

function blockOf({
  number,
  hash,
  parentHash,
  timestamp,
  baseFeePerGas,
  logsBloom,
  gasUsed,
  settledHeight,
  transactions,
}: RpcBlock): ChainBlock {
  return {
    number,
    hash,
    parentHash,
    logsBloom: settledHeight == null ? logsBloom : undefined,
    gasUsed: settledHeight == null ? gasUsed : undefined,
    timestampSeconds: timestamp,
    baseFeePerGasWei: baseFeePerGas,
    transactions: transactions.map(
      ({ type, accessList = [], blobVersionedHashes = [], authorizationList = [], ...fields }) =>
        transactionOf({
          ...fields,
          type: BigInt(type),
          blockNumber: number,
          timestamp,
          accessList,
          blobVersionedHashes,
          authorizationList,
        }),
    ),
  }
}
