import { z } from 'zod'
import type { DecodedTransaction } from './decoded-records.ts'

// What nodes answer to JSON-RPC, in the form that the page shows. Amounts are decimal digits.

const quantity = z.string().regex(/^0x[0-9a-f]+$/i)
export const countSchema = quantity.transform(Number)
export const digitsSchema = quantity.transform((hex) => BigInt(hex).toString())

const rowFields = z.object({
  hash: z.string(),
  from: z.string(),
  /** `null` if it creates a contract. */
  to: z.string().nullable().default(null),
  value: digitsSchema,
  input: z.string().default('0x'),
  /** `null` while it is pending. */
  blockNumber: countSchema.nullable().default(null),
})

export interface TransactionRow {
  readonly hash: string
  readonly from: string
  readonly to: string | null
  readonly valueWei: string
  readonly height: number | null
  /** The selector of the function that it calls, or its name if that is known. */
  readonly call?: string | undefined
}

function rowOf({ hash, from, to, value, blockNumber, input }: z.output<typeof rowFields>): TransactionRow {
  const call = to !== null && input.length >= 10 ? input.slice(0, 10) : undefined
  return { hash, from, to, valueWei: value, height: blockNumber, call }
}

export const transactionSchema = rowFields
  .extend({ nonce: countSchema, gasPrice: digitsSchema.default('0') })
  .transform(({ nonce, gasPrice, ...row }) => ({ ...rowOf(row), nonce, gasPriceWei: gasPrice, input: row.input }))

const logSchema = z.object({ address: z.string().toLowerCase(), topics: z.array(z.string()), data: z.string() })

export const receiptSchema = z
  .object({
    status: quantity.optional(),
    gasUsed: digitsSchema,
    effectiveGasPrice: digitsSchema.default('0'),
    contractAddress: z.string().nullish(),
    logs: z.array(logSchema).default([]),
  })
  .transform(({ status, gasUsed, effectiveGasPrice, contractAddress, logs }) => ({
    logs,
    outcome: {
      isSuccessful: status !== '0x0',
      gasUsed,
      feeWei: `${BigInt(gasUsed) * BigInt(effectiveGasPrice)}`,
      contract: contractAddress || undefined,
      events: logs.length,
    },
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
export type EventLog = z.output<typeof logSchema>

export type TransactionDetail = z.output<typeof transactionSchema> & {
  /** Of the whole input, of which `input` may be only the beginning. */
  readonly inputBytes: number
  readonly decoded?: DecodedTransaction | undefined
  /** Left out while it is pending. `reason` says why it failed, if the node can tell. */
  readonly receipt?: (z.output<typeof receiptSchema>['outcome'] & { readonly reason?: string | undefined }) | undefined
  readonly atMs?: number | undefined
}
