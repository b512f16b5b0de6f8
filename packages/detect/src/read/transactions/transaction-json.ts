import { z } from 'zod'
import { addressSchema, dataSchema, hashSchema, logSchema } from './hex.ts'
import { counterSchema, quantitySchema } from './quantity.ts'
import type { Transaction } from './transaction.ts'
import { isFailure } from './written-status.ts'

/** Limit that separates seconds (up to the year 5138) from milliseconds (after 1973). */
export const timestampLimitSeconds = 10n ** 11n

/**
 * A transaction in a request or a message: the fields that every source provides, and optional ones, named as in
 * JSON-RPC. For a missing field, models use the median of the training transactions.
 */
export const transactionJsonSchema = z.object({
  hash: hashSchema,
  from: addressSchema,
  to: addressSchema.nullable().describe('null for a contract creation'),
  value: quantitySchema.describe('Wei'),
  gas: counterSchema.describe('Gas limit'),
  gasPrice: quantitySchema.describe('Wei per gas'),
  blockNumber: counterSchema.nullable().describe('null while the transaction is pending'),
  timestamp: quantitySchema
    .refine((value) => value < timestampLimitSeconds, 'a Unix time in seconds')
    .describe('Unix time of the block in seconds'),
  type: quantitySchema.refine((type) => type <= 255n, 'an EIP-2718 type, below 256').optional(),
  nonce: counterSchema.optional(),
  input: dataSchema.optional(),
  maxFeePerGas: quantitySchema.optional(),
  maxPriorityFeePerGas: quantitySchema.optional(),
  accessList: z.array(z.object({ address: addressSchema, storageKeys: z.array(hashSchema) })).optional(),
  blobVersionedHashes: z.array(hashSchema).optional(),
  authorizationList: z.array(z.unknown()).optional(),
  baseFeePerGas: quantitySchema.optional().describe('Base fee of the block, in wei per gas'),
  logs: z
    .array(logSchema)
    .readonly()
    .optional()
    .describe('Logs of the receipt; they show the transfers inside contracts'),
  internalTransfers: z
    .array(z.object({ from: addressSchema, to: addressSchema, value: quantitySchema.describe('Wei') }))
    .readonly()
    .optional()
    .describe('Coins that contracts paid, from a call trace; without the value of the transaction and reverted calls'),
  chainId: z.unknown().optional().describe('ID of the chain, which chooses the names and prices of tokens'),
  status: z.unknown().optional().describe('Status of the receipt: 0, "0x0", false or "reverted" if the call failed'),
})

export type TransactionJson = z.output<typeof transactionJsonSchema>

export function transactionOf(json: TransactionJson): Transaction {
  return {
    hash: json.hash,
    from: json.from,
    to: json.to,
    valueWei: json.value,
    gas: json.gas,
    gasPriceWei: json.gasPrice,
    blockNumber: json.blockNumber,
    timestampSeconds: json.timestamp,
    type: json.type === undefined ? undefined : Number(json.type),
    chainId: chainIdOf(json.chainId),
    nonce: json.nonce,
    input: json.input,
    maxFeePerGasWei: json.maxFeePerGas,
    maxPriorityFeePerGasWei: json.maxPriorityFeePerGas,
    accessListEntries: json.accessList?.reduce((sum, { storageKeys }) => sum + 1 + storageKeys.length, 0),
    blobs: json.blobVersionedHashes?.length,
    authorizations: json.authorizationList?.length,
    logs: json.logs,
    internalTransfers: json.internalTransfers,
    isFailed: isFailure(json.status) || undefined,
  }
}

/** Reads a chain ID in decimal or hex. Any other value counts as missing, because exports hold anything there. */
export function chainIdOf(value: unknown): number | undefined {
  const id = typeof value === 'object' || typeof value === 'boolean' ? 0 : Number(value)
  return Number.isSafeInteger(id) && id > 0 ? id : undefined
}
