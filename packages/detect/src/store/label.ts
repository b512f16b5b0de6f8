import { z } from 'zod'
import { hashSchema } from '../read/transactions/hex.ts'
import { scoredTransactionSchema } from './scored-transaction.ts'

export const labelRequestSchema = z.strictObject({
  hash: hashSchema.describe('Hash of the transaction'),
  label: z.enum(['attack', 'benign']),
  note: z.string().max(1000).optional().describe('Reason for the label'),
  author: z.string().min(1).max(100).optional().describe('Who gives the label; an API key adds its name'),
  expiresAtMs: z.int().optional().describe('Time from which the label no longer counts; never if omitted'),
})

export const labelSchema = z.object({
  ...labelRequestSchema.shape,
  labelledAtMs: z.int(),
  /** The scored transaction. */
  transaction: scoredTransactionSchema,
})

/** What people said about a transaction. */
export type Label = z.output<typeof labelSchema>

/** One page of labels, latest last, each with what was learned from it. */
export const labelsSchema = z.object({
  /** Number of labels on all pages. */
  total: z.int(),
  labels: z.array(labelSchema.extend({ lesson: z.string().optional() })),
})

export const suggestionsSchema = z.object({ transactions: z.array(scoredTransactionSchema) })

export const maxImportedCases = 5_000

const pastCaseSchema = labelRequestSchema
  .pick({ hash: true, label: true })
  .extend({
    transaction: scoredTransactionSchema.optional().describe('Needed unless the detector has scored it recently'),
  })
  .refine(({ hash, transaction }) => hash === (transaction?.hash ?? hash), 'expected a transaction with the same hash')

export type PastCase = z.output<typeof pastCaseSchema>

export const importRequestSchema = labelRequestSchema.pick({ note: true, author: true }).extend({
  cases: z
    .array(pastCaseSchema)
    .min(1)
    .max(maxImportedCases)
    .refine((cases) => new Set(cases.map(({ hash }) => hash)).size === cases.length, 'expected each hash only once'),
})

/** A case is `unchanged` if it already had that label, and `replaced` if it had the other one. */
export const importedSchema = z.object({ added: z.int(), replaced: z.int(), unchanged: z.int() })
