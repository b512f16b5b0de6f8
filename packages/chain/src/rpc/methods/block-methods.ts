import type { Block } from '@ethereumjs/block'
import { intToHex } from '@ethereumjs/util'
import { z } from 'zod'
import { bytesToHex } from '../../crypto/bytes-to-hex.ts'
import { encodeReceiptsForRoot } from '../../ledger/encoding/receipt-encoding.ts'
import { blockMethodPair, findBlock, isPending, type MethodContext, receiptsIn } from '../find-block.ts'
import { blockIdSchema } from '../json/block-id.ts'
import { blockJson, headerJson, receiptJson, uncleJson } from '../json/chain-json.ts'
import { hashBytesSchema, indexSchema, wrongType } from '../json/json-schema.ts'
import { plainRpcMethod, type RpcMethod, rpcMethod, serverError } from '../server/rpc-method.ts'

const fullSchema = z.boolean({ error: wrongType('bool') }).default(false)
const atIndex = { index: indexSchema }
const rawSummary = 'A signed transaction in its binary encoding.'

/** Creates the methods that read blocks. */
export function blockMethods(context: MethodContext): RpcMethod[] {
  const { ledger } = context
  const { senderOf } = ledger
  const json = async (block: Block | undefined, full: boolean) => {
    if (block === undefined) return null
    // The total difficulty is only relevant for fork choice of proof of work.
    const hasTotalDifficulty = ledger.engine.name === 'proof-of-work'
    const totalDifficulty = hasTotalDifficulty ? await ledger.totalDifficulty(block.hash()) : undefined
    return withoutSeal(block, blockJson(block, { totalDifficulty, senderOf: full ? senderOf : undefined }))
  }
  const count = (items: readonly unknown[] | undefined) => (items === undefined ? null : intToHex(items.length))
  return [
    ...blockMethodPair(context, 'eth_getBlockBy*', 'A block.', { full: fullSchema }, (block, { full }) =>
      json(block, full),
    ),
    ...blockMethodPair(context, 'eth_getHeaderBy*', 'A block header.', {}, (block) =>
      block === undefined ? null : withoutSeal(block, headerJson(block.header)),
    ),
    ...blockMethodPair(
      context,
      'eth_getBlockTransactionCountBy*',
      'The number of transactions in a block.',
      {},
      (block) => count(block?.transactions),
    ),
    ...blockMethodPair(context, 'eth_getUncleCountByBlock*', 'The number of uncles of a block.', {}, (block) =>
      count(block?.uncleHeaders),
    ),
    ...blockMethodPair(context, 'eth_getUncleByBlock*AndIndex', 'An uncle of a block.', atIndex, (block, { index }) => {
      const header = block?.uncleHeaders[Number(index)]
      return header === undefined ? null : uncleJson(header)
    }),
    rpcMethod(
      'eth_getBlockReceipts',
      'The receipts of all transactions of a block.',
      { block: blockIdSchema },
      async ({ block: id }) => {
        const block = await findBlock(context, id)
        const receipts = block && (await receiptsIn(ledger, block))
        if (block === undefined || receipts === undefined) return null
        return block.transactions.map((_, index) => receiptJson({ block, receipts, senderOf }, index))
      },
    ),
  ]
}

/** Removes the fields of a pending block that depend on its future seal and miner. */
function withoutSeal<Json extends object>(block: Block, json: Json): Json {
  return isPending(block) ? { ...json, hash: null, nonce: null, miner: null } : json
}

/** Creates the methods that return blocks and transactions in their binary encoding. */
export function rawMethods(context: MethodContext): RpcMethod[] {
  const { ledger, pool } = context
  const shape = { block: blockIdSchema }
  const encoded = (item?: { serialize(): Uint8Array }) => (item ? bytesToHex(item.serialize()) : '0x')
  /** Without a block, a height gives no bytes and a hash an error, as in go-ethereum. */
  const rawMethod = (name: string, summary: string, kind: 'block' | 'header') =>
    rpcMethod(name, summary, shape, async ({ block: id }) => {
      const block = await findBlock(context, id)
      // go-ethereum lists the bytes of the hash as decimal numbers.
      if (block === undefined && 'hash' in id) throw serverError(`${kind} #[${id.hash.join(' ')}] not found`)
      return encoded(kind === 'header' ? block?.header : block)
    })
  const transactionByHash = ['debug_getRawTransaction', 'eth_getRawTransactionByHash'].map((name) =>
    rpcMethod(name, rawSummary, { hash: hashBytesSchema }, async ({ hash }) =>
      encoded((await ledger.transaction(hash))?.transaction ?? pool.get(hash)),
    ),
  )
  return [
    rawMethod('debug_getRawHeader', 'A block header in RLP.', 'header'),
    rawMethod('debug_getRawBlock', 'A block in RLP.', 'block'),
    rpcMethod('debug_getRawReceipts', 'The receipts of a block in their consensus encoding.', shape, async (params) => {
      const block = await findBlock(context, params.block)
      const receipts = block && (await receiptsIn(ledger, block))
      // An unknown hash has no receipts, as in go-ethereum.
      if (block === undefined || receipts === undefined) return 'hash' in params.block ? [] : null
      return encodeReceiptsForRoot(receipts, block.transactions).map(bytesToHex)
    }),
    plainRpcMethod('debug_getBadBlocks', 'The latest refused blocks.', () =>
      ledger.refusedBlocks.map((block) => ({
        hash: bytesToHex(block.hash()),
        block: blockJson(block, {}),
        rlp: bytesToHex(block.serialize()),
      })),
    ),
    ...transactionByHash,
    ...blockMethodPair(context, 'eth_getRawTransactionByBlock*AndIndex', rawSummary, atIndex, (block, { index }) =>
      encoded(block?.transactions[Number(index)]),
    ),
  ]
}
