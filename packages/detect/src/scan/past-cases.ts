import { CodedError, isCodedError } from '@windlass/errors/coded-error'
import { describeError } from '@windlass/errors/describe-error'
import { z } from 'zod'
import { storedPayments } from '../analyse/alert-details.ts'
import { paymentDescriber } from '../analyse/habits/describe-payments.ts'
import { assetsByChain, type Token } from '../analyse/history/assets.ts'
import { chainEventOf } from '../analyse/history/chain-event.ts'
import { beneficiaryOf } from '../analyse/lessons.ts'
import { ownPaymentsIn } from '../analyse/losses/own-payments.ts'
import { paymentsOf } from '../analyse/losses/payments.ts'
import { OwnAddresses, type OwnEntry } from '../analyse/own-addresses.ts'
import { knownFeatures } from '../read/features/encode-rows.ts'
import { subjectsOf } from '../read/features/feature-subject.ts'
import { BlockFiles } from '../read/sources/block-files.ts'
import { readRecords } from '../read/sources/exports/read-records.ts'
import { isKnownColumn } from '../read/tables/columns.ts'
import { ExportContext } from '../read/tables/export-context.ts'
import { isAttackLabel, labelNames } from '../read/tables/label-column.ts'
import { hashSchema } from '../read/transactions/hex.ts'
import { maxImportedCases, type PastCase } from '../store/label.ts'
import { jsonOf, type ScoredTransactionJson } from '../store/scored-transaction.ts'
import { exportOptionsOf, type FileInput } from './scan-input.ts'

const recordSchema = z.record(z.string(), z.unknown())

interface PastCasesOptions {
  readonly file: FileInput
  /** The label of all rows. If the file has a label column, only the rows with this label are read. */
  readonly label?: PastCase['label'] | undefined
  readonly assets?: readonly Token[] | undefined
  readonly ownAddresses?: readonly OwnEntry[] | undefined
  /** Receives each assumption about the file. */
  readonly onNote?: (text: string) => void
  readonly signal: AbortSignal
}

/**
 * Reads the labelled transactions of an export, or a table of hashes and labels. Rows with an empty label are left out.
 *
 * @throws CodedError `DETECT_LABELS_UNREADABLE`, or the errors of {@link BlockFiles.blocks}.
 */
export async function readPastCases(options: PastCasesOptions): Promise<PastCase[]> {
  const { path } = options.file
  const { labels, hasTransactions } = await readLabels(options).catch((error: unknown) => {
    if (isCodedError(error) || options.signal.aborted) throw error
    throw unreadable(`${path}: ${describeError(error).message}`, 'Pass one table with a column `hash`.', error)
  })
  if (labels.size === 0)
    throw unreadable(
      `${path} has no row with ${options.label ? 'that' : 'a'} label`,
      'Label its cases attack or benign.',
    )
  const transactions = hasTransactions ? await readTransactions(labels, options) : undefined
  return [...labels].map(([hash, label]) => ({ hash, label, transaction: transactions?.get(hash) }))
}

async function readLabels(options: PastCasesOptions) {
  const labels = new Map<string, PastCase['label']>()
  let hasTransactions = false
  for await (const { cells, label, origin } of labelledRows(options)) {
    const hash = hashSchema.safeParse(cells.get('hash')).data
    if (hash === undefined) throw unreadable(`${origin} has no valid transaction hash`, 'Write 0x and 64 hex digits.')
    if ((labels.get(hash) ?? label) !== label)
      throw unreadable(`${origin} contradicts an earlier label of ${hash}`, 'Give all rows of a transaction one label.')
    hasTransactions ||= cells.has('from')
    if (labels.set(hash, label).size > maxImportedCases)
      throw unreadable(
        `${options.file.path} has more than ${maxImportedCases} cases`,
        'Import only the attacks with --label attack, or split the file. Ordinary payments need no label.',
      )
  }
  return { labels, hasTransactions }
}

/** Yields the rows that have a wanted label. The first row decides whether the labels come from a column or from the option. */
async function* labelledRows({ file, label: wanted, signal }: PastCasesOptions) {
  const context = new ExportContext(exportOptionsOf(file))
  const isHeader = (row: readonly string[]) =>
    context.cellsOf(Object.fromEntries(row.map((name) => [name, '']))).has('hash')
  const columnOf = (record: object) => Object.keys(record).find((name) => labelNames.test(name) && !isKnownColumn(name))
  let first: { readonly column: string | undefined; readonly origin: string } | undefined
  for await (const { json, origin } of readRecords(file.path, { isHeader, context, signal })) {
    const record = recordSchema.safeParse(json).data ?? {}
    first ??= { column: columnOf(record), origin }
    if (first.column === undefined && (wanted === undefined || columnOf(record) !== undefined))
      throw unreadable(`${first.origin} has no label`, 'Give every row a field `label`, or give none and pass --label.')
    const label = first.column === undefined ? wanted : labelIn(record[first.column], origin)
    if (label !== undefined && label === (wanted ?? label)) yield { cells: context.cellsOf(record), label, origin }
  }
}

function labelIn(cell: unknown, origin: string): PastCase['label'] | undefined {
  if (String(cell ?? '').trim() === '') return undefined
  const isAttack = isAttackLabel(cell)
  if (isAttack === undefined)
    throw unreadable(
      `${origin} has the unknown label ${JSON.stringify(cell)}`,
      'Write attack or benign, 1 or 0, or nothing.',
    )
  return isAttack ? 'attack' : 'benign'
}

/** Describes the labelled transactions as the detector stores them. No model has scored them. */
async function readTransactions(
  labels: ReadonlyMap<string, unknown>,
  { file, assets: tokens, ownAddresses, onNote, signal }: PastCasesOptions,
): Promise<ReadonlyMap<string, ScoredTransactionJson>> {
  const assetsOf = assetsByChain(tokens)
  const source = new BlockFiles({ ...exportOptionsOf(file), path: file.path, name: 'import', assets: tokens, onNote })
  const unscored = { source: source.name, model: 'none', score: 0, scoredAtMs: 0, blockHash: null }
  const describe = paymentDescriber({ assets: tokens })
  const own = new OwnAddresses(ownAddresses)
  const found = new Map<string, ScoredTransactionJson>()
  for await (const { block } of source.blocks({ signal })) {
    const subjects = subjectsOf(block).map(describe)
    for (const [row, subject] of subjects.entries()) {
      const { transaction } = subject
      if (!labels.has(transaction.hash)) continue
      const assets = assetsOf(transaction.chainId)
      const event = chainEventOf(subject, assets)
      const ofOwn = ownPaymentsIn(event, { own, assets }).payments
      const others = event.ledger.filter(({ address }) => !own.isListed(address))
      const payments = ofOwn.length > 0 ? ofOwn : others.flatMap(({ address }) => paymentsOf(address, event))
      const scored = {
        ...unscored,
        transaction,
        features: knownFeatures(subjects, row),
        beneficiary: beneficiaryOf(event),
      }
      found.set(transaction.hash, { ...jsonOf(scored), payments: storedPayments(payments, event, { own, assets }) })
    }
  }
  signal.throwIfAborted()
  return found
}

function unreadable(reason: string, hint: string, cause?: unknown): CodedError {
  return new CodedError('DETECT_LABELS_UNREADABLE', `no label was imported: ${reason}`, { hint, cause })
}
