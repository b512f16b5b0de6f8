import { type Common, Hardfork } from '@ethereumjs/common'
import {
  createEIP7708TransferLog,
  type EVMResult,
  type ExecResult,
  type InterpreterStep,
  type Message,
} from '@ethereumjs/evm'
import { Address, bigIntMin, bigIntToBytes, generateAddress, generateAddress2, setLengthLeft } from '@ethereumjs/util'
import type { VM } from '@ethereumjs/vm'
import { wordBytes } from '../../crypto/bytes-to-hex.ts'
import type { FrameEnd, FrameStart } from '../../evm/context.ts'

/** Returns a range of a contract's memory, padded with zeros beyond its current size. */
export function readMemory(memory: Uint8Array, offset: bigint, length: bigint): Uint8Array {
  // A larger range exceeds any gas limit, so the instruction fails before it reads the memory.
  if (length > 2n ** 24n) return new Uint8Array()
  const data = new Uint8Array(Number(length))
  data.set(memory.subarray(Number(offset), Number(offset + length)))
  return data
}

/** EXTCODESIZE, EXTCODECOPY and EXTCODEHASH: the address is on top of the stack. */
export const codeOpcodes: ReadonlySet<number> = new Set([0x3b, 0x3c, 0x3f])
/** These, BALANCE and SELFDESTRUCT: the address is on top of the stack. */
export const accountOpcodes: ReadonlySet<number> = new Set([...codeOpcodes, 0x31, 0xff])
/** CALL, CALLCODE, DELEGATECALL and STATICCALL: the address is the second item. */
export const callOpcodes: ReadonlySet<number> = new Set([0xf1, 0xf2, 0xf4, 0xfa])

/** SLOAD and SSTORE: the slot is on top of the stack. */
export const slotOpcodes: ReadonlySet<number> = new Set([0x54, 0x55])

/** Returns the address in a value of the stack. */
export function addressOfWord(word: bigint): Address {
  return new Address(setLengthLeft(bigIntToBytes(BigInt.asUintN(160, word)), 20))
}

const types = {
  240: 'CREATE',
  241: 'CALL',
  242: 'CALLCODE',
  244: 'DELEGATECALL',
  245: 'CREATE2',
  250: 'STATICCALL',
} as const

const maxDepth = 1_024
/** Gas that a call with value adds for its recipient. */
export const callStipend = 2_300n

/** A call or creation that fails before any of its code runs. */
interface RefusedCall {
  readonly start: FrameStart
  readonly end: FrameEnd
}

/**
 * Returns the frame of a call that the EVM does not execute, because the balance is too low or the call depth is
 * exceeded. The library does not report such frames; the instruction just returns 0.
 */
function refusedCall(step: InterpreterStep, common: Common): RefusedCall | undefined {
  const type = types[step.opcode.code as keyof typeof types]
  if (type === undefined) return undefined
  const isCreation = type === 'CREATE' || type === 'CREATE2'
  const [first = 0n, second = 0n, third = 0n, fourth = 0n, fifth = 0n] = step.stack.toReversed()
  const value = isCreation ? first : type === 'CALL' || type === 'CALLCODE' ? third : 0n
  const isTooDeep = step.depth >= maxDepth
  if (!isTooDeep && step.account.balance >= value) return undefined

  const isWithValue = type === 'CALL' || type === 'CALLCODE'
  const [offset, length] = isCreation ? [second, third] : isWithValue ? [fourth, fifth] : [third, fourth]
  const input = readMemory(step.memory, offset, length)
  const left = step.gasLeft - (step.opcode.dynamicFee ?? 0n)
  const maxGas = common.gteHardfork(Hardfork.TangerineWhistle) ? left - left / 64n : left
  const { address: from, account } = step
  const to =
    type === 'CREATE'
      ? generateAddress(from.bytes, bigIntToBytes(account.nonce))
      : type === 'CREATE2'
        ? generateAddress2(from.bytes, wordBytes(fourth), input)
        : addressOfWord(second).bytes
  const gas = isCreation ? maxGas : bigIntMin(first, maxGas) + (value > 0n ? callStipend : 0n)
  const exception = { error: isTooDeep ? 'max call depth exceeded' : 'insufficient balance' }
  return {
    start: { type, from, input, gas, value, depth: step.depth + 1, to: new Address(to) },
    end: { output: new Uint8Array(), gasUsed: 0n, lastStep: undefined, exception },
  }
}

/** An instruction that is about to run. */
export type Instruction = Pick<
  InterpreterStep,
  'pc' | 'opcode' | 'gasLeft' | 'gasRefund' | 'stack' | 'memory' | 'depth' | 'address' | 'stateManager'
>

/** Receives the events of an execution. */
export interface ExecutionObserver {
  readonly enter?: (frame: FrameStart) => void | Promise<void>
  readonly exit?: (frame: FrameEnd) => void | Promise<void>
  /** Called before each instruction. */
  readonly step?: (step: Instruction) => void | Promise<void>
}

const opcodes = { STOP: 0x00, CALLCODE: 0xf2, RETURN: 0xf3, STATICCALL: 0xfa, SELFDESTRUCT: 0xff }
/** Instructions that end the execution of code. */
const endings: ReadonlySet<number> = new Set([opcodes.STOP, opcodes.RETURN, opcodes.SELFDESTRUCT])

