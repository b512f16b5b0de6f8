import { z } from 'zod'
import { plainValue } from '../transactions/plain-value.ts'
import { zeroAddress } from '../transactions/public-chains.ts'
import { quantitySchema } from '../transactions/quantity.ts'
import { baseUnitsOf, hasDoubtfulMark } from '../transactions/written-number.ts'
import type { Cells } from './cells.ts'
import { amountColumns, type Column } from './columns.ts'
import type { ExportContext } from './export-context.ts'
import { parseCell, quoted, RowProblem } from './parse-cells.ts'

const usualDecimals = 18
const decimalsSchema = z.coerce.number().int().min(0).max(255)
const unitHint =
  'Pass --unit whole or --unit base. Or name the column token_value for whole tokens, or amount_raw for base units such as wei.'
const decimalMarkHint = 'Pass --decimal-mark point or --decimal-mark comma to a scan, or write amounts as 1250.5.'

export interface AmountOptions {
  readonly context: ExportContext
  readonly mayHaveDecimalComma?: boolean | undefined
}

/**
 * Parses the amount of a row into base units of its asset, which is address zero for the coin.
 *
 * @throws RowProblem if it is missing, or if its digits or its unit are ambiguous.
 */
export function parseAmount(cells: Cells, asset: string, options: AmountOptions): bigint {
  const { context } = options
  const column = amountColumns.find((one) => cells.has(one)) ?? 'amount'
  const name = cells.names[column] ?? column
  const cell = cells.get(column)
  if (cell === undefined) throw new RowProblem(`${name}: missing; an empty amount does not count as 0`)
  const known = context.assetAt(asset)
  const stated = cells.get('decimals') === undefined ? undefined : parseCell(cells, 'decimals', decimalsSchema)
  const unit = unitOf(cells, column, context)
  cells.layout.readAs.set(name, unit === 'whole' ? 'amount in whole units' : 'amount in base units')
  if (unit === 'whole') {
    const decimals = asset === zeroAddress ? usualDecimals : (known?.decimals ?? stated)
    if (decimals === undefined)
      context.note(
        `tokens that are not in \`assets\`, such as ${asset}, are assumed to have ${usualDecimals} decimals`,
        { topic: 'unknown decimals' },
      )
    const isCommaGrouping = cells.has('explorerTime') && !options.mayHaveDecimalComma
    const mayBeGrouped = options.mayHaveDecimalComma && hasDoubtfulMark(String(cell))
    const amount = baseUnitsOf(String(cell), { decimals: decimals ?? usualDecimals, isCommaGrouping })
    if (amount !== undefined && !mayBeGrouped) return amount
    throw new RowProblem(
      `${name}: ${quoted(cell)} is not a clear amount`,
      hasDoubtfulMark(String(cell)) ? decimalMarkHint : 'Write it as 1250.5.',
    )
  }
  const amount = quantitySchema.safeParse(plainValue('value', cell)).data
  if (amount === undefined)
    throw new RowProblem(
      `${name}: ${quoted(cell)} is not an exact number of base units`,
      `${hasDoubtfulMark(String(cell)) ? decimalMarkHint : 'Put large JSON numbers in quotes.'} ${unitHint}`,
    )
  if (known === undefined || stated === undefined || stated === known.decimals) return amount
  context.note(
    `the export gives ${asset} ${stated} decimals, but it is known as ${known.name} with ${known.decimals}; its amounts were converted, so check the chain`,
  )
  return (amount * 10n ** BigInt(known.decimals)) / 10n ** BigInt(stated)
}

function unitOf(cells: Cells, column: Column, context: ExportContext): 'whole' | 'base' {
  if (column === 'baseAmount') return 'base'
  if (column === 'wholeAmount') return 'whole'
  const isRawTable = cells.has('gas', 'logIndex', 'tracePath') && (!cells.has('asset') || cells.has('decimals'))
  if (column === 'value' && isRawTable) return 'base'
  if (context.unit !== undefined) return context.unit
  const name = cells.names[column]
  if (cells.has('explorerTime')) {
    context.note(`the column ${name} is read as whole coins or tokens; --unit base changes that`)
    return 'whole'
  }
  if (column === 'amount' || (cells.has('asset') && !cells.has('gas')))
    throw new RowProblem(`${name}: its unit is unknown`, unitHint)
  context.note(`the column ${name} is read as base units, such as wei; --unit whole changes that`)
  return 'base'
}
