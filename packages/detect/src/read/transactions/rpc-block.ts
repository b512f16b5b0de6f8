import { z } from 'zod'
import { addressSchema as address, bloomSchema, dataSchema as data, hashSchema as hash } from './hex.ts'
import { isSystemType } from './system-transactions.ts'

const quantity = z
  .string()
  .regex(/^0x(0|[1-9a-fA-F][0-9a-fA-F]{0,63})$/, 'a quantity: 0x and up to 64 hex digits without leading zeros')
  .transform(BigInt)

const count = quantity.refine((value) => value <= 255n, 'a number below 256').transform(Number)

const accessList = z.array(z.object({ address, storageKeys: z.array(hash) }))

const rpcTransactionFields = z.object({
  hash,
  blockNumber: quantity,
  transactionIndex: quantity,
  type: count.default(0),
  from: address,
  to: address.nullable(),
  value: quantity,
  gas: quantity,
  gasPrice: quantity,
  nonce: quantity,
  input: data,
  chainId: z.unknown().optional(),
  maxFeePerGas: quantity.optional(),
  maxPriorityFeePerGas: quantity.optional(),
  accessList: accessList.optional(),
  maxFeePerBlobGas: quantity.optional(),
  blobVersionedHashes: z.array(hash).optional(),
  authorizationList: z.array(z.object({ address })).optional(),
})

type RpcTransaction = z.output<typeof rpcTransactionFields>

/** Additional required fields for each transaction type. */
const requiredOfType: Readonly<Record<number, readonly (keyof RpcTransaction)[]>> = {
  1: ['accessList'],
  2: ['accessList', 'maxFeePerGas', 'maxPriorityFeePerGas'],
  3: ['accessList', 'maxFeePerGas', 'maxPriorityFeePerGas', 'maxFeePerBlobGas', 'blobVersionedHashes'],
  4: ['accessList', 'maxFeePerGas', 'maxPriorityFeePerGas', 'authorizationList'],
}

const rpcTransactionSchema = rpcTransactionFields.superRefine((transaction, context) => {
  for (const field of requiredOfType[transaction.type] ?? [])
    if (transaction[field] === undefined)
      context.addIssue({
        code: 'custom',
        path: [field],
        message: `missing, but required for type ${transaction.type}`,
      })
})

/** A system transaction pays no fee and has no signer, so clients may leave out its price and its nonce. */
function withSystemDefaults(json: unknown): unknown {
  const fields = (json ?? {}) as Readonly<Record<string, unknown>>
  if (typeof fields.type !== 'string' || !isSystemType(Number(fields.type))) return json
  return { ...fields, gasPrice: fields.gasPrice ?? '0x0', nonce: fields.nonce ?? '0x0' }
}

/** The response to `eth_getBlockByNumber(height, true)`. Only the fields that the detector reads are validated. */
export const rpcBlockSchema = z
  .object({
    number: quantity,
    hash,
    parentHash: hash,
    timestamp: quantity,
    baseFeePerGas: quantity.optional(),
    logsBloom: bloomSchema,
    /** Avalanche has it (ACP-194). The bloom and the used gas of such a header do not describe its own block. */
    settledHeight: z.unknown().optional(),
    gasUsed: quantity.optional().catch(undefined),
    transactions: z.array(z.preprocess(withSystemDefaults, rpcTransactionSchema)),
  })
  .superRefine((block, context) => {
    for (const [index, transaction] of block.transactions.entries()) {
      const expect = (field: 'transactionIndex' | 'blockNumber', expected: bigint) => {
        if (transaction[field] !== expected)
          context.addIssue({
            code: 'custom',
            path: ['transactions', index, field],
            message: `${transaction[field]}, expected ${expected}: the block is incomplete or out of order`,
          })
      }
      expect('transactionIndex', BigInt(index))
      expect('blockNumber', block.number)
    }
  })

export type RpcBlock = z.output<typeof rpcBlockSchema>
