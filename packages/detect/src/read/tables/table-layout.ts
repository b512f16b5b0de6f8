import { isExplorerHeader } from '../transactions/explorer-export.ts'
import { comparable, meaningOf } from '../transactions/known-fields.ts'
import { type ColumnMapping, type Exporter, exporterOf, mappedMeaning } from './column-mapping.ts'
import { amountColumns, type Column, type ColumnNames, type Fields, findColumns } from './columns.ts'

/** Assigns meanings to the columns of one header, and remembers what they were read as. */
export class TableLayout {
  readonly header: readonly string[]
  readonly exporter: Exporter | undefined
  /** Whether the table lists transactions as a block explorer exports them. */
  readonly isOfExplorer: boolean
  /** The name in the file of each known column. */
  readonly names: ColumnNames
  /** The columns that neither the user nor the exporter gives a meaning. */
  readonly unmapped: readonly string[]
  /** What each column was read as, by its name in the file. */
  readonly readAs = new Map<string, string>()
  /** The name that the parsers know, for each column that they may read. */
  readonly #knownAs = new Map<string, string>()

  constructor(header: readonly string[], mapping: ColumnMapping | undefined) {
    this.header = header
    this.exporter = exporterOf(header)
    const chosen = header.flatMap((name) => mappedMeaning(name, mapping) ?? [])
    const unmapped: string[] = []
    for (const name of header) {
      const ofUser = mappedMeaning(name, mapping)
      const meaning = ofUser ?? mappedMeaning(name, this.exporter?.mapping)
      const isDisplaced = ofUser === undefined && chosen.some((other) => haveSameMeaning(other, meaning ?? name))
      if (meaning === 'ignore' || isDisplaced) continue
      if (meaning === undefined) unmapped.push(name)
      this.#knownAs.set(name, meaning ?? name)
    }
    this.unmapped = unmapped
    this.isOfExplorer = isExplorerHeader([...this.#knownAs.values()])
    this.names = findColumns(this.#knownAs)
  }

  /** Returns the name under which the parsers see a column, or `undefined` if it is hidden from them. */
  knownAs(name: string): string | undefined {
    return this.#knownAs.get(name)
  }

  /** Gives the mapped cells of a record the names of their meanings. */
  renamed(record: Fields): Fields {
    if (this.unmapped.length === this.header.length) return record
    return Object.fromEntries(this.#knownAs.entries().map(([name, known]) => [known, record[name]]))
  }
}

function haveSameMeaning(one: string, other: string): boolean {
  return roleOf(one) === roleOf(other)
}

function roleOf(name: string): string {
  const [column] = Object.keys(findColumns(new Map([[name, name]]))) as Column[]
  if (amountColumns.some((amount) => amount === column)) return 'amount'
  if (column !== undefined && column !== 'ofTransaction') return column
  const meaning = meaningOf(name)
  return meaning.kind === 'field' ? meaning.field : comparable(name)
}
