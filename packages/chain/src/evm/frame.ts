import { failures, type LastStep } from './failures.ts'
import { maxStackSize } from './instruction-table.ts'
import { Memory, noBytes } from './memory.ts'
import type { Program } from './program.ts'
import type { LoadedAccount } from './transaction-state.ts'
import type { Word } from './word.ts'

export type CallType = 'CALL' | 'CALLCODE' | 'DELEGATECALL' | 'STATICCALL' | 'CREATE' | 'CREATE2'

/** A call, or the creation of a contract. */
export interface Call {
  readonly type: CallType
  /** What CALLER returns. */
  readonly caller: LoadedAccount
  /** The account whose storage and balance the code uses. */
  readonly self: LoadedAccount
  /** The account whose code runs, or that is created. */
  readonly target: LoadedAccount
  readonly value: bigint
  /** The arguments, or the code that creates the contract. It is a view of the caller's memory. */
  readonly input: Uint8Array
  readonly gas: number
  readonly isStatic: boolean
}

export function isCreation({ type }: Call): boolean {
  return type === 'CREATE' || type === 'CREATE2'
}

/** Stacks and memories of ended calls: allocating them takes longer than most calls. */
const spares: { readonly stack: Word[]; readonly memory: Memory }[] = []
const maxSpares = 32

/** The running code of a call. */
export class Frame {
  readonly call: Call
  readonly code: Uint8Array
  readonly program: Program
  /** Where the state returns to if the call fails. */
  readonly checkpoint: number
  readonly callData: Uint8Array
  readonly stack: Word[]
  readonly memory: Memory
  /** Number of words on the stack. */
  height = 0
  /** Position of the next instruction. */
  position = 0
  gas: number
  /** Output of the last inner call. */
  returnData = noBytes
  /** Range of the memory that receives the output of the running inner call. */
  returnStart = 0
  returnLength = 0
  /** Data of RETURN or REVERT. */
  output = noBytes

  constructor(call: Call, code: Uint8Array, program: Program, checkpoint: number) {
    this.call = call
    this.code = code
    this.program = program
    this.checkpoint = checkpoint
    this.callData = isCreation(call) ? noBytes : call.input
    this.gas = call.gas
    const spare = spares.pop()
    // With a bigint in it from the start, V8 never changes the kind of the array.
    this.stack = spare?.stack ?? Array.from({ length: maxStackSize }, (): Word => 0n)
    this.memory = spare?.memory ?? new Memory()
  }

  pop(): Word {
    return this.stack[--this.height] as Word
  }

  push(word: Word): void {
    this.stack[this.height++] = word
  }

  charge(gas: number): void {
    if (gas > this.gas) throw failures.outOfGas
    this.gas -= gas
  }

  /** Charges for each started 32 bytes. */
  chargeWords(length: Word, gasPerWord: number): void {
    this.charge(gasPerWord * Math.ceil(Number(length) / 32))
  }

  /** Charges for a range of the memory and adds it. */
  useMemory(start: Word, length: Word): void {
    const price = this.memory.priceOf(start, length)
    if (price === 0) return
    this.charge(price)
    this.memory.growTo(Number(start) + Number(length))
  }

  /** Fails within a STATICCALL. */
  requireWritable(): void {
    if (this.call.isStatic) throw failures.writeProtection
  }

  /** The instruction that could not begin, if that is why the call failed. */
  get lastStep(): LastStep {
    const { code, position, height } = this
    return { code, programCounter: position, opCode: code[position] ?? 0, stack: { length: height } }
  }

  /** Leaves stack and memory to a later call. */
  release(): void {
    if (spares.length === maxSpares) return
    this.memory.clear()
    spares.push({ stack: this.stack, memory: this.memory })
  }
}
