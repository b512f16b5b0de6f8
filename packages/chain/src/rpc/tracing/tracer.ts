import type { Log } from '@ethereumjs/evm'
import type { VM } from '@ethereumjs/vm'
import { z } from 'zod'
import type { Environment } from '../../evm/context.ts'
import type { Message, Outcome } from '../execution/message.ts'
import { goTypes, wrongType } from '../json/json-schema.ts'
import { serverError } from '../server/rpc-method.ts'
import type { ExecutionObserver } from './observe-execution.ts'

/** An option that is on or off. */
export const flagSchema = z.boolean({ error: wrongType('bool') }).nullish()

/** Returns the schema of the options of a tracer. `name` is that of their type in go-ethereum. */
export function tracerOptionsSchema<Shape extends z.core.$ZodLooseShape>(name: string, shape: Shape) {
  const goType = `native.${name}`
  return z.object(shape, { error: wrongType(goType) }).register(goTypes, { name: goType })
}

/** The traced transaction. A call has no hashes. */
export interface TracedTransaction {
  readonly blockNumber: bigint
  readonly blockHash?: Uint8Array
  readonly hash?: Uint8Array | undefined
  readonly index: number
  /** Number of logs of the preceding transactions of the block. */
  readonly logsBefore: number
}

/** Maximum length of all traces in a response, in characters. */
const maxTraceLength = 100 * 2 ** 20

/** Counts the length of the traces in a response, which wait in memory until the last one is complete. */
export class TraceLength {
  #characters = 0

  add(characters: number): void {
    this.#characters += characters
    if (this.#characters > maxTraceLength)
      throw serverError('the trace is too large: set limit, or disableStack and disableStorage')
  }
}

/** Context of a trace. */
interface TraceStart {
  readonly vm: VM
  readonly message: Message
  readonly environment: Environment
  readonly transaction: TracedTransaction
  readonly length: TraceLength
}

/** Observes a transaction and reports on it. */
export interface Tracer<Report = unknown> extends ExecutionObserver {
  /** Called before the transaction changes anything. */
  readonly begin?: (start: TraceStart) => void | Promise<void>
  /** Takes the place of `step` in a tracer that needs only calls and logs, which the interpreter reports. */
  readonly log?: (log: Log) => void
  /** Returns the report as a JSON value. */
  readonly report: (outcome: Outcome) => Report
}
