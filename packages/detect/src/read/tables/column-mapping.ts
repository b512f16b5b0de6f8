import { fieldsIn } from '../transactions/json-content.ts'
import { comparable } from '../transactions/known-fields.ts'
import type { Fields } from './columns.ts'

/** Gives columns, by their names in a file, the meaning of a known column or `ignore`. */
export type ColumnMapping = Readonly<Record<string, string>>

/** The meanings that messages suggest. The name of any other known column works too. */
export const usualMeanings =
  'hash, time, block_number, from, to, value, token_value, amount_raw, asset, token_address, decimals, status, error, input or ignore'

/** An export whose column names would mislead. */
export interface Exporter {
  readonly name: string
  /** A table is from this exporter if it has all of these columns. */
  readonly signature: readonly string[]
  readonly mapping: ColumnMapping
  /** Whether an empty amount stands for the transfer of an NFT. */
  readonly omitsNftAmounts?: true
}

/** Blockscout borrows names from Etherscan, but writes base units. Its `Type` is mostly the direction. */
const blockscout = {
  name: 'Blockscout',
  signature: ['TxHash', 'UnixTimestamp', 'FromAddress', 'ErrCode'],
  mapping: { UnixTimestamp: 'time', Type: 'ignore', Value: 'amount_raw', TokensTransferred: 'amount_raw' },
}

const exporters: readonly Exporter[] = [
  {
    name: 'Safe',
    signature: ['Safe Address', 'Asset Type', 'Asset Symbol', 'Executed at'],
    mapping: {
      'Executed at': 'time',
      Amount: 'token_value',
      'Asset Type': 'token_standard',
      'Asset Symbol': 'asset',
      // These describe the Safe's own call, whose target may be a batch or a router instead of the token.
      'Contract Address': 'ignore',
      Nonce: 'ignore',
    },
  },
  { ...blockscout, signature: [...blockscout.signature, 'TokensTransferred'], omitsNftAmounts: true },
  {
    ...blockscout,
    signature: [...blockscout.signature, 'CallType'],
    mapping: { ...blockscout.mapping, Index: 'trace_id' },
  },
  blockscout,
]

/** Recognises an exporter by the names of a table's columns. */
export function exporterOf(header: readonly string[]): Exporter | undefined {
  const names = new Set(header.map(comparable))
  return exporters.find(({ signature }) => signature.every((name) => names.has(comparable(name))))
}

/** Looks a column up in a mapping, whatever the case and the separators of its name. */
export function mappedMeaning(name: string, mapping: ColumnMapping | undefined): string | undefined {
  return Object.entries(mapping ?? {}).find(([key]) => comparable(key) === comparable(name))?.[1]
}

/** Adds a column to a record for each nested field that a mapping names by its path. */
export function withNestedColumns(record: Fields, mapping: ColumnMapping): Fields {
  const nested = Object.keys(mapping)
    .filter((name) => name.includes('.'))
    .map((name) => [name, name.split('.').reduce<unknown>((value, key) => fieldsIn(value)[key], record)])
    .filter(([, value]) => value !== undefined)
  return nested.length === 0 ? record : { ...record, ...Object.fromEntries(nested) }
}

/** Writes the option that gives a column a meaning, quoted for a shell. */
export function columnOption(name: string, meaning: string): string {
  const value = `${name}=${meaning}`
  return `--column ${/^[\w=.]+$/.test(value) ? value : `'${value.replaceAll("'", `'\\''`)}'`}`
}
