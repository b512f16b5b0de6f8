import type { z } from 'zod'
import { bytesToHex } from '../../crypto/bytes-to-hex.ts'
import { precompileAddresses } from '../../ledger/precompiles.ts'
import { type CallFrame, callTracer } from './call-tracer.ts'
import { flagSchema, type TracedTransaction, type Tracer, tracerOptionsSchema } from './tracer.ts'

export const flatCallTracerOptionsSchema = tracerOptionsSchema('flatCallTracerConfig', {
  /** Converts error messages to those of Parity. */
  convertParityErrors: flagSchema,
  includePrecompiles: flagSchema,
})

type Options = z.output<typeof flatCallTracerOptionsSchema>

/** Prefixes of error messages, with the corresponding messages of Parity. */
const parityErrors: readonly (readonly [string, string])[] = [
  ['contract creation code storage out of gas', 'Out of gas'],
  ['out of gas', 'Out of gas'],
  ['gas uint64 overflow', 'Out of gas'],
  ['max code size exceeded', 'Out of gas'],
  ['invalid jump destination', 'Bad jump destination'],
  ['execution reverted', 'Reverted'],
  ['return data out of bounds', 'Out of bounds'],
  ['stack limit reached', 'Out of stack'],
  ['invalid input length', 'Built-in failed'],
  ['invalid opcode', 'Bad instruction'],
  ['stack underflow', 'Stack underflow'],
]

/** A call, a creation or a self-destruction, with its place in the tree of calls. */
export interface FlatCall {
  readonly type: 'call' | 'create' | 'suicide'
  readonly action: Readonly<Record<string, string | undefined>>
  readonly result?: Readonly<Record<string, string | undefined>> | undefined
  readonly error?: string | undefined
  readonly subtraces: number
  readonly traceAddress: readonly number[]
  readonly blockHash: string | null
  readonly blockNumber: number
  readonly transactionHash: string | null
  readonly transactionPosition: number
}

/** Lists the calls of a transaction with their positions in the tree, like Parity's `trace_` methods. */
export function flatCallTracer(options: Options): Tracer<readonly FlatCall[]> {
  const inner = callTracer({})
  let transaction: TracedTransaction | undefined
  let precompiles: ReadonlySet<string> = new Set()
  return {
    ...inner,
    async begin(start) {
      transaction = start.transaction
      precompiles = new Set(precompileAddresses(start.vm.common).map((address) => `0x${address}`))
      await inner.begin?.(start)
    },
    report(outcome) {
      const isIncluded = ({ type, to = '' }: CallFrame) =>
        options.includePrecompiles || !(type === 'CALL' || type === 'STATICCALL') || !precompiles.has(to)
      const flatten = (frame: CallFrame, traceAddress: readonly number[]): FlatCall[] => {
        const calls = (frame.calls ?? []).filter(isIncluded)
        const error = frame.error && options.convertParityErrors ? parityError(frame.error) : frame.error
        const entry = {
          ...described(frame),
          error,
          subtraces: calls.length,
          traceAddress,
          blockHash: transaction?.blockHash ? bytesToHex(transaction.blockHash) : null,
          blockNumber: Number(transaction?.blockNumber ?? 0n),
          transactionHash: transaction?.hash ? bytesToHex(transaction.hash) : null,
          transactionPosition: transaction?.index ?? 0,
        }
        return [entry, ...calls.flatMap((call, index) => flatten(call, [...traceAddress, index]))]
      }
      return flatten(inner.report(outcome), [])
    },
  }
}

function described(frame: CallFrame): Pick<FlatCall, 'type' | 'action' | 'result'> {
  const { type, from, to, gas, gasUsed, value = '0x0', input, output = '0x', error } = frame
  // A reverted call has a result, because its return value contains the reason. Other failed calls have none.
  const hasResult = error === undefined || error === 'execution reverted'
  if (type === 'SELFDESTRUCT') return { type: 'suicide', action: { address: from, balance: value, refundAddress: to } }
  if (type === 'CREATE' || type === 'CREATE2')
    return {
      type: 'create',
      action: { creationMethod: type.toLowerCase(), from, gas, value, init: input },
      result: hasResult ? { gasUsed, code: output, address: to } : undefined,
    }
  return {
    type: 'call',
    action: { callType: type.toLowerCase(), from, to, gas, value, input },
    result: hasResult ? { gasUsed, output } : undefined,
  }
}

function parityError(error: string): string {
  return parityErrors.find(([start]) => error.startsWith(start))?.[1] ?? error
}
