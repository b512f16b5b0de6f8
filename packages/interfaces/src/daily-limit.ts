import { z } from 'zod'

/** What an own address may pay in a day before it pages. */
export const dailyLimitSchema = z.object({
  amount: z.number(),
  /** `dollars`, the name of an asset, or the smallest units of a token. */
  unit: z.string(),
  /** A limit that is `set` counts all payments to others, `recipient` and `balance` those to one new recipient, and any other those to all new ones. */
  origin: z.enum(['set', 'record', 'recipient', 'balance', 'floor']),
  /** In the status, the UTC day of the record from which a limit is learned, such as `2025-03-21`. */
  recordDate: z.string().optional(),
})

/** The limits in force for one entry of `ownAddresses` on one source. */
export const addressLimitsSchema = z.object({
  name: z.string(),
  /** The first of its addresses. */
  address: z.string(),
  source: z.string(),
  limits: z.array(dailyLimitSchema),
})

export type DailyLimit = z.output<typeof dailyLimitSchema>
export type AddressLimits = z.output<typeof addressLimitsSchema>
