import { roughDurationText } from '@windlass/interfaces/duration-text'
import type { Output, Terminal } from '../terminal.ts'

/** The reporters name what they wait for a little sooner, so this line covers only the other waits. */
const longestSilenceMs = 15_000

/** Returns a terminal that says that its command still works whenever it has been silent for long, except during a question. */
export function withSignsOfLife(terminal: Terminal): Terminal & Disposable {
  const startedAtMs = Date.now()
  let openQuestions = 0
  const timer = setInterval(() => {
    if (openQuestions === 0) terminal.stderr.write(`  still working (${roughDurationText(Date.now() - startedAtMs)})\n`)
  }, longestSilenceMs).unref()
  const followed = (output: Output): Output => ({
    ...output,
    write(text) {
      timer.refresh()
      output.write(text)
    },
  })
  return {
    ...terminal,
    stdout: followed(terminal.stdout),
    stderr: followed(terminal.stderr),
    async ask(question, deadline) {
      openQuestions++
      try {
        return await terminal.ask(question, deadline)
      } finally {
        openQuestions--
      }
    },
    [Symbol.dispose]: () => clearInterval(timer),
  }
}
