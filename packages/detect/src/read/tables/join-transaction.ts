import { zeroAddress } from '../transactions/public-chains.ts'
import type { InternalTransfer, Transaction, TransactionLog } from '../transactions/transaction.ts'
import { transferTopics } from '../transactions/transfer-topics.ts'
import type { ExportContext } from './export-context.ts'
import { type CoinTransferRow, type DetailRow, rowsOfKind } from './row.ts'

/** Adds the rows of other tables to a transaction. A transfer that several tables show counts once. */
export function withDetails(
  transaction: Transaction,
  details: readonly DetailRow[],
  context: ExportContext,
): Transaction {
  const [receipt] = rowsOfKind(details, 'receipt')
  const payments = rowsOfKind(details, 'coin-transfer')
  const hasFailedTrace = payments.some(({ tracePath, isFailed }) => tracePath === '' && isFailed)
  return {
    ...transaction,
    ...(transaction.logs?.length ? undefined : joinLogs(details, receipt?.logs ?? transaction.logs)),
    isFailed: transaction.isFailed || receipt?.isFailed || hasFailedTrace || undefined,
    internalTransfers: transaction.internalTransfers ?? internalTransfersOf(transaction, payments, context),
  }
}

/**
 * Describes the call of a transaction that only its details show. Unless one of them names the sender, the first payer
 * stands in for it. Returns `undefined` if they show no effect.
 */
export function inferCall(
  details: readonly DetailRow[],
): Pick<Transaction, 'from' | 'to' | 'valueWei' | 'input' | 'isSenderAssumed'> | undefined {
  const payments = rowsOfKind(details, 'coin-transfer').filter(({ isFailed }) => !isFailed)
  const call = (payments.find(({ tracePath }) => tracePath === '') ?? details.find((row) => row.call))?.call
  if (call !== undefined) return call
  const [payment] = payments
  if (payment?.isInternal === false)
    return { from: payment.from, to: payment.to, valueWei: payment.valueWei, isSenderAssumed: true }
  const logs = [...rowsOfKind(details, 'token-transfer'), ...rowsOfKind(details, 'log')].map(({ log }) => log)
  const transfer = logs.find(({ topics }) => topics[0] === transferTopics.transfer && Number(topics[1]) > 0)
  const from = transfer ? `0x${transfer.topics[1]?.slice(-40)}` : (payment?.from ?? zeroAddress)
  const to = transfer?.address ?? payment?.to ?? logs[0]?.address
  return to === undefined ? undefined : { from, to, valueWei: 0n, isSenderAssumed: true }
}

function joinLogs(
  details: readonly DetailRow[],
  ofReceipt: Transaction['logs'],
): Pick<Transaction, 'logs' | 'hasOnlyTransferLogs'> {
  if (ofReceipt?.length) return { logs: ofReceipt }
  const logs = rowsOfKind(details, 'log')
  // Logs are more exact, but their table may be limited to some contracts or events.
  const eventOf = ({ log }: { readonly log: TransactionLog }) => `${log.address} ${log.topics[0]}`
  const loggedEvents = new Set(logs.map(eventOf))
  const loggedIndexes = new Set(logs.flatMap(({ index }) => index ?? []))
  const transfers = rowsOfKind(details, 'token-transfer').filter(
    (row) => !loggedEvents.has(eventOf(row)) && !loggedIndexes.has(row.index ?? -1),
  )
  const rows = distinct([...logs, ...transfers], ({ log }) => `${log.address} ${log.topics} ${log.data}`)
  if (rows.length === 0) return { logs: ofReceipt }
  return { logs: rows.map(({ log }) => log), hasOnlyTransferLogs: logs.length === 0 || undefined }
}

function internalTransfersOf(
  transaction: Transaction,
  rows: readonly CoinTransferRow[],
  context: ExportContext,
): InternalTransfer[] | undefined {
  const frames = rows.filter(({ tracePath }) => tracePath !== undefined)
  const calls = distinct(
    frames.length > 0 ? frames : rows,
    (row) => `${row.from} ${row.to} ${row.valueWei} ${row.tracePath}`,
  )
  if (calls.length === 0) return undefined
  const failedPaths = new Set(frames.filter(({ isFailed }) => isFailed).map(({ tracePath }) => tracePath))
  const isReverted = ({ isFailed, tracePath }: CoinTransferRow) =>
    isFailed ||
    (failedPaths.size > 0 &&
      tracePath?.split(',').some((_, depth, steps) => failedPaths.has(steps.slice(0, depth).join())))
  const own = calls.find(
    ({ isInternal, from, valueWei, isFailed }) =>
      !isInternal && !isFailed && from === transaction.from && valueWei === transaction.valueWei,
  )
  const paid = calls.filter((row) => row !== own && row.valueWei > 0n && !isReverted(row))
  if (paid.some(({ isInternal, index }) => !isInternal && index !== undefined))
    context.note(
      "every listed transfer of coins counts, but cryo's native_transfers also lists reverted calls; a table of traces tells them apart",
    )
  return paid.flatMap(({ from, to, valueWei }) => (to === null ? [] : { from, to, value: valueWei }))
}

/**
 * Sorts rows and removes those that overlapping exports repeat. Equal rows of one file are separate transfers, unless they
 * also have the same index.
 */
function distinct<Kind extends DetailRow>(rows: readonly Kind[], contentOf: (row: Kind) => string): Kind[] {
  const kept = [...Map.groupBy(rows, contentOf).values()].flatMap((equal) => {
    const indexed = new Map(equal.filter(({ index }) => index !== undefined).map((row) => [row.index, row]))
    const byFile = Map.groupBy(
      equal.filter(({ index }) => index === undefined),
      ({ file }) => file,
    )
    return byFile
      .values()
      .reduce((most, others) => (others.length > most.length ? others : most), [...indexed.values()])
  })
  return kept.sort((one, other) => (one.index ?? 0) - (other.index ?? 0))
}
