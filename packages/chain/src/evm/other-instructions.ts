/** The instructions that have a varying price or need more than stack and memory. Their fixed price is paid. */
import type { Log } from '@ethereumjs/evm'
import { keccak256 } from '../crypto/keccak256.ts'
import { and, bitLength, power } from './arithmetic.ts'
import { accessAccount, call, create, selfDestruct } from './call-instructions.ts'
import type { Context } from './context.ts'
import { failures, LeftToLibrary } from './failures.ts'
import type { Call, Frame } from './frame.ts'
import { bigintOf, bytesOfWord, maxWord, type Word, wordOf, wordOfBytes, wordOfNumber } from './word.ts'

/** Why the code of a frame stops running. A number is that of a block whose hash belongs on the stack. */
export type Interruption = 'return' | 'revert' | 'pause' | Call | number

export function runOtherInstruction(opcode: number, frame: Frame, context: Context): Interruption | undefined {
  switch (opcode) {
    case 0x00: // STOP
      return 'return'
    case 0x37: // CALLDATACOPY
      copyToMemory(frame, frame.callData)
      return undefined
    case 0x39: // CODECOPY
      copyToMemory(frame, frame.code)
      return undefined
    case 0x3c: // EXTCODECOPY
      copyToMemory(frame, context.state.codeOf(accessAccount(frame, context)))
      return undefined
    case 0x3e: // RETURNDATACOPY
      copyReturnData(frame)
      return undefined
    case 0x40: // BLOCKHASH
      return blockToHash(frame, context)
    case 0x53: // MSTORE8
      storeByte(frame)
      return undefined
    case 0x55: // SSTORE
      storeSlot(frame, context)
      return undefined
    case 0x5d: // TSTORE
      frame.requireWritable()
      context.state.setTransientSlot(frame.call.self, frame.pop(), frame.pop())
      return undefined
    case 0x5e: // MCOPY
      copyWithinMemory(frame)
      return undefined
    case 0xa0: // LOG0 to LOG4
    case 0xa1:
    case 0xa2:
    case 0xa3:
    case 0xa4:
      writeLog(frame, context, opcode - 0xa0)
      return undefined
    case 0xf0:
      return create(frame, context, 'CREATE')
    case 0xf1:
      return call(frame, context, 'CALL')
    case 0xf2:
      return call(frame, context, 'CALLCODE')
    case 0xf3: // RETURN
      setOutput(frame)
      return 'return'
    case 0xf4:
      return call(frame, context, 'DELEGATECALL')
    case 0xf5:
      return create(frame, context, 'CREATE2')
    case 0xfa:
      return call(frame, context, 'STATICCALL')
    case 0xfd: // REVERT
      setOutput(frame)
      return 'revert'
    case 0xff:
      selfDestruct(frame, context)
      return 'return'
    default:
      frame.push(resultOf(opcode, frame, context))
      return undefined
  }
}

/** Runs an instruction that puts a word on the stack, and returns the word. */
function resultOf(opcode: number, frame: Frame, context: Context): Word {
  const { environment, state, rules } = context
  switch (opcode) {
    case 0x0a: // EXP
      return exponentiate(frame)
    case 0x20: // KECCAK256
      return hashMemory(frame)
    case 0x30: // ADDRESS
      return frame.call.self.word
    case 0x31: // BALANCE
      return checkedWord(accessAccount(frame, context).balance)
    case 0x32: // ORIGIN
      return context.origin.word
    case 0x33: // CALLER
      return frame.call.caller.word
    case 0x34: // CALLVALUE
      return checkedWord(frame.call.value)
    case 0x35: {
      // CALLDATALOAD
      const start = frame.pop()
      return typeof start === 'number' ? wordOfBytes(frame.callData, start, 32) : 0
    }
    case 0x36: // CALLDATASIZE
      return frame.callData.length
    case 0x38: // CODESIZE
      return frame.code.length
    case 0x3a: // GASPRICE
      return checkedWord(context.gasPrice)
    case 0x3b: // EXTCODESIZE
      return state.codeOf(accessAccount(frame, context)).length
    case 0x3d: // RETURNDATASIZE
      return frame.returnData.length
    case 0x3f: {
      // EXTCODEHASH
      const account = accessAccount(frame, context)
      return account.isEmpty ? 0 : wordOfBytes(account.codeHash)
    }
    case 0x41: // COINBASE
      return wordOfBytes(environment.coinbase.bytes)
    case 0x42: // TIMESTAMP
      return checkedWord(environment.timestamp)
    case 0x43: // NUMBER
      return checkedWord(environment.number)
    case 0x44: // PREVRANDAO or DIFFICULTY
      return rules.hasRandomness ? wordOfBytes(environment.prevRandao) : checkedWord(environment.difficulty)
    case 0x45: // GASLIMIT
      return checkedWord(environment.gasLimit)
    case 0x46: // CHAINID
      return checkedWord(rules.chainId)
    case 0x47: // SELFBALANCE
      return checkedWord(frame.call.self.balance)
    case 0x48: // BASEFEE
      return checkedWord(environment.baseFeePerGas)
    case 0x49: {
      // BLOBHASH
      const hash = context.blobHashes[Number(frame.pop())]
      return hash === undefined ? 0 : wordOfBytes(hash)
    }
    case 0x4a: // BLOBBASEFEE
      return checkedWord(environment.getBlobGasPrice())
    case 0x54: {
      // SLOAD
      const slot = state.slotOf(frame.call.self, frame.pop())
      frame.charge(state.warm(slot) ? coldSlotGas : warmSlotGas)
      return slot.value
    }
    case 0x58: // PC
      return frame.position - 1
    case 0x59: // MSIZE
      return wordOfNumber(frame.memory.size)
    case 0x5a: // GAS
      return wordOfNumber(frame.gas)
    case 0x5c: // TLOAD
      return state.transientSlot(frame.call.self, frame.pop())
    default:
      throw new RangeError(`the table of instructions has the opcode ${opcode}, but the interpreter does not`)
  }
}

