import type { Log } from '@ethereumjs/evm'
import { bigIntToHex, intToHex } from '@ethereumjs/util'
import type { z } from 'zod'
import { bytesToHex } from '../../crypto/bytes-to-hex.ts'
import type { FrameEnd, FrameStart } from '../../evm/context.ts'
import { exceptionName, revertReason } from '../execution/exception.ts'
import { readLog } from './collect-logs.ts'
import { flagSchema, type Tracer, tracerOptionsSchema } from './tracer.ts'

export const callTracerOptionsSchema = tracerOptionsSchema('callTracerConfig', {
  onlyTopCall: flagSchema,
  /** Includes the logs of each call. */
  withLog: flagSchema,
})

interface CallLog {
  readonly address: string
  readonly topics: readonly string[]
  readonly data: string
  readonly index: string
  /** Number of inner calls before the log. */
  readonly position: string
}

export interface CallFrame {
  readonly type: string
  readonly from: string
  readonly to?: string | undefined
  readonly value?: string | undefined
  readonly gas: string
  readonly gasUsed: string
  readonly input: string
  readonly output?: string | undefined
  readonly error?: string | undefined
  readonly revertReason?: string | undefined
  readonly calls?: CallFrame[] | undefined
  readonly logs?: CallLog[] | undefined
}

interface OpenFrame {
  readonly frame: CallFrame
  readonly calls: CallFrame[]
  readonly logs: CallLog[]
  readonly firstLogIndex: number
}

/** Result for a transaction without any call. */
const emptyFrame: CallFrame = { type: 'CALL', from: '0x', gas: '0x0', gasUsed: '0x0', input: '0x' }

/** Reports a transaction as a tree of calls. */
export function callTracer({ onlyTopCall, withLog }: z.output<typeof callTracerOptionsSchema>): Tracer<CallFrame> {
  const open: OpenFrame[] = []
  let top: CallFrame | undefined
  let gasLimit = 0n
  let logIndex = 0
  const add = (log: Log | undefined): void => {
    const current = open.at(-1)
    if (log === undefined || current === undefined) return
    const [address, topics, data] = log
    current.logs.push({
      address: bytesToHex(address),
      topics: topics.map((topic) => bytesToHex(topic)),
      data: bytesToHex(data),
      index: intToHex(logIndex++),
      position: intToHex(current.calls.length),
    })
  }
  return {
    begin({ message, transaction }) {
      gasLimit = message.gasLimit
      logIndex = transaction.logsBefore
    },
    enter(start) {
      open.push({ frame: frameOf(start), calls: [], logs: [], firstLogIndex: logIndex })
      if (withLog) add(start.transferLog)
    },
    exit(end) {
      const closed = open.pop()
      if (closed === undefined) return
      const hasFailed = end.exception !== undefined
      // Later logs reuse the indexes of reverted logs.
      if (hasFailed) logIndex = closed.firstLogIndex
      const calls = hasFailed ? closed.calls.map(withoutLogs) : closed.calls
      const frame = {
        ...ended(closed.frame, end),
        calls: calls.length > 0 ? calls : undefined,
        logs: closed.logs.length > 0 && !hasFailed ? closed.logs : undefined,
      }
      const parent = open.at(-1)
      if (parent === undefined) top = frame
      else if (!onlyTopCall) parent.calls.push(frame)
    },
    step(step) {
      if (withLog) add(readLog(step))
    },
    log(log) {
      if (withLog) add(log)
    },
    report: ({ gasUsed }) => ({ ...(top ?? emptyFrame), gas: bigIntToHex(gasLimit), gasUsed: bigIntToHex(gasUsed) }),
  }
}

function withoutLogs(frame: CallFrame): CallFrame {
  return { ...frame, calls: frame.calls?.map(withoutLogs), logs: undefined }
}

function frameOf({ type, from, to, value, gas, input }: FrameStart): CallFrame {
  return {
    type,
    from: from.toString(),
    to: to.toString(),
    value: type === 'STATICCALL' ? undefined : bigIntToHex(value),
    gas: bigIntToHex(gas),
    gasUsed: '0x0',
    input: bytesToHex(input),
  }
}

function ended(frame: CallFrame, { exception, output, gasUsed, lastStep }: FrameEnd): CallFrame {
  const isReverted = exception?.error === 'revert'
  return {
    ...frame,
    to: exception && frame.type.startsWith('CREATE') ? undefined : frame.to,
    gasUsed: bigIntToHex(gasUsed),
    output: output.length > 0 && (exception === undefined || isReverted) ? bytesToHex(output) : undefined,
    error: exception && exceptionName(exception, lastStep),
    revertReason: isReverted ? revertReason(output) : undefined,
  }
}
