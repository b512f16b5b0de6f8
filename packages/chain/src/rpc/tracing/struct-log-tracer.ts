import { bigIntToHex } from '@ethereumjs/util'
import { z } from 'zod'
import { bytesToHex, wordBytes, wordHex } from '../../crypto/bytes-to-hex.ts'
import { exceptionName, invalidInstruction } from '../execution/exception.ts'
import { callStipend, type Instruction } from './observe-execution.ts'
import { TraceLength, type Tracer } from './tracer.ts'

export const structLogOptionsSchema = z.object({
  enableMemory: z.boolean().nullish(),
  disableStack: z.boolean().nullish(),
  disableStorage: z.boolean().nullish(),
  enableReturnData: z.boolean().nullish(),
  /** Length of the trace after which no more instructions are added; 0 means no limit. */
  limit: z.int().min(0).nullish(),
})

interface StructLog {
  readonly pc: number
  op: string
  readonly gas: number
  gasCost: number
  readonly depth: number
  error?: string
  readonly stack?: readonly string[] | undefined
  readonly memory?: readonly string[] | undefined
  readonly returnData?: string | undefined
  readonly storage?: Readonly<Record<string, string>> | undefined
  readonly refund?: number | undefined
}

const sload = 0x54
const sstore = 0x55
const forwardingCalls: ReadonlySet<string> = new Set(['CALL', 'CALLCODE', 'DELEGATECALL', 'STATICCALL'])
/** Errors that occur before an instruction is executed. */
const errorsBefore = /^(out of gas|stack underflow|stack overflow)$/

/** Lists every instruction with the stack and its changes to storage. */
export function structLogTracer(options: z.output<typeof structLogOptionsSchema>): Tracer {
  const logs: StructLog[] = []
  const storage = new Map<string, Record<string, string>>()
  /** Return data of the last call in each open frame. */
  const returned: Uint8Array[] = []
  let total = new TraceLength()
  let ownLength = 0
  const storageOf = async (step: Instruction): Promise<Readonly<Record<string, string>> | undefined> => {
    const [slot, value] = step.stack.toReversed()
    const code = step.opcode.code
    if (slot === undefined || (code !== sload && (code !== sstore || value === undefined))) return undefined
    const current = code === sload ? await step.stateManager.getStorage(step.address, wordBytes(slot)) : value
    const address = step.address.toString()
    const slots = { ...storage.get(address), [wordHex(slot)]: wordHex(current ?? 0n) }
    storage.set(address, slots)
    return slots
  }
  return {
    begin({ length }) {
      total = length
    },
    enter({ type, gas, value }) {
      const last = logs.at(-1)
      returned.push(new Uint8Array())
      // The gas cost of a call includes the gas that it forwards.
      if (last && returned.length > 1 && forwardingCalls.has(type) && last.op === type)
        last.gasCost += Number(value > 0n && type !== 'DELEGATECALL' ? gas - callStipend : gas)
    },
    exit({ output, exception, lastStep }) {
      const depth = returned.length
      returned.pop()
      if (returned.length > 0) returned[returned.length - 1] = output
      const last = logs.at(-1)
      if (exception === undefined || last?.depth !== depth) return
      // Other errors occur during the execution of the instruction, after it was logged.
      if (errorsBefore.test(exception.error)) last.error = exceptionName(exception, lastStep)
      if (exception.error === 'invalid opcode' && lastStep !== undefined) last.op = invalidInstruction(lastStep)
    },
    async step(step) {
      const slots = options.disableStorage ? undefined : await storageOf(step)
      if (options.limit && ownLength > options.limit) return
      const returnData = returned.at(-1) ?? new Uint8Array()
      const log: StructLog = {
        pc: step.pc,
        // go-ethereum still uses the name from before the merge.
        op: step.opcode.name === 'PREVRANDAO' ? 'DIFFICULTY' : step.opcode.name,
        gas: Number(step.gasLeft),
        gasCost: gasCostOf(step.opcode),
        depth: step.depth + 1,
        stack: !options.disableStack ? step.stack.map((item) => bigIntToHex(item)) : undefined,
        memory: options.enableMemory && step.memory.length > 0 ? wordsOf(step.memory) : undefined,
        returnData: options.enableReturnData && returnData.length > 0 ? bytesToHex(returnData) : undefined,
        storage: slots,
        refund: step.gasRefund > 0n ? Number(step.gasRefund) : undefined,
      }
      logs.push(log)
      const { length } = JSON.stringify(log)
      ownLength += length
      total.add(length)
    },
    report: ({ gasUsed, exception, returnValue }) => ({
      gas: Number(gasUsed),
      failed: exception !== undefined,
      returnValue: exception === undefined || exception.error === 'revert' ? bytesToHex(returnValue) : '0x',
      structLogs: logs,
    }),
  }
}

/** Returns the gas cost of an instruction. If the dynamic part exceeds any possible gas, only the fixed part counts. */
function gasCostOf({ fee, dynamicFee }: Instruction['opcode']): number {
  return dynamicFee === undefined || dynamicFee >= 2n ** 64n ? fee : Number(dynamicFee)
}

function wordsOf(memory: Uint8Array): string[] {
  return Array.from({ length: memory.length / 32 }, (_, index) =>
    bytesToHex(memory.subarray(index * 32, index * 32 + 32)),
  )
}
