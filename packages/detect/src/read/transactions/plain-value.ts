import type { TransactionField } from './known-fields.ts'
import { wholeDigits } from './written-number.ts'

/** Transaction types by the names that clients use. */
const typeNames: Readonly<Record<string, number>> = {
  legacy: 0,
  accesslist: 1,
  eip2930: 1,
  dynamicfee: 2,
  eip1559: 2,
  blob: 3,
  eip4844: 3,
  setcode: 4,
  eip7702: 4,
}

const lists: ReadonlySet<TransactionField> = new Set(['accessList', 'blobVersionedHashes', 'authorizationList', 'logs'])
/** These are as good without their last digits. */
const amounts: ReadonlySet<TransactionField> = new Set([
  'value',
  'gas',
  'gasPrice',
  'maxFeePerGas',
  'maxPriorityFeePerGas',
  'baseFeePerGas',
])
const texts: ReadonlySet<TransactionField> = new Set(['hash', 'from', 'to', 'input'])

/** Converts a value in the format of a table or exporter to that of JSON-RPC. */
export function plainValue(field: TransactionField, value: unknown): unknown {
  // Version 5 of ethers writes numbers as objects.
  if (typeof value === 'object' && value !== null && 'hex' in value) return value.hex
  if (typeof value !== 'string' || texts.has(field)) return value
  if (lists.has(field)) return listOf(value)
  const named = field === 'type' ? typeNames[value.toLowerCase().replaceAll(/[^a-z0-9]/g, '')] : undefined
  return named ?? wholeDigits(value, { isExact: !amounts.has(field) })
}

/** Parses a list in a table cell: JSON, or items separated by commas. */
function listOf(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    return text.replaceAll(/[[\]'"\s]/g, '').split(',')
  }
}
