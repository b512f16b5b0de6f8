import type { Output } from '../../terminal.ts'

const redrawMs = 250
/** A pipe gets its first sign of life after this much silence, and further ones at the longer interval. */
const firstSignMs = 10_000
const nextSignMs = 25_000
const clearLine = '\r\u001b[2K'

/** Shows what a command waits for: in one line that a terminal redraws, or now and then in a pipe. */
export class WaitLine implements Disposable {
  readonly #output: Output
  readonly #describe: () => string | undefined
  #timer: NodeJS.Timeout | undefined
  #isDrawn = false
  #isOver = false

  /** `describe` returns nothing while the command does not wait, so that the line never covers a question. */
  constructor(output: Output, describe: () => string | undefined) {
    this.#output = output
    this.#describe = describe
    this.#schedule(firstSignMs)
  }

  /** Makes room for other output, which also ends the silence. */
  interrupt(): void {
    this.erase()
    this.#schedule(firstSignMs)
  }

  erase(): void {
    if (this.#isDrawn) this.#output.write(clearLine)
    this.#isDrawn = false
  }

  [Symbol.dispose](): void {
    this.#isOver = true
    this.interrupt()
  }

  #schedule(inPipeMs: number): void {
    clearTimeout(this.#timer)
    if (!this.#isOver)
      this.#timer = setTimeout(() => this.#show(), this.#output.isTerminal ? redrawMs : inPipeMs).unref()
  }

  #show(): void {
    const { isTerminal, stream, write } = this.#output
    const text = this.#describe()?.replaceAll(/\p{Cc}+/gu, ' ')
    this.#schedule(text === undefined ? firstSignMs : nextSignMs)
    if (text === undefined) return
    write(isTerminal ? clearLine + text.slice(0, (stream.columns || 80) - 1) : `${text}\n`)
    this.#isDrawn = isTerminal
  }
}
