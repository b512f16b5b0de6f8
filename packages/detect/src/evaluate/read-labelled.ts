import { createHash } from 'node:crypto'
import { CodedError, isCodedError } from '@windlass/errors/coded-error'
import { fillMissing, mediansOf } from '../models/model.ts'
import { type FeatureSubject, subjectsOf } from '../read/features/feature-subject.ts'
import type { Rows } from '../read/features/tree-table.ts'
import { BlockFiles } from '../read/sources/block-files.ts'
import { readRecords } from '../read/sources/exports/read-records.ts'
import { ExportContext } from '../read/tables/export-context.ts'
import { isAttackLabel, labelNames } from '../read/tables/label-column.ts'
import type { TransactionField } from '../read/transactions/known-fields.ts'
import { plainForm } from '../read/transactions/plain-form.ts'

/** Words in the names of columns that are never features: they identify rows, or leak the label through their time. */
const excludedWords =
  /^(unix|block|tx|from|to)*(time|timestamp|date|datetime|block|number|nonce|index|hash|address)$|^(account|age|id|from|to)$/

/** Numbers as spreadsheets write them, by their decimal sign. Whole numbers without separators have both forms. */
const numberForms = {
  '.': /^[-+]?(?:[1-9]\d{0,2}(?:,\d{3})+|\d*)(?:\.\d*)?(?:e[-+]?\d+)?$/i,
  ',': /^[-+]?(?:[1-9]\d{0,2}(?:\.\d{3})+|\d*)(?:,\d*)?(?:e[-+]?\d+)?$/i,
} as const
const currency = /^([-+]?)[$€£¥]\s*|\s*[$€£¥]$/
const thousands = /(?<=\d)[ '’\u00a0\u202f](?=\d{3})/g

/** Dates whose day cannot be taken for the month: the year comes first, or the month has a name. */
const clearDate = /^\d{4}[-/.]\d\d?[-/.]\d\d?|^\d\d?[ -][a-z]{3,9}\.?[ -]\d{4}|^[a-z]{3,9}\.? \d\d?,? \d{4}/i

type Cells = Record<string, unknown>

/** Labelled rows in chronological order. An export that a detector can read has no columns, only transactions. */
export interface LabelledRows extends Rows {
  readonly names: readonly string[]
  readonly labels: readonly boolean[]
  /** The rows as transactions for the detector; `undefined` if they are not transactions. */
  readonly transactions: readonly FeatureSubject[] | undefined
  /** Notes on columns and rows that were left out. */
  readonly notes: readonly string[]
}

/**
 * Reads a labelled table: CSV, JSON Lines, JSON or Parquet.
 *
 * @param label Name of the label column; if omitted, the first column with a common name for labels.
 * @returns `undefined` if there is no such column.
 * @throws CodedError `DETECT_LABELS_UNREADABLE`
 */
export async function readLabelled(
  path: string,
  label: string | undefined,
  signal?: AbortSignal,
): Promise<LabelledRows | undefined> {
  const isLabel = (name: string) => (label === undefined ? labelNames.test(name) : name === label)
  const records: Cells[] = []
  const origins: string[] = []
  let labelName: string | undefined
  let header: readonly string[] = []
  const isHeader = (row: readonly string[]) => {
    if (row.length > header.length) header = row
    return row.length > 1 && row.some(isLabel)
  }
  try {
    for await (const { json, origin } of readRecords(path, { isHeader, signal })) {
      if (typeof json !== 'object' || json === null) throw unreadable(`${origin} is not a row`)
      labelName ??= Object.keys(json).find(isLabel)
      if (labelName === undefined && label === undefined) return undefined
      if (labelName === undefined || !(labelName in json))
        throw unreadable(`${origin} has no column ${labelName ?? label}`)
      records.push({ ...json })
      origins.push(origin)
    }
  } catch (error) {
    signal?.throwIfAborted()
    if (isCodedError(error)) throw error
    // Other files may hold transactions, whose reader reports its own errors.
    if (label === undefined) return undefined
    throw unreadable(header.length > 1 ? `there is no column ${label} among ${header.join(', ')}` : String(error))
  }
  if (labelName === undefined) throw unreadable(`${path} is empty`)
  const exported = await readExport(path, { records, origins, labelName }, signal)
  if ('labels' in exported) return exported
  const rows = toRows(records, origins, labelName)
  return { ...rows, notes: [...exported.notes, ...rows.notes] }
}

/** Reads a table as a detector does, and labels its transactions by their hashes. If that fails, returns only why. */
async function readExport(
  path: string,
  table: { readonly records: readonly Cells[]; readonly origins: readonly string[]; readonly labelName: string },
  signal = new AbortController().signal,
): Promise<LabelledRows | Pick<LabelledRows, 'notes'>> {
  const { records, origins, labelName } = table
  const context = new ExportContext({})
  const first = context.cellsOf(records[0] ?? {})
  if (!first.has('hash') || !first.has('from')) return { notes: [] }
  const notes: string[] = []
  const transactions: FeatureSubject[] = []
  try {
    const file = new BlockFiles({ path, name: path, onNote: (note, isIncomplete) => isIncomplete && notes.push(note) })
    for await (const { block } of file.blocks({ signal }))
      for (const subject of subjectsOf(block)) transactions.push(subject)
  } catch (error) {
    if (!isCodedError(error)) throw error
    return { notes: [`a detector cannot read this file: ${error.message}`] }
  }
  signal.throwIfAborted()
  const attacks = new Set(
    records
      .filter((record, row) => labelOf(record[labelName], origins[row] ?? ''))
      .map((record) => String(context.cellsOf(record).get('hash')).toLowerCase()),
  )
  const labels = transactions.map(({ transaction }) => attacks.has(transaction.hash))
  refuseFewLabels(labels)
  notes.push('the models use the features of a running detector, and no other column of the file')
  return { values: new Float32Array(), features: 0, names: [], labels, transactions, notes }
}

function refuseFewLabels(labels: readonly boolean[]): void {
  const anomalies = labels.filter(Boolean).length
  if (anomalies < 10 || labels.length - anomalies < 10) throw unreadable('there are fewer than ten rows of one class')
}

function toRows(records: readonly Cells[], origins: readonly string[], labelName: string): LabelledRows {
  const columns = Object.keys(records[0] ?? {}).filter((name) => name !== labelName)
  const numeric = columns.filter((name) => isNumeric(records, name))
  normaliseNumbers(records, origins, numeric)
  const labels = records.map((record, row) => labelOf(record[labelName], origins[row] ?? ''))
  const names = numeric.filter((name) => !isExcluded(name))
  if (names.length === 0) throw unreadable('there is no column of numbers that could be a feature')
  refuseFewLabels(labels)

  const notes: string[] = []
  const leftOut = columns.filter((name) => !names.includes(name))
  if (leftOut.length > 0) notes.push(`not used as features: ${leftOut.join(', ')}`)
  const texts = leftOut.filter((name) => !isExcluded(name))
  if (texts.length > 0) notes.push(`most cells are not numbers in: ${texts.join(', ')}`)
  const artefacts = names.filter((name) => isArtefact(records, labels, name))
  for (const name of artefacts) notes.push(`rows with ${name} 0 are left out: only one class has them`)
  const time = columns.find((name) => /time|date/i.test(name))
  const times = records.map((record) => timeOf(time === undefined ? 0 : record[time]))
  const hasTimes = !times.some(Number.isNaN)
  if (!hasTimes)
    notes.push(`the rows keep their order, because ${time} is not always a number or a date like 2017-03-06`)
  const kept = [...records.keys()].filter((row) => artefacts.every((name) => Number(records[row]?.[name]) !== 0))
  if (hasTimes) kept.sort((one, other) => (times[one] as number) - (times[other] as number))
  const subjects = kept.map((row, position) => transactionOf(records[row] ?? {}, position))
  const incomplete = kept.filter((_, position) => subjects[position] === undefined)
  const areTransactions = incomplete.length < kept.length / 2
  if (areTransactions && incomplete.length > 0)
    notes.push(
      `rows without a whole amount, gas limit or gas price are left out: ${incomplete.length}, first ${origins[incomplete[0] ?? 0]}`,
    )
  const used = areTransactions ? kept.filter((_, position) => subjects[position] !== undefined) : kept
  const values = Float32Array.from(
    used.flatMap((row) => names.map((name) => Number(records[row]?.[name] ?? Number.NaN))),
  )
  const rows = { values, features: names.length }
  return {
    ...fillMissing(rows, mediansOf(rows)),
    names,
    labels: used.map((row) => labels[row] === true),
    transactions: areTransactions ? subjects.filter((subject) => subject !== undefined) : undefined,
    notes,
  }
}

/** Returns whether a column contains numbers, apart from a few errors. */
function isNumeric(records: readonly Cells[], name: string): boolean {
  const filled = records.flatMap((record) => record[name] ?? [])
  const numbers = filled.filter(
    (cell) => typeof cell !== 'string' || Object.values(numberForms).some((form) => form.test(textOf(cell))),
  )
  return numbers.length > filled.length / 2
}

/**
 * Replaces the text of numbers with a form that programs read: `1.234,5` becomes `1234.5`. All numbers of a file have the
 * same decimal sign, which those with one form only show.
 */
function normaliseNumbers(records: readonly Cells[], origins: readonly string[], columns: readonly string[]): void {
  let decimal: { readonly sign: '.' | ','; readonly place: string } | undefined
  let unclear: string | undefined
  for (const [row, record] of records.entries())
    for (const name of columns) {
      const cell = record[name]
      if (typeof cell !== 'string') continue
      const text = textOf(cell)
      const place = `${origins[row]}, column ${name}: ${JSON.stringify(cell.slice(0, 40))}`
      const forms = (['.', ','] as const).filter((sign) => numberForms[sign].test(text))
      const [sign] = forms
      if (sign === undefined) throw unreadable(`${place} is not a number`, 'Correct the cell, or leave it empty.')
      if (forms.length === 2) {
        if (/[.,]/.test(text)) unclear ??= place
      } else if (decimal === undefined) decimal = { sign, place }
      else if (decimal.sign !== sign)
        throw unreadable(
          `${place} has another decimal sign than ${decimal.place}`,
          'Write all numbers in the same form.',
        )
    }
  if (decimal === undefined && unclear !== undefined)
    throw unreadable(`${unclear} may have thousands or decimals`, 'Save the numbers without separators of thousands.')
  for (const record of records)
    for (const name of columns) {
      const cell = record[name]
      if (typeof cell !== 'string') continue
      const text = textOf(cell)
      record[name] = decimal?.sign === ',' ? text.replaceAll('.', '').replace(',', '.') : text.replaceAll(',', '')
    }
}

function textOf(cell: string): string {
  return cell.trim().replace(currency, '$1').replace(thousands, '')
}

function isExcluded(name: string): boolean {
  const words = name
    .replace(/([a-z])([A-Z])/g, '$1 $2')
    .toLowerCase()
    .split(/[^a-z]+/)
  return words.some((word) => excludedWords.test(word))
}

/** Returns whether only one class has zeros, and many: an artefact of the data collection, not of real traffic. */
function isArtefact(records: readonly Cells[], labels: readonly boolean[], name: string): boolean {
  const zeros = (label: boolean) =>
    records.filter((record, row) => Number(record[name] ?? 1) === 0 && labels[row] === label)
  const [inAnomalies, inOrdinary] = [zeros(true).length, zeros(false).length]
  return (inAnomalies === 0) !== (inOrdinary === 0) && Math.max(inAnomalies, inOrdinary) >= 20
}

function timeOf(value: unknown): number {
  const seconds = Number(value ?? Number.NaN)
  const text = String(value).trim()
  return Number.isNaN(seconds) && clearDate.test(text) ? Date.parse(text) : seconds
}

function labelOf(value: unknown, origin: string): boolean {
  const isAttack = isAttackLabel(value)
  if (isAttack !== undefined) return isAttack
  throw unreadable(`${origin}: ${JSON.stringify(value)?.slice(0, 40)} is not a label`)
}

/**
 * Converts a row to a transaction for the detector. Returns `undefined` if it has no amount, gas limit or gas price. A
 * row without addresses becomes a payment between two new addresses.
 */
function transactionOf(record: Cells, row: number): FeatureSubject | undefined {
  const form = plainForm(record, { seenAtSeconds: 0 })
  const fields: Partial<Record<TransactionField, unknown>> = form.kind === 'transaction' ? form.fields : {}
  const [value, gas, gasPrice, time] = [fields.value, fields.gas, fields.gasPrice, fields.timestamp].map((field) =>
    /^(?:\d{1,77}|0x[0-9a-f]{1,64})$/i.test(String(field)) ? BigInt(String(field)) : undefined,
  )
  if (value === undefined || gas === undefined || gasPrice === undefined) return undefined
  const unique = (text: string) => `0x${createHash('sha256').update(`${text} ${row}`).digest('hex')}`
  const addressOf = (field: unknown, name: string) =>
    /^0x[0-9a-f]{40}$/i.test(String(field)) ? String(field).toLowerCase() : unique(name).slice(0, 42)
  return {
    transaction: {
      hash: unique('hash'),
      from: addressOf(fields.from, 'from'),
      to: addressOf(fields.to, 'to'),
      valueWei: value,
      gas,
      gasPriceWei: gasPrice,
      blockNumber: time ?? BigInt(row),
      timestampSeconds: time ?? BigInt(row),
    },
  }
}

export function unreadable(
  what: string,
  hint = 'Use a table with a header, a numeric column and a label of 0 or 1 for each row; name the label column with --label.',
): CodedError {
  return new CodedError('DETECT_LABELS_UNREADABLE', `cannot read the labelled data: ${what}`, { hint })
}
