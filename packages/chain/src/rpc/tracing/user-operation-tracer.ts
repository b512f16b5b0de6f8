import { intToHex } from '@ethereumjs/util'
import { z } from 'zod'
import { wordBytes, wordHex } from '../../crypto/bytes-to-hex.ts'
import { uint64Schema, wrongType } from '../json/json-schema.ts'
import { type CallFrame, callTracer } from './call-tracer.ts'
import { addressOfWord, callOpcodes, codeOpcodes, type Instruction } from './observe-execution.ts'
import { preimageTracer } from './preimage-tracer.ts'
import { flagSchema, type Tracer, tracerOptionsSchema } from './tracer.ts'

export const userOperationTracerOptionsSchema = tracerOptionsSchema('erc7562TracerConfig', {
  withLog: flagSchema,
  /** Instructions that are not counted, by default those that only compute. */
  ignoredOpcodes: z.array(uint64Schema, { error: wrongType('[]hexutil.Uint64') }).nullish(),
  /** Accepted for compatibility: it has no effect on the report. */
  stackTopItemsSize: z.int({ error: wrongType('int') }).nullish(),
})

const opcodes = {
  iszero: 0x15,
  extcodesize: 0x3b,
  sload: 0x54,
  sstore: 0x55,
  gas: 0x5a,
  tload: 0x5c,
  tstore: 0x5d,
  push0: 0x5f,
  swap16: 0x9f,
  return: 0xf3,
  revert: 0xfd,
}
/** POP, arithmetic, comparisons and bits. */
const computing: ReadonlySet<number> = new Set([
  ...[0x50, 0x01, 0x02, 0x03, 0x04, 0x10, 0x11, 0x12, 0x13, 0x14, 0x15, 0x16, 0x17, 0x19, 0x1b, 0x1c],
])

/** What a call does that the rules for user operations restrict. */
interface Behaviour {
  readonly accessedSlots: {
    /** Values before the call wrote them. */
    readonly reads: Record<string, string[]>
    readonly writes: Record<string, number>
    readonly transientReads: Record<string, number>
    readonly transientWrites: Record<string, number>
  }
  /** Accounts whose code is inspected, other than to check that there is some. */
  readonly extCodeAccessInfo: string[]
  readonly usedOpcodes: Record<string, number>
  readonly contractSize: Record<string, { readonly contractSize: number; readonly opcode: number }>
  outOfGas: boolean
}

/**
 * Reports calls with what ERC-7562 restricts while a user operation of ERC-4337 is validated. Bundlers ask for it by the
 * name `erc7562Tracer`.
 */
export function userOperationTracer(options: z.output<typeof userOperationTracerOptionsSchema>): Tracer {
  const calls = callTracer({ withLog: options.withLog })
  const preimages = preimageTracer()
  const ignored = options.ignoredOpcodes && new Set(options.ignoredOpcodes.map(Number))
  const isIgnored = (code: number): boolean =>
    ignored?.has(code) ?? (computing.has(code) || (code >= opcodes.push0 && code <= opcodes.swap16))
  /** Behaviour of all calls in the order of their starts, which is also their order in the tree of calls. */
  const started: Behaviour[] = []
  const open: Behaviour[] = []
  let previous: { readonly code: number; readonly top: bigint | undefined } | undefined

  const observe = async (step: Instruction, behaviour: Behaviour): Promise<void> => {
    const { code } = step.opcode
    const [top, second] = [step.stack.at(-1), step.stack.at(-2)]
    if (code === opcodes.return || code === opcodes.revert) previous = undefined
    const isCheck = previous?.code === opcodes.extcodesize && code === opcodes.iszero
    if (previous?.top !== undefined && codeOpcodes.has(previous.code) && !isCheck)
      behaviour.extCodeAccessInfo.push(addressOfWord(previous.top).toString())
    const account = codeOpcodes.has(code) ? top : callOpcodes.has(code) ? second : undefined
    if (account !== undefined) {
      const address = addressOfWord(account)
      behaviour.contractSize[address.toString()] ??= {
        contractSize: (await step.stateManager.getCode(address)).length,
        opcode: code,
      }
    }
    // Only calls may use the gas that is left.
    if (previous?.code === opcodes.gas && !callOpcodes.has(code)) count(behaviour.usedOpcodes, intToHex(opcodes.gas))
    if (code !== opcodes.gas && !isIgnored(code)) count(behaviour.usedOpcodes, intToHex(code))
    if (top !== undefined) await observeSlot(step, top, behaviour.accessedSlots)
    previous = { code, top }
  }
  return {
    begin: (start) => calls.begin?.(start),
    async enter(frame) {
      const behaviour: Behaviour = {
        accessedSlots: { reads: {}, writes: {}, transientReads: {}, transientWrites: {} },
        extCodeAccessInfo: [],
        usedOpcodes: {},
        contractSize: {},
        outOfGas: false,
      }
      started.push(behaviour)
      open.push(behaviour)
      await calls.enter?.(frame)
    },
    async exit(end) {
      const behaviour = open.pop()
      // go-ethereum does not set this for the transaction itself.
      if (behaviour && open.length > 0) behaviour.outOfGas = /out of gas$/.test(end.exception?.error ?? '')
      await calls.exit?.(end)
    },
    async step(step) {
      const behaviour = open.at(-1)
      if (behaviour) await observe(step, behaviour)
      await preimages.step?.(step)
      await calls.step?.(step)
    },
    async report(outcome) {
      let next = 0
      const withBehaviour = ({ calls: inner, ...frame }: CallFrame): object => ({
        ...frame,
        ...started[next++],
        calls: inner?.map(withBehaviour),
      })
      const hashed = Object.values((await preimages.report(outcome)) as Readonly<Record<string, string>>)
      return { ...withBehaviour(calls.report(outcome)), keccak: hashed.length > 0 ? hashed.toSorted() : undefined }
    },
  }
}

async function observeSlot(step: Instruction, slot: bigint, accessed: Behaviour['accessedSlots']): Promise<void> {
  const { code } = step.opcode
  const { reads, writes, transientReads, transientWrites } = accessed
  if (code === opcodes.sstore) count(writes, wordHex(slot))
  if (code === opcodes.tload) count(transientReads, wordHex(slot))
  if (code === opcodes.tstore) count(transientWrites, wordHex(slot))
  if (code === opcodes.sload && !(wordHex(slot) in writes))
    reads[wordHex(slot)] ??= [wordHex(await step.stateManager.getStorage(step.address, wordBytes(slot)))]
}

function count(counts: Record<string, number>, key: string): void {
  counts[key] = (counts[key] ?? 0) + 1
}
