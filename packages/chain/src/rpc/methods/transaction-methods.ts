import type { TypedTransaction } from '@ethereumjs/tx'
import { z } from 'zod'
import { bytesToHex } from '../../crypto/bytes-to-hex.ts'
import { decodeSentTransaction } from '../decode-transaction.ts'
import { blockMethodPair, type MethodContext, type RpcContext } from '../find-block.ts'
import { receiptJson, type TransactionPlace, transactionJson } from '../json/chain-json.ts'
import { dataSchema, hashBytesSchema, indexSchema, uint64Schema } from '../json/json-schema.ts'
import { RpcError, type RpcMethod, rpcErrorCodes, rpcMethod, serverError } from '../server/rpc-method.ts'

/** Default and maximum timeout of `eth_sendRawTransactionSync`. */
const defaultWaitMs = 20_000n
const maxWaitMs = 60_000n

/** Adds a signed transaction to the pool. Throws if it cannot be decoded or the pool refuses it. */
export async function sendTransaction({ ledger, pool }: RpcContext, bytes: Uint8Array): Promise<TypedTransaction> {
  const transaction = decodeSentTransaction(bytes, ledger.common)
  const result = await pool.add(transaction)
  if (result.state === 'known') throw serverError('already known')
  if (result.state === 'refused') throw serverError(result.reason)
  return transaction
}

/** Sends a transaction and returns its receipt. Throws after a timeout, but the transaction then stays in the pool. */
async function sendAndWait(context: RpcContext, bytes: Uint8Array, timeoutMs = defaultWaitMs, signal?: AbortSignal) {
  const { ledger } = context
  const waitMs = Number(timeoutMs === 0n || timeoutMs > maxWaitMs ? maxWaitMs : timeoutMs)
  const timeout = AbortSignal.timeout(waitMs)
  const included = Promise.withResolvers<void>()
  const end = () => included.resolve()
  const aborted = AbortSignal.any([timeout, ...(signal ? [signal] : [])])
  aborted.addEventListener('abort', end, { once: true })
  let hash: Uint8Array | undefined
  const unsubscribe = ledger.onHead(({ added }) => {
    const isIncluded = (transaction: TypedTransaction) =>
      hash !== undefined && Buffer.compare(transaction.hash(), hash) === 0
    if (added.some(({ transactions }) => transactions.some(isIncluded))) end()
  })
  try {
    hash = (await sendTransaction(context, bytes)).hash()
    if ((await ledger.transaction(hash)) === undefined) await included.promise
    const located = await ledger.transaction(hash)
    if (located !== undefined) return receiptJson({ ...located, senderOf: ledger.senderOf }, located.index)
    throw new RpcError(
      rpcErrorCodes.syncTimeout,
      `The transaction was added to the transaction pool but wasn't processed in ${waitMs / 1000}s.`,
      bytesToHex(hash),
    )
  } finally {
    unsubscribe()
    aborted.removeEventListener('abort', end)
  }
}

/** Timeout in milliseconds; some clients send it in hex. */
const timeoutSchema = z.union([z.int().min(0).transform(BigInt), uint64Schema]).optional()

/** Creates the methods that send and read transactions. */
export function transactionMethods(context: MethodContext): RpcMethod[] {
  const { ledger, pool } = context
  const { senderOf } = ledger
  const json = (transaction: TypedTransaction, place?: TransactionPlace) =>
    transactionJson(transaction, { sender: senderOf(transaction), chainId: ledger.common.chainId(), place })
  const sent = { transaction: dataSchema }
  return [
    rpcMethod('eth_sendRawTransaction', 'Sends a signed transaction and returns its hash.', sent, async (params) =>
      bytesToHex((await sendTransaction(context, params.transaction)).hash()),
    ),
    rpcMethod(
      'eth_sendRawTransactionSync',
      'Sends a signed transaction and returns its receipt once a block includes it.',
      { ...sent, timeoutMs: timeoutSchema },
      ({ transaction, timeoutMs }, { signal }) => sendAndWait(context, transaction, timeoutMs, signal),
    ),
    rpcMethod('eth_getTransactionByHash', 'A transaction by hash.', { hash: hashBytesSchema }, async ({ hash }) => {
      const located = await ledger.transaction(hash)
      if (located !== undefined) return json(located.transaction, located)
      const pending = pool.get(hash)
      return pending === undefined ? null : json(pending)
    }),
    ...blockMethodPair(
      context,
      'eth_getTransactionByBlock*AndIndex',
      'A transaction by its index in a block.',
      { index: indexSchema },
      (block, params) => {
        const index = Number(params.index)
        const transaction = block?.transactions[index]
        return block && transaction ? json(transaction, { block, index }) : null
      },
    ),
    rpcMethod(
      'eth_getTransactionReceipt',
      'The receipt of a transaction.',
      { hash: hashBytesSchema },
      async (params) => {
        const located = await ledger.transaction(params.hash)
        return located === undefined ? null : receiptJson({ ...located, senderOf }, located.index)
      },
    ),
  ]
}
