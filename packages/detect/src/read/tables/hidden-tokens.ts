import { comparable } from '../transactions/known-fields.ts'
import type { Cells } from './cells.ts'
import { columnOption } from './column-mapping.ts'
import type { ExportContext } from './export-context.ts'
import { quoted, RowProblem } from './parse-cells.ts'

/** Matches the names of token standards. */
export const tokenStandard = /^((erc|bep|trc)[-_ ]?(20|721|777|1155)|token)([-_ ]?transfer)?$/i
const assetName =
  /(asset|token|currency|ccy|symbol|ticker|coin|denom)(name|code|type|kind|standard|contract|addr|address)?$/
/** These columns may name a token although the amount is in coins: that of the fee, a party, or the other side of a trade. */
const otherSubject =
  /fee|gas|price|fiat|quote|tag|label|note|memo|comment|method|function|^from|^to(?!ken)|sender|recipient|receiver/

/**
 * Refuses to read the amount of a row as coins if a column that is not read says that it is in tokens.
 *
 * @param isWhole Whether the row is a whole transaction. Then only a column that is named like an asset counts.
 * @throws RowProblem
 */
export function refuseHiddenToken(
  cells: Cells,
  context: ExportContext,
  { isWhole }: { readonly isWhole: boolean },
): void {
  const { layout, record } = cells
  const found = layout.unmapped.filter((name) => {
    const cell = record[name]
    if (layout.readAs.has(name) || typeof cell !== 'string' || otherSubject.test(comparable(name))) return false
    if (assetName.test(comparable(name))) return tokenStandard.test(cell) || context.looksLikeToken(cell)
    return !isWhole && (tokenStandard.test(cell) || context.isKnownToken(cell))
  })
  const asset = found.find((name) => !tokenStandard.test(String(record[name])))
  const name = asset ?? found[0]
  if (name === undefined) return
  throw new RowProblem(
    `its amount would be read as the chain's coin, but the column ${quoted(name)} says ${quoted(record[name])}`,
    `Name the column with the token's address or symbol: ${columnOption(asset ?? 'NAME', 'asset')}. If the amounts are coins, pass ${columnOption(name, 'ignore')}.`,
  )
}
