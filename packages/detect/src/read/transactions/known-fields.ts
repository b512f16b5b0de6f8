import { fieldNames, statusNames } from './field-names.ts'
import { type TransactionJson, transactionJsonSchema } from './transaction-json.ts'

export type TransactionField = keyof TransactionJson

/** Other fields that clients and exporters write. They are ignored. */
const ignoredFields = 'blockHash transactionIndex v r s yParity maxFeePerBlobGas gasUsed itemId itemTimestamp'.split(
  ' ',
)

/** Of several keys for one field, that with the lowest rank counts. Its standard name has the rank 0. */
const usualRank = 1

/** The other names of the fields, normalised by {@link comparable}. */
const aliases = new Map<string, KeyMeaning>([
  ...Object.entries(fieldNames).flatMap(([field, { usual, rare }]) => [
    ...usual.map((name) => aliasOf(name, field, usualRank)),
    ...rare.map((name, index) => aliasOf(name, field, usualRank + 1 + index)),
  ]),
  ...[...statusNames.own, ...statusNames.ofReceipt].map((name) => aliasOf(name, 'status', usualRank)),
])

function aliasOf(name: string, field: string, rank: number): [string, KeyMeaning] {
  return [name, { kind: 'field', field: field as TransactionField, rank }]
}

/** The meaning of a key in a message: a field, an ignored field, or a misspelt one. */
export type KeyMeaning =
  | { readonly kind: 'field'; readonly field: TransactionField; readonly rank: number }
  | { readonly kind: 'ignored' }
  | { readonly kind: 'misspelt'; readonly field: TransactionField }

const ignored: KeyMeaning = { kind: 'ignored' }
const fields = Object.keys(transactionJsonSchema.shape) as TransactionField[]
const meanings = new Map<string, KeyMeaning>([
  ...fields.map((field): [string, KeyMeaning] => [field, { kind: 'field', field, rank: 0 }]),
  ...ignoredFields.map((name): [string, KeyMeaning] => [name, ignored]),
])
const exactKeys = meanings.size
const rememberedKeys = 1_000

/** Returns the meaning of a key. Results are cached, because messages repeat the same keys. */
export function meaningOf(key: string): KeyMeaning {
  const known = meanings.get(key)
  if (known !== undefined) return known
  const meaning = findMeaning(comparable(key))
  if (meanings.size < exactKeys + rememberedKeys) meanings.set(key, meaning)
  return meaning
}

type Fields = Readonly<Record<string, unknown>>

/**
 * Returns the fields of a transaction under their standard names, or `undefined` if a name may be misspelt or the logs
 * are in a nested receipt.
 */
export function standardFields(record: Fields): Fields | undefined {
  let isStandard = true
  for (const key in record) {
    const meaning = meaningOf(key)
    if (meaning.kind === 'misspelt') return undefined
    if (meaning.kind === 'field' && (meaning.field !== key || isAbsent(key, key, record[key]))) isStandard = false
  }
  if (record.receipt !== undefined && record.logs === undefined) return undefined
  if (isStandard) return record
  const named: Partial<Record<TransactionField, unknown>> = {}
  for (const [field, key] of keysOfFields(record)) named[field] = record[key]
  return named
}

/** Returns the key that supplies each field of a record. */
export function keysOfFields(record: Fields): Map<TransactionField, string> {
  const keys = new Map<TransactionField, string>()
  const ranks: Partial<Record<TransactionField, number>> = {}
  for (const key in record) {
    const meaning = meaningOf(key)
    if (meaning.kind !== 'field' || isAbsent(key, meaning.field, record[key])) continue
    const { field, rank } = meaning
    if (rank >= (ranks[field] ?? Number.POSITIVE_INFINITY)) continue
    ranks[field] = rank
    keys.set(field, key)
  }
  return keys
}

/** Returns whether the value of a key means the same as a missing field. */
function isAbsent(key: string, field: string, value: unknown): boolean {
  if (value === null) return field !== 'to' && field !== 'blockNumber'
  // ethereum-etl names the entity in `type`.
  return value === 'transaction' && key === 'type'
}

/** Returns the value of a field that transactions ignore, in any spelling of its name. */
export function ignoredField(record: Fields, name: string): unknown {
  if (name in record) return record[name]
  const wanted = comparable(name)
  const key = Object.keys(record).find((other) => comparable(other) === wanted)
  return key === undefined ? undefined : record[key]
}

const comparableKeys = new Map<string, string>()

/** Normalises the case and the separators of a key. Results are cached, because this runs for every cell of a file. */
export function comparable(key: string): string {
  const known = comparableKeys.get(key)
  if (known !== undefined) return known
  const plain = key.toLowerCase().replaceAll(/[_\- ]/g, '')
  if (comparableKeys.size < rememberedKeys) comparableKeys.set(key, plain)
  return plain
}

function findMeaning(name: string): KeyMeaning {
  const field = fields.find((candidate) => comparable(candidate) === name)
  if (field !== undefined) return { kind: 'field', field, rank: usualRank }
  const alias = aliases.get(name)
  if (alias !== undefined) return alias
  if (ignoredFields.some((candidate) => comparable(candidate) === name)) return ignored
  // Exports have other columns with a name like `status` or `chainId`.
  const intended = fields.find(
    (field) =>
      field !== 'status' && field !== 'chainId' && isWithinEdits(name, comparable(field), field.length > 8 ? 2 : 1),
  )
  return intended === undefined ? ignored : { kind: 'misspelt', field: intended }
}

/** Returns whether insertions, deletions, substitutions and swaps of adjacent letters turn a name into another. */
function isWithinEdits(name: string, other: string, edits: number): boolean {
  if (name === other) return true
  if (edits === 0 || Math.abs(name.length - other.length) > edits) return false
  if (name[0] === other[0]) return isWithinEdits(name.slice(1), other.slice(1), edits)
  const skip = (left: number, right: number) => isWithinEdits(name.slice(left), other.slice(right), edits - 1)
  return skip(1, 0) || skip(0, 1) || skip(1, 1) || (name[0] === other[1] && name[1] === other[0] && skip(2, 2))
}
