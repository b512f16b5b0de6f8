import { stripVTControlCharacters } from 'node:util'
import cliTruncate from 'cli-truncate'
import { createLogUpdate } from 'log-update'
import type { Output } from '../terminal.ts'

/** A part of the terminal that is redrawn in place. */
export function liveScreen(output: Output) {
  const update = createLogUpdate(output.stream, { showCursor: true })
  let shown: readonly string[] = []
  let drawnColumns = 0
  /** If the terminal has become narrower, the drawing has wrapped into more lines, which must be cleared too. */
  function returnToTop(columns: number): void {
    if (columns < drawnColumns) {
      const rows = shown.map((line) => Math.ceil(stripVTControlCharacters(line).length / columns) || 1)
      output.stream.moveCursor(0, shown.length - rows.reduce((sum, count) => sum + count, 0))
    }
    drawnColumns = columns
  }
  return {
    /** Truncates lines to the width of the terminal, so that none wraps. */
    draw(lines: readonly string[]): void {
      returnToTop(output.stream.columns)
      shown = lines.map((line) => cliTruncate(line, output.stream.columns))
      update(shown.join('\n'))
      // A shorter drawing would leave the end of the previous one on the screen.
      output.stream.clearScreenDown()
    },
    /** Leaves the last drawing on the screen; later output appears below it. */
    keep(): void {
      // Write the lines normally: the final output must not depend on the previous drawing.
      update.clear()
      update.done()
      output.write(`${shown.join('\n')}\n`)
      output.stream.clearScreenDown()
    },
  }
}
