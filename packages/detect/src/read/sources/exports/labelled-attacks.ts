import { ExportContext } from '../../tables/export-context.ts'
import { isAttackLabel, labelNames } from '../../tables/label-column.ts'
import { hasKnownColumns, readRecords } from './read-records.ts'

/** Yields the hashes of the rows that a table labels as attacks. It reads only the first row if that has no label column. */
export async function* attacksIn(path: string, signal: AbortSignal): AsyncGenerator<string> {
  const context = new ExportContext({})
  let columns: readonly string[] | undefined
  try {
    for await (const { json } of readRecords(path, { isHeader: (row) => hasKnownColumns(row, undefined), signal })) {
      const record: Record<string, unknown> = typeof json === 'object' ? { ...json } : {}
      columns ??= Object.keys(record).filter((name) => labelNames.test(name))
      if (columns.length === 0) return
      if (columns.some((name) => isAttackLabel(record[name])))
        yield String(context.cellsOf(record).get('hash')).toLowerCase()
    }
  } catch {
    // The reader of the transactions reports a damaged file, when it reaches that place.
    signal.throwIfAborted()
  }
}
