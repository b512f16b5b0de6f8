import { type Column, type ColumnNames, columnLabels, type Fields } from './columns.ts'
import type { TableLayout } from './table-layout.ts'

/** Gives access to the cells of a record by their meaning, whatever its exporter calls them. */
export class Cells {
  readonly layout: TableLayout
  readonly names: ColumnNames
  /** The record as the file has it. */
  readonly record: Fields
  /** The record after the mapping of its columns. */
  readonly fields: Fields

  constructor(record: Fields, layout: TableLayout) {
    this.layout = layout
    this.names = layout.names
    this.record = record
    this.fields = layout.renamed(record)
  }

  /** Returns whether the table has any of these columns. */
  has(...columns: readonly Column[]): boolean {
    return columns.some((column) => this.names[column] !== undefined)
  }

  /** Returns a cell, or `undefined` if it is missing or empty. Its column is reported as read. */
  get(column: Column): unknown {
    const name = this.names[column]
    if (name !== undefined && !this.layout.readAs.has(name))
      this.layout.readAs.set(name, columnLabels[column] ?? column)
    return this.peek(column)
  }

  /** Returns a cell as {@link get} does, but does not report its column as read. */
  peek(column: Column): unknown {
    const name = this.names[column]
    const value = name === undefined ? undefined : this.record[name]
    return value === null || value === '' ? undefined : value
  }
}
