import { isFailure, statusOf } from '../transactions/written-status.ts'
import type { Cells } from './cells.ts'
import { isMissingValue } from './columns.ts'
import type { ExportContext } from './export-context.ts'
import { quoted } from './parse-cells.ts'

const noError = /^(0|0\.0|0x0*|f|false|no|no[ _]?errors?|ok|success|\{\}|\[\])$/i

/** Returns whether a row's call has failed. If its cells contradict each other, the status decides, and a note says so. */
export function hasFailed(cells: Cells, origin: string, context: ExportContext): boolean {
  const [errorColumn] = (['isError', 'error'] as const).filter((column) => isError(cells.get(column)))
  const status = cells.get('status') ?? cells.get('receiptStatus')
  // The status of an explorer's internal transfer is an error flag, unlike that of a receipt.
  if (cells.has('explorerTime') && cells.has('internal'))
    return errorColumn !== undefined || /^(1$|error|fail)/i.test(String(status))
  if (errorColumn === undefined) return isFailure(status) || isUnpaid(cells, context)
  if (statusOf(status) !== 'succeeded') return true
  const { names } = cells
  context.note(
    `cells contradict each other, first in ${origin}: ${names.status ?? names.receiptStatus} is ${quoted(status)}, but ${names[errorColumn]} is ${quoted(cells.get(errorColumn))}; such rows count as successful`,
    { topic: `contradiction of ${names.status} and ${names[errorColumn]}` },
  )
  return false
}

/** Reads a status that no receipt has, and says how. Beside gas, such a status belongs to a pipeline and not to the payment. */
function isUnpaid(cells: Cells, context: ExportContext): boolean {
  const status = String(cells.get('status') ?? '')
  if (cells.has('gas') || isMissingValue(status) || statusOf(status) === 'succeeded') return false
  const isKnown = statusOf(status) === 'unpaid'
  context.note(
    isKnown
      ? `rows with the status ${quoted(status.toLowerCase())} count as not paid`
      : `rows with an unknown status, such as ${quoted(status)}, count as paid`,
    isKnown ? {} : { topic: 'unknown status' },
  )
  return isKnown
}

function isError(cell: unknown): boolean {
  const text = String(cell ?? '').trim()
  return !isMissingValue(text) && !noError.test(text)
}
