import { describeError, systemCode } from '@windlass/errors/describe-error'
import type { logLevelSchema } from '@windlass/interfaces/service-settings'
import { type DestinationStream, destination, type Logger, pino, stdTimeFunctions } from 'pino'
import type { z } from 'zod'

export type { Logger } from 'pino'
export type LogLevel = z.output<typeof logLevelSchema>

/**
 * A logger that writes one JSON object per line, with ISO times and level names.
 *
 * An error under `err` is written with its code, hint and causes. The stack is added only for errors that are not ours,
 * because our codes already identify the place.
 */
export function createLogger(options: {
  /** Name of the process, stable across restarts: `node-0`. */
  readonly name: string
  readonly level: LogLevel
  /** Destination of the lines; standard output if omitted. */
  readonly stream?: DestinationStream
  /** The callback gets each line after it was written. */
  readonly onLine?: (line: string) => void
}): Logger {
  const { name, level, stream, onLine } = options
  const settings = {
    level,
    base: { name },
    timestamp: stdTimeFunctions.isoTime,
    formatters: { level: (label: string) => ({ level: label }) },
    serializers: { err: serializeError },
  }
  // Written synchronously, so that the last lines of a process that ends are complete and in order.
  const written = stream ?? standardOutput()
  if (onLine === undefined) return pino(settings, written)
  const write = (line: string): void => {
    written.write(line)
    onLine(line)
  }
  return pino(settings, { write })
}

/** Drops the lines that cannot be written: if the output is a file, a full disk must not end the process. */
function standardOutput(): DestinationStream {
  // One that has failed would keep every further line in memory.
  const open = (): DestinationStream =>
    destination({ dest: 1, sync: true }).on('error', (error: unknown) => {
      if (systemCode(error) !== 'EPIPE') output = open()
    })
  let output = open()
  return { write: (line) => output.write(line) }
}

function serializeError(error: unknown): object {
  const description = describeError(error)
  const stack = description.code === 'UNEXPECTED' && error instanceof Error ? error.stack : undefined
  return stack === undefined ? description : { ...description, stack }
}