function checkedWord(value: bigint | undefined): Word {
  if (value === undefined || value > maxWord) throw new LeftToLibrary('a value is missing or too large for a word')
  return wordOf(value)
}

function exponentiate(frame: Frame): Word {
  const base = frame.pop()
  const exponent = frame.pop()
  frame.charge(50 * Math.ceil(bitLength(exponent) / 8))
  return power(base, exponent)
}

function hashMemory(frame: Frame): Word {
  const start = frame.pop()
  const length = frame.pop()
  frame.chargeWords(length, 6)
  frame.useMemory(start, length)
  return wordOfBytes(keccak256(frame.memory.range(start, length)))
}

/** Returns the number on the stack if it is that of one of the last 256 blocks. Any other has the hash 0. */
function blockToHash(frame: Frame, { environment }: Context): number | undefined {
  const number = bigintOf(frame.pop())
  if (number < environment.number && number >= environment.number - 256n) return Number(number)
  frame.push(0)
  return undefined
}

const copyGasPerWord = 3

function copyToMemory(frame: Frame, source: Uint8Array): void {
  const start = frame.pop()
  const offset = frame.pop()
  const length = frame.pop()
  frame.chargeWords(length, copyGasPerWord)
  frame.useMemory(start, length)
  frame.memory.write(start, length, source, offset)
}

/** Unlike other data, that of a call cannot be read beyond its end. */
function copyReturnData(frame: Frame): void {
  const { stack, height, returnData } = frame
  if (Number(stack[height - 2]) + Number(stack[height - 3]) > returnData.length) throw failures.returnDataOutOfBounds
  copyToMemory(frame, returnData)
}

function copyWithinMemory(frame: Frame): void {
  const to = frame.pop()
  const from = frame.pop()
  const length = frame.pop()
  frame.chargeWords(length, copyGasPerWord)
  frame.useMemory(from, length)
  frame.useMemory(to, length)
  if (length !== 0) frame.memory.bytes.copyWithin(Number(to), Number(from), Number(from) + Number(length))
}

function storeByte(frame: Frame): void {
  const start = frame.pop()
  frame.useMemory(start, 1)
  frame.memory.bytes[Number(start)] = Number(and(frame.pop(), 0xff))
}

function setOutput(frame: Frame): void {
  const start = frame.pop()
  const length = frame.pop()
  frame.useMemory(start, length)
  frame.output = frame.memory.copyOf(start, length)
}

function writeLog(frame: Frame, { state, observer }: Context, topicCount: number): void {
  frame.requireWritable()
  const start = frame.pop()
  const length = frame.pop()
  frame.charge(8 * Number(length))
  frame.useMemory(start, length)
  const topics: Uint8Array[] = []
  while (topics.length < topicCount) topics.push(bytesOfWord(frame.pop()))
  const log: Log = [frame.call.self.addressBytes, topics, frame.memory.copyOf(start, length)]
  state.addLog(log)
  observer?.log(log)
}

/** Prices of storage: EIP-2200 with the changes of EIP-2929 and EIP-3529. */
const warmSlotGas = 100
const coldSlotGas = 2_100
const newSlotGas = 20_000
const changedSlotGas = 2_900
const clearedSlotRefund = 4_800
/** What a transfer gives to its recipient must not suffice for a change. */
const storageSentryGas = 2_300

function storeSlot(frame: Frame, { state }: Context): void {
  frame.requireWritable()
  if (frame.gas <= storageSentryGas) throw failures.outOfGas
  const { self } = frame.call
  const slot = state.slotOf(self, frame.pop())
  const next = frame.pop()
  const { original, value } = slot
  const firstChangeGas = original === 0 ? newSlotGas : changedSlotGas
  if (state.warm(slot)) frame.charge(coldSlotGas)
  frame.charge(next !== value && value === original ? firstChangeGas : warmSlotGas)
  if (next === value) return
  if (original !== 0 && value === 0) state.addRefund(-clearedSlotRefund)
  if (original !== 0 && next === 0) state.addRefund(clearedSlotRefund)
  if (next === original) state.addRefund(firstChangeGas - warmSlotGas)
  state.setSlot(self, slot, next)
}
