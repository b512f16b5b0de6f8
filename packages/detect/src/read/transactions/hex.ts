import { z } from 'zod'

const fixedHex = (bytes: number, what: string) =>
  z
    .string()
    .regex(new RegExp(`^0x[0-9a-fA-F]{${2 * bytes}}$`), `expected ${what}: 0x and ${2 * bytes} hex digits`)
    .toLowerCase()

/** Hashes and addresses are converted to lower case, so that they can be compared as strings. */
export const hashSchema = fixedHex(32, 'a hash')
export const addressSchema = fixedHex(20, 'an address')

/** A log entry of a receipt. */
export const logSchema = z.object({
  address: addressSchema,
  topics: z.array(hashSchema).max(4).readonly(),
  data: z.string().regex(/^0x[0-9a-fA-F]*$/, 'data: 0x and hex digits'),
})

/** Hex data of any length. */
export const dataSchema = z
  .string()
  .regex(/^0x[0-9a-fA-F]*$/, 'data: 0x and hex digits')
  .refine((text) => text.length % 2 === 0, 'data: an even number of hex digits')

/** The bloom of a block or a receipt. It only serves to check the logs, so an invalid one counts as missing. */
export const bloomSchema = z
  .string()
  .regex(/^0x[0-9a-f]{512}$/i)
  .transform(BigInt)
  .optional()
  .catch(undefined)
