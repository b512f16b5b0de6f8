/** Splits the chunks of a text stream into lines. Each chunk is searched once, so a long line takes linear time. */
export class LineBuffer {
  /** The text after the last line break. */
  unfinished = ''
  readonly #separator: string | RegExp

  constructor(separator: string | RegExp = '\n') {
    this.#separator = separator
  }

  /** Returns the lines that a chunk completes. */
  push(chunk: string): string[] {
    const lines = chunk.split(this.#separator)
    lines[0] = this.unfinished + lines[0]
    this.unfinished = lines.pop() ?? ''
    return lines
  }
}
