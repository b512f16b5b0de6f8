/** Columns as wide as their widest cell, two spaces apart. */
export function tableLines(rows: readonly (readonly string[])[]): readonly string[] {
  const widths: number[] = []
  for (const row of rows)
    for (const [column, cell] of row.entries()) widths[column] = Math.max(widths[column] ?? 0, cell.length)
  return rows.map((row) =>
    row
      .map((cell, column) => cell.padEnd(widths[column] ?? 0))
      .join('  ')
      .trimEnd(),
  )
}

const hanging = '    '

/** Lays out a table whose rows have indented lines below them, for texts that would make a column too wide. */
export function tableWithNotes(
  heading: readonly string[],
  rows: readonly { readonly cells: readonly string[]; readonly notes: readonly string[] }[],
): readonly string[] {
  const lines = tableLines([heading, ...rows.map(({ cells }) => cells)])
  return lines.flatMap((line, index) => [line, ...(rows[index - 1]?.notes ?? []).map((note) => hanging + note)])
}

/**
 * Breaks lines that the terminal would break inside a word or a number: at the gap between two columns of a table, else
 * at a space. An entry of several lines is a document and stays unchanged.
 */
export function fitLines(lines: readonly string[], columns: number | undefined): readonly string[] {
  if (columns === undefined || columns <= 2 * hanging.length) return lines
  return lines.flatMap((line) => (line.includes('\n') ? [line] : fitLine(line, columns)))
}

function fitLine(line: string, columns: number): readonly string[] {
  if (line.length <= columns) return [line]
  const indent = line.length - line.trimStart().length
  const head = line.slice(0, columns + 1)
  const gap = head.lastIndexOf('  ')
  const at = gap > indent ? gap : head.lastIndexOf(' ')
  if (at <= indent) return [line]
  return [line.slice(0, at).trimEnd(), ...fitLine(hanging + line.slice(at).trim(), columns)]
}
