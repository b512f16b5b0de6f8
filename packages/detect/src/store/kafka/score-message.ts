import { constants, zstdCompressSync, zstdDecompressSync } from 'node:zlib'
import {
  isAnomaly,
  jsonOf,
  type ScoredTransaction,
  type ScoredTransactionJson,
  scoredTransactionSchema,
} from '../scored-transaction.ts'

const compression = { params: { [constants.ZSTD_c_compressionLevel]: 1 } }

/** The fields of ordinary transactions. Serialising columns takes half the time of serialising each transaction. */
type Columns = Readonly<Record<string, readonly unknown[]>> & { readonly hash: readonly unknown[] }

/** Ordinary transactions have no severity, contributions, features or payments. */
const otherFields: ReadonlySet<string> = new Set(['severity', 'contributions', 'features', 'payments'])

/** Version 1 was a line of JSON for each transaction. */
interface ScoreMessage {
  readonly version: 2
  readonly columns: Columns
  /** Transactions with an alert, with features or with payments. */
  readonly others: readonly ScoredTransactionJson[]
}

/** Writes scored transactions as a message of the score topic. */
export function encodeScores(scored: readonly ScoredTransaction[]): Buffer {
  const isOther = (one: ScoredTransaction) => isAnomaly(one) || one.features !== undefined || one.payments !== undefined
  const rows: readonly Row[] = scored.filter((one) => !isOther(one)).map(jsonOf)
  const names = Object.keys(rows[0] ?? {}).filter((name) => !otherFields.has(name))
  const columns = { hash: [], ...Object.fromEntries(names.map((name) => [name, rows.map((row) => row[name])])) }
  const message: ScoreMessage = { version: 2, columns, others: scored.filter(isOther).map(jsonOf) }
  return zstdCompressSync(JSON.stringify(message), compression)
}

/** Returns the transactions of a message; only those with this hash if one is given. */
export function decodeScores(message: Buffer, hash?: string): readonly ScoredTransactionJson[] {
  const text = zstdDecompressSync(message).toString()
  if (hash !== undefined && !text.includes(hash)) return []
  const rows = text.startsWith('{"version":2') ? rowsOf(JSON.parse(text)) : parseLines(text)
  return rows.filter((row) => hash === undefined || row.hash === hash).map((row) => scoredTransactionSchema.parse(row))
}

interface Row {
  readonly hash?: unknown
  readonly [name: string]: unknown
}

function rowsOf({ columns, others }: ScoreMessage): readonly Row[] {
  const all = Object.entries(columns)
  const ordinary = columns.hash.map((_, row): Row => {
    const values = Object.fromEntries(all.map(([name, column]) => [name, column[row]]))
    // In a column, a missing value is `null`.
    return { ...values, beneficiary: values['beneficiary'] ?? undefined, severity: null, contributions: [] }
  })
  return [...ordinary, ...others]
}

function parseLines(text: string): readonly Row[] {
  return text
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line))
}