/** Reports the frames and instructions of `vm` to `observer` until it is disposed of. */
export function observeExecution(vm: VM, observer: ExecutionObserver): Disposable {
  const { events } = vm.evm
  if (events === undefined) throw new TypeError('the EVM has no events')
  let opcode: number | undefined
  /** A call that was not executed. It is reported once it is certain that the instruction itself did not fail. */
  let refused: RefusedCall | undefined
  const reportRefused = async (): Promise<void> => {
    const call = refused
    refused = undefined
    if (call === undefined) return
    await observer.enter?.(call.start)
    await observer.exit?.(call.end)
  }

  const enter = async (message: Message): Promise<void> => {
    const type = frameType(message, message.depth === 0 ? undefined : opcode)
    const { depth, caller, gasLimit: gas, value, data: input } = message
    const to = message.to === undefined ? await createdAddress(vm, message) : message.codeAddress
    // For a delegated call, the library reports the caller's caller.
    const from = message.delegatecall && message.to ? message.to : caller
    const isLogged =
      vm.common.isActivatedEIP(7708) && value > 0n && !message.delegatecall && type !== 'CALLCODE' && !from.equals(to)
    const transferLog = isLogged ? createEIP7708TransferLog(from, to, value) : undefined
    await observer.enter?.({ type, depth, from, to, input, gas, value, transferLog })
  }
  const step = async (current: InterpreterStep): Promise<void> => {
    await reportRefused()
    opcode = current.opcode.code
    await observer.step?.(current)
    refused = refusedCall(current, vm.common)
    if (opcode !== opcodes.SELFDESTRUCT) return
    const [beneficiary] = current.stack.slice(-1)
    const balance = (await vm.stateManager.getAccount(current.address))?.balance ?? 0n
    if (beneficiary === undefined) return
    const to = addressOfWord(beneficiary)
    const destruction = { type: 'SELFDESTRUCT', depth: current.depth + 1, from: current.address, to } as const
    await observer.enter?.({ ...destruction, input: new Uint8Array(), gas: 0n, value: balance })
    await observer.exit?.({ output: new Uint8Array(), gasUsed: 0n, exception: undefined, lastStep: undefined })
  }
  const exit = async ({ execResult }: EVMResult): Promise<void> => {
    if (execResult.exceptionError !== undefined) refused = undefined
    await reportRefused()
    const stop = impliedStop(execResult)
    if (stop !== undefined) await observer.step?.(stop)
    await observer.exit?.({
      output: execResult.returnValue,
      gasUsed: execResult.executionGasUsed,
      exception: execResult.exceptionError,
      lastStep: execResult.runState,
    })
  }

  // The EVM waits for listeners with two parameters, but it can receive their errors only at the next event.
  let failure: { readonly error: unknown } | undefined
  const waitFor =
    <Event>(handle: (event: Event) => Promise<void>) =>
    (event: Event, resolve?: () => void): void => {
      if (failure !== undefined) throw failure.error
      handle(event)
        .catch((error: unknown) => {
          failure = { error }
        })
        .finally(resolve)
    }
  const listeners = { beforeMessage: waitFor(enter), step: waitFor(step), afterMessage: waitFor(exit) }
  events.on('beforeMessage', listeners.beforeMessage)
  events.on('step', listeners.step)
  events.on('afterMessage', listeners.afterMessage)
  return {
    [Symbol.dispose]() {
      events.off('beforeMessage', listeners.beforeMessage)
      events.off('step', listeners.step)
      events.off('afterMessage', listeners.afterMessage)
    },
  }
}

/** Returns a STOP for code that ends without a final instruction, as the EVM executes one. */
function impliedStop({ exceptionError, runState, gasRefund = 0n }: ExecResult): Instruction | undefined {
  if (exceptionError !== undefined || runState === undefined) return undefined
  const { programCounter: pc, code, opCode, stack, memory, memoryWordCount, env } = runState
  if (code.length === 0 || pc < code.length || endings.has(opCode)) return undefined
  return {
    pc,
    gasLeft: runState.gasLeft,
    gasRefund,
    stateManager: runState.stateManager,
    depth: env.depth,
    address: env.address,
    stack: stack.getStack(),
    memory: memory._store.slice(0, Number(memoryWordCount) * 32),
    opcode: { name: 'STOP', code: opcodes.STOP, fee: 0, isAsync: false },
  }
}

function frameType(message: Message, opcode: number | undefined): FrameStart['type'] {
  if (message.to === undefined) return message.salt === undefined ? 'CREATE' : 'CREATE2'
  if (message.delegatecall) return 'DELEGATECALL'
  if (opcode === opcodes.CALLCODE) return 'CALLCODE'
  return opcode === opcodes.STATICCALL ? 'STATICCALL' : 'CALL'
}

/** Returns the address of a contract to be created. The nonce of its creator was already incremented. */
async function createdAddress(vm: VM, { caller, salt, data }: Message): Promise<Address> {
  if (salt !== undefined) return new Address(generateAddress2(caller.bytes, salt, data))
  const nonce = (await vm.stateManager.getAccount(caller))?.nonce ?? 1n
  return new Address(generateAddress(caller.bytes, bigIntToBytes(nonce - 1n)))
}
