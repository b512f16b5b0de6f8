import { onIgnoredError } from '@windlass/errors/may-fail'
import type { Terminal } from '../terminal.ts'

/** Prints the errors after which the command goes on, each text once. An optional file that is missing is not worth a line. */
export function showIgnoredErrors({ stderr }: Terminal): Disposable {
  const shown = new Set<string>()
  return onIgnoredError(({ code, message }) => {
    if (code === 'ENOENT' || shown.has(message)) return
    shown.add(message)
    stderr.write(`ignored: ${message}\n`)
  })
}
