import type { Block } from '@ethereumjs/block'
import type { Common } from '@ethereumjs/common'
import type { TypedTransaction } from '@ethereumjs/tx'
import { bigIntMax, bigIntToHex, equalsBytes } from '@ethereumjs/util'
import { z } from 'zod'
import { baseFeeAfter, blockWith } from '../../consensus/header-fields.ts'
import { bytesToHex } from '../../crypto/bytes-to-hex.ts'
import type { Ledger } from '../../ledger/ledger.ts'
import type { TransactionPool } from '../../pool/transaction-pool.ts'
import { decodeTransaction } from '../decode-transaction.ts'
import { buildBlock, executeBlock, payloadAttributesSchema, receiptsOf } from '../execution/execute-block.ts'
import { headerOf } from '../execution/simulated-chain.ts'
import { type MethodContext, storePending } from '../find-block.ts'
import { headerJson } from '../json/chain-json.ts'
import { dataSchema, hashBytesSchema } from '../json/json-schema.ts'
import { RpcError, type RpcMethod, rpcErrorCodes, rpcMethod, serverError } from '../server/rpc-method.ts'

/** Time after which the remaining transactions are left out of the pending block. */
const maxBuildMs = 200
/**
 * While transactions keep arriving, the block is rebuilt at most after this multiple of the time that building took.
 */
const minAgeFactor = 10

/** Returns a function that builds a block on the head from the transactions of the pool, and caches it. */
export function createPendingBlockSource({
  ledger,
  pool,
}: Pick<MethodContext, 'ledger' | 'pool'>): () => Promise<Block> {
  let latest: { readonly head: Block; readonly block: Promise<Block>; validUntilMs: number } | undefined
  let isOutdated = false
  pool.onAdded(() => {
    isOutdated = true
  })
  return async () => {
    const { head } = ledger
    if (latest?.head === head && (!isOutdated || performance.now() < latest.validUntilMs)) return latest.block
    isOutdated = false
    const startMs = performance.now()
    const current = { head, block: buildPendingBlock(ledger, pool), validUntilMs: Number.POSITIVE_INFINITY }
    latest = current
    try {
      return await current.block
    } catch (error) {
      if (latest === current) latest = undefined
      throw error
    } finally {
      const endMs = performance.now()
      current.validUntilMs = endMs + minAgeFactor * (endMs - startMs)
    }
  }
}

async function buildPendingBlock(ledger: Ledger, pool: TransactionPool): Promise<Block> {
  const parent = ledger.head
  const { number, timestamp: parentTime } = parent.header
  const timestamp = bigIntMax(parentTime + 1n, BigInt(Math.floor(Date.now() / 1000)))
  // The miner of the next block is unknown.
  const place = { number: number + 1n, timestamp, overrides: { feeRecipient: new Uint8Array(20) } }
  const { header, common } = headerOf(ledger, place, { parent: parent.header, validate: true })
  const withdrawals = common.isActivatedEIP(4895) ? [] : undefined
  const { gasLimit } = parent.header
  const baseFeePerGas = typeof header.baseFeePerGas === 'bigint' ? header.baseFeePerGas : 0n
  const endsMs = performance.now() + maxBuildMs
  const executed = await executeBlock(ledger, {
    parent,
    header,
    common,
    withdrawals,
    transactions: pool.select({ gasLimit, baseFeePerGas }),
    onInvalid: 'skip',
    shouldStop: () => performance.now() > endsMs,
  })
  const transactions = executed.applied.map(({ transaction }) => transaction)
  const block = blockWith(executed.header, { transactions, withdrawals })
  storePending(block, { receipts: receiptsOf(executed.applied), vm: executed.vm })
  return block
}

const contentShape = {
  attributes: payloadAttributesSchema,
  /** Defaults to the transactions of the pool. */
  transactions: z.array(dataSchema).optional(),
  extraData: dataSchema.optional(),
}

/** Creates the methods that build blocks for client tests. */
export function buildingMethods(context: MethodContext): RpcMethod[] {
  const { ledger, pool } = context
  const buildOnHead = async (content: z.output<z.ZodObject<typeof contentShape>>) => {
    const { attributes, transactions: encoded, extraData = new Uint8Array() } = content
    const parent = ledger.head
    const { gasLimit } = parent.header
    const baseFeePerGas = baseFeeAfter(parent.header, parent.header.common) ?? 0n
    const transactions =
      encoded?.map((bytes, index) => decodeAt(bytes, index, ledger.common)) ?? pool.select({ gasLimit, baseFeePerGas })
    return { ...(await buildBlock(ledger, parent, { attributes, transactions, extraData })), transactions }
  }
  return [
    rpcMethod(
      'testing_buildBlockV1',
      'Builds a block on the head and returns it without importing it.',
      { parentHash: hashBytesSchema, ...contentShape },
      async ({ parentHash, ...content }) => {
        if (!equalsBytes(parentHash, ledger.head.hash())) throw serverError('parentHash is not current head')
        const { header, withdrawals = [], requests, valueWei, transactions } = await buildOnHead(content)
        const json = headerJson(header)
        return {
          executionPayload: {
            parentHash: json.parentHash,
            feeRecipient: json.miner,
            stateRoot: json.stateRoot,
            receiptsRoot: json.receiptsRoot,
            logsBloom: json.logsBloom,
            prevRandao: json.mixHash,
            blockNumber: json.number,
            gasLimit: json.gasLimit,
            gasUsed: json.gasUsed,
            timestamp: json.timestamp,
            extraData: json.extraData,
            baseFeePerGas: json.baseFeePerGas,
            blockHash: json.hash,
            transactions: transactions.map((transaction) => bytesToHex(transaction.serialize())),
            withdrawals: withdrawals.map((withdrawal) => withdrawal.toJSON()),
            blobGasUsed: json.blobGasUsed,
            excessBlobGas: json.excessBlobGas,
          },
          blockValue: bigIntToHex(valueWei),
          blobsBundle: { commitments: [], proofs: [], blobs: [] },
          executionRequests: requests.map(bytesToHex),
          shouldOverrideBuilder: false,
        }
      },
    ),
    rpcMethod(
      'testing_commitBlockV1',
      'Adds a block to an imported chain, if the setting allowTestBlocks is on.',
      contentShape,
      async (content) => {
        if (!context.allowTestBlocks)
          throw new RpcError(rpcErrorCodes.methodNotFound, 'the setting allowTestBlocks of this node is off')
        const { header, withdrawals, transactions } = await buildOnHead(content)
        const block = blockWith(header, { transactions: [...transactions], withdrawals })
        const result = await ledger.importBlock({ block, source: 'mined' })
        if (result.state === 'refused') throw serverError(result.refusal.detail)
        return bytesToHex(block.hash())
      },
    ),
  ]
}

function decodeAt(bytes: Uint8Array, index: number, common: Common): TypedTransaction {
  try {
    return decodeTransaction(bytes, common)
  } catch (error) {
    throw error instanceof RpcError ? serverError(`invalid transaction ${index}: ${error.message}`) : error
  }
}
