import { z } from 'zod'

// What nodes answer to JSON-RPC, in the form that the page shows. Amounts are decimal digits.

const quantity = z.string().regex(/^0x[0-9a-f]+$/i)
export const countSchema = quantity.transform(Number)
export const digitsSchema = quantity.transform((hex) => BigInt(hex).toString())

/** The page shows the beginning of longer input. */
const shownInputBytes = 512

const rowFields = z.object({
  hash: z.string(),
  from: z.string(),
  /** `null` if it creates a contract. */
  to: z.string().nullable().default(null),
  value: digitsSchema,
  /** `null` while it is pending. */
  blockNumber: countSchema.nullable().default(null),
})

function rowOf({ hash, from, to, value, blockNumber }: z.output<typeof rowFields>) {
  return { hash, from, to, valueWei: value, height: blockNumber }
}

export const transactionSchema = rowFields
  .extend({ nonce: countSchema, gasPrice: digitsSchema.default('0'), input: z.string().default('0x') })
  .transform(({ nonce, gasPrice, input, ...row }) => ({
    ...rowOf(row),
    nonce,
    gasPriceWei: gasPrice,
    input: input.slice(0, 2 + 2 * shownInputBytes),
    inputBytes: input.length / 2 - 1,
  }))

export const receiptSchema = z
  .object({
    status: quantity.optional(),
    gasUsed: digitsSchema,
    effectiveGasPrice: digitsSchema.default('0'),
    contractAddress: z.string().nullish(),
    logs: z.array(z.unknown()).default([]),
  })
  .transform(({ status, gasUsed, effectiveGasPrice, contractAddress, logs }) => ({
    isSuccessful: status !== '0x0',
    gasUsed,
    feeWei: `${BigInt(gasUsed) * BigInt(effectiveGasPrice)}`,
    contract: contractAddress || undefined,
    events: logs.length,
  }))

const headerFields = z.object({
  number: countSchema,
  hash: z.string(),
  parentHash: z.string(),
  miner: z.string(),
  timestamp: countSchema,
  gasUsed: digitsSchema,
  gasLimit: digitsSchema,
})

function headerOf<Rest>({ number, parentHash, timestamp, ...rest }: z.output<typeof headerFields> & Rest) {
  return { height: number, parent: parentHash, atMs: timestamp * 1_000, ...rest }
}

/** Of a block with its whole transactions. */
export const blockSchema = headerFields
  .extend({ transactions: z.array(rowFields.transform(rowOf)) })
  .transform(headerOf)

/** Of a block with the hashes of its transactions. `fullness` is the share of the gas limit, 0 to 1. */
export const summarySchema = headerFields
  .extend({ transactions: z.array(z.unknown()).transform(({ length }) => length) })
  .transform(headerOf)
  .transform(({ gasUsed, gasLimit, ...rest }) => ({
    ...rest,
    fullness: Number(gasUsed) / Math.max(1, Number(gasLimit)),
  }))

export type BlockDetail = z.output<typeof blockSchema>
export type BlockSummary = z.output<typeof summarySchema>
export type TransactionRow = ReturnType<typeof rowOf>

export type TransactionDetail = z.output<typeof transactionSchema> & {
  /** Left out while it is pending. `reason` says why it failed, if the node can tell. */
  readonly receipt?: (z.output<typeof receiptSchema> & { readonly reason?: string | undefined }) | undefined
  readonly atMs?: number | undefined
}
