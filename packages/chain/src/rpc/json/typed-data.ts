import { hexToBytes } from '@ethereumjs/util'
import { z } from 'zod'
import { invalidParams } from '../server/rpc-method.ts'

const valuesSchema = z.record(z.string(), z.unknown())

const objectSchema = z.object({
  types: z.record(z.string(), z.array(z.object({ name: z.string(), type: z.string() }))),
  primaryType: z.string(),
  domain: valuesSchema,
  message: valuesSchema,
})

type TypedData = z.output<typeof objectSchema>

/** Structured data of EIP-712. Most libraries send it as JSON text, some as an object. */
export const typedDataSchema = z.preprocess((value, context) => {
  try {
    return typeof value === 'string' ? JSON.parse(value) : value
  } catch {
    context.addIssue('the typed data is not JSON')
    return z.NEVER
  }
}, objectSchema)

/** Returns the signature of typed data: r, s and v in hex. */
export async function signTypedData(data: TypedData, privateKey: Uint8Array): Promise<string> {
  const { signTyped } = await import('micro-eth-signer')
  try {
    const types = { EIP712Domain: usualDomain.filter(({ name }) => name in data.domain), ...data.types }
    const domain = decoded(data.domain, 'EIP712Domain', types)
    const message = decoded(data.message, data.primaryType, types)
    return signTyped({ ...data, types, domain, message } as Parameters<typeof signTyped>[0], privateKey, false)
  } catch (error) {
    throw invalidParams(`invalid typed data: ${error instanceof Error ? error.message : error}`)
  }
}

const usualDomain = [
  { name: 'name', type: 'string' },
  { name: 'version', type: 'string' },
  { name: 'chainId', type: 'uint256' },
  { name: 'verifyingContract', type: 'address' },
  { name: 'salt', type: 'bytes32' },
]

/** Converts the numbers and bytes in a value, which JSON has as text. */
function decoded(value: unknown, type: string, types: TypedData['types']): unknown {
  if (Array.isArray(value)) return value.map((item) => decoded(item, type.replace(/\[\d*\]$/, ''), types))
  const fields = Object.hasOwn(types, type) ? types[type] : undefined
  const struct = valuesSchema.safeParse(value).data
  if (fields && struct)
    return Object.fromEntries(fields.map(({ name, type }) => [name, decoded(struct[name], type, types)]))
  if (/^u?int\d*$/.test(type) && (typeof value === 'string' || Number.isSafeInteger(value))) return BigInt(`${value}`)
  return /^bytes\d*$/.test(type) && typeof value === 'string' ? hexToBytes(value as `0x${string}`) : value
}
