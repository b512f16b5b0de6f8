import type { Block } from '@ethereumjs/block'
import type { VM } from '@ethereumjs/vm'
import { bytesToHex } from '../../crypto/bytes-to-hex.ts'
import type { FrameEnd, FrameStart } from '../../evm/context.ts'
import { environmentOf } from '../../evm/context.ts'
import type { Ledger } from '../../ledger/ledger.ts'
import { evmOf } from '../../ledger/pausing-evm.ts'
import { beforeTransactions } from '../../ledger/system-operations.ts'
import { cpuMs, Turn } from '../../turn-time.ts'
import { type ApplyOptions, applyMessage, interpretObserved } from '../execution/apply-message.ts'
import { type Message, messageOfTransaction, type Outcome } from '../execution/message.ts'
import { serverError } from '../server/rpc-method.ts'
import { createTracer, type TraceOptions } from './create-tracer.ts'
import { observeExecution } from './observe-execution.ts'
import { type TracedTransaction, TraceLength } from './tracer.ts'

/** Default and maximum timeout for the trace of one transaction. */
const defaultTimeoutMs = 5_000
const maxTimeoutMs = 10_000

const unitsMs: Record<string, number> = { ns: 1e-6, us: 1e-3, µs: 1e-3, ms: 1, s: 1_000, m: 60_000, h: 3_600_000 }
const maxTextLength = 100
const part = /(\d+\.?\d*|\.\d+)(ns|us|µs|ms|s|m|h)/g

/** Parses a timeout such as `500ms` or `1m30s` in the format of go-ethereum. */
function traceTimeoutMs(text: string | null | undefined): number {
  if (text == null) return defaultTimeoutMs
  if (text === '' || text.length > maxTextLength || text.replaceAll(part, '') !== '')
    throw serverError(`time: invalid duration ${JSON.stringify(text.slice(0, maxTextLength))}`)
  const parts = text.matchAll(part).map(([, count, unit = '']) => Number(count) * (unitsMs[unit] ?? 0))
  return Math.min(
    maxTimeoutMs,
    parts.reduce((sum, ms) => sum + ms, 0),
  )
}

type TraceMessageOptions = ApplyOptions & {
  readonly trace: TraceOptions
  readonly transaction: TracedTransaction
  readonly length: TraceLength
}

/** Applies a message to the state of `vm` and traces it. */
export async function traceMessage(
  vm: VM,
  message: Message,
  options: TraceMessageOptions,
): Promise<{ readonly report: unknown; readonly outcome: Outcome }> {
  let tracer = await beginTrace(vm, message, options)
  const endsMs = cpuMs() + traceTimeoutMs(options.trace.timeout)
  const checkTime = (): void => {
    if (cpuMs() > endsMs) throw serverError('execution timeout')
  }
  const { enter, exit, log } = tracer
  if (log !== undefined && evmOf(vm).interpreterRules !== undefined) {
    const outcome = await interpretObserved(vm, message, {
      ...options,
      observer: { enter, exit, log },
      onPause: checkTime,
    })
    if (outcome !== undefined) return { report: await tracer.report(outcome), outcome }
    tracer = await beginTrace(vm, message, options)
  }
  const turn = new Turn()
  using _observed = observeExecution(vm, {
    ...tracer,
    async step(step) {
      if (turn.isOver) {
        checkTime()
        await turn.next()
      }
      await tracer.step?.(step)
    },
  })
  const outcome = await applyMessage(vm, message, options)
  return { report: await tracer.report(outcome), outcome }
}

/** Creates a tracer whose calls count towards the length of the response. */
async function beginTrace(vm: VM, message: Message, { trace, environment, transaction, length }: TraceMessageOptions) {
  const tracer = createTracer(trace)
  await tracer.begin?.({ vm, message, environment, transaction, length })
  return {
    ...tracer,
    enter(frame: FrameStart) {
      length.add(2 * frame.input.length)
      return tracer.enter?.(frame)
    },
    exit(frame: FrameEnd) {
      length.add(2 * frame.output.length)
      return tracer.exit?.(frame)
    },
  }
}

/** Runs the transactions of blocks again, on the state of their parents. */
export function replayTransactions(ledger: Ledger) {
  /** The state before the transactions of a block. */
  const stateBefore = async (block: Block): Promise<VM> => {
    if (block.header.number === 0n) throw serverError('genesis is not traceable')
    const parent = await ledger.blockByHash(block.header.parentHash)
    if (parent === undefined) throw serverError(`parent ${bytesToHex(block.header.parentHash)} not found`)
    const vm = await ledger.vmAt(parent, block.common)
    await beforeTransactions(vm, block)
    return vm
  }
  const messageAt = (block: Block, index: number) => {
    const transaction = block.transactions[index]
    if (transaction === undefined) throw serverError('transaction not found')
    return messageOfTransaction(transaction, ledger.senderOf(transaction), block.header.baseFeePerGas ?? 0n)
  }
  /** Runs the transactions of a block before `end` and returns the state after them and the number of their logs. */
  const runUpTo = async (block: Block, end: number) => {
    const vm = await stateBefore(block)
    const environment = environmentOf(block.header)
    let logs = 0
    for (let index = 0; index < end; index++)
      logs += (await applyMessage(vm, messageAt(block, index), { environment, validate: true })).logs.length
    return { vm, logs }
  }
  const traceAt = async (
    block: Block,
    index: number,
    options: { vm: VM; logsBefore: number; trace: TraceOptions; length: TraceLength },
  ) => {
    const { vm, logsBefore, trace, length } = options
    const hash = block.transactions[index]?.hash()
    const transaction = { blockNumber: block.header.number, blockHash: block.hash(), hash, index, logsBefore }
    const environment = environmentOf(block.header)
    return traceMessage(vm, messageAt(block, index), { environment, validate: true, trace, length, transaction })
  }
  const traceBlock = async (block: Block, trace: TraceOptions, length = new TraceLength()) => {
    const vm = await stateBefore(block)
    const results: { txHash: string; result: unknown }[] = []
    let logsBefore = 0
    for (const [index, transaction] of block.transactions.entries()) {
      const { report, outcome } = await traceAt(block, index, { vm, logsBefore, trace, length })
      results.push({ txHash: bytesToHex(transaction.hash()), result: report })
      logsBefore += outcome.logs.length
    }
    return results
  }
  return {
    runUpTo,
    traceBlock,
    async traceTransaction(block: Block, index: number, trace: TraceOptions): Promise<unknown> {
      const { vm, logs } = await runUpTo(block, index)
      return (await traceAt(block, index, { vm, logsBefore: logs, trace, length: new TraceLength() })).report
    },
  }
}
