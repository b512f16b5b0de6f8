import { explorerMeaningOf } from '../transactions/explorer-export.ts'
import { comparable, keysOfFields, meaningOf } from '../transactions/known-fields.ts'
import type { Cells } from './cells.ts'
import type { Entity } from './parse-row.ts'
import type { TableLayout } from './table-layout.ts'

/** Records with ever new keys must not fill the memory or the screen. */
const maxLayouts = 100
const maxListedColumns = 40

/** Collects how the rows of one file were read. */
export class TableReport {
  readonly #entities = new Set<Entity>()
  readonly #layouts = new Set<TableLayout>()
  readonly #transactionLayouts = new Set<TableLayout>()

  /** Adds a row before it is parsed. */
  add(cells: Cells, entity: Entity): void {
    if (this.#layouts.size >= maxLayouts || entity === 'other' || Array.isArray(cells.fields.transactions)) return
    this.#entities.add(entity)
    this.#layouts.add(cells.layout)
    if (entity !== 'transaction' || this.#transactionLayouts.has(cells.layout)) return
    this.#transactionLayouts.add(cells.layout)
    markTransactionFields(cells)
  }

  /** Completes "FILE was read as". Returns `undefined` for a file of whole blocks, which is no table. */
  describe(): string | undefined {
    const layouts = [...this.#layouts]
    if (layouts.length === 0) return undefined
    const readAs = new Map(layouts.flatMap((layout) => [...layout.readAs]))
    const names = [...new Set(layouts.flatMap(({ header }) => header))]
    const read = names.flatMap((name) => {
      const meaning = readAs.get(name)
      if (meaning === undefined) return []
      return comparable(name) === comparable(meaning) ? printable(name) : `${printable(name)} as ${meaning}`
    })
    const ignored = names.filter((name) => !readAs.has(name)).map(printable)
    const exporter = layouts[0]?.exporter
    const entities = [...this.#entities].map((entity) => `${entity}s`).join(' and ')
    return `${exporter ? `${exporter.name}'s ` : ''}${entities}, with the columns: ${listed(read)}; ignored: ${listed(ignored)}`
  }
}

/** Marks the columns that the parser of transactions reads, which gets the whole record instead of single cells. */
function markTransactionFields({ layout, fields }: Cells): void {
  const keys = keysOfFields(fields)
  for (const name of layout.header) {
    const known = layout.knownAs(name)
    if (known === undefined) continue
    const meaning = meaningOf(known)
    const ofExplorer = layout.isOfExplorer ? explorerMeaningOf(known) : undefined
    if (ofExplorer !== undefined) layout.readAs.set(name, ofExplorer)
    else if (meaning.kind === 'field' && known === (keys.get(meaning.field) ?? known))
      layout.readAs.set(name, meaning.field === 'value' ? 'amount in base units' : meaning.field)
    else if (['blockhash', 'receipt'].includes(comparable(known))) layout.readAs.set(name, known)
  }
}

function printable(name: string): string {
  return /^[\w ().]{1,60}$/.test(name) ? name : JSON.stringify(name.slice(0, 60))
}

function listed(names: readonly string[]): string {
  const more = names.length > maxListedColumns ? ` and ${names.length - maxListedColumns} more` : ''
  return `${names.slice(0, maxListedColumns).join(', ') || 'none'}${more}`
}
