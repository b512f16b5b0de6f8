// biome-ignore-all lint/style/noNonNullAssertion: the height of the stack is checked before each instruction
import {
  add,
  addModulo,
  and,
  bitLength,
  byteOf,
  divide,
  isEqual,
  isLess,
  isSignedLess,
  isZero,
  multiply,
  multiplyModulo,
  not,
  or,
  remainder,
  shiftLeft,
  shiftRight,
  signExtend,
  signedDivide,
  signedRemainder,
  signedShiftRight,
  subtract,
  xor,
} from './arithmetic.ts'
import type { Context } from './context.ts'
import { failures } from './failures.ts'
import type { Frame } from './frame.ts'
import type { InstructionTable } from './instruction-table.ts'
import { type Interruption, runOtherInstruction } from './other-instructions.ts'
import { readWord, writeWord } from './word.ts'

/** Gas after which the interpreter looks whether other work is due: a few milliseconds at most. */
const gasBetweenPauses = 50_000

/**
 * Runs the code of a frame until it ends, calls or has to wait; throws one of {@link failures} if it fails.
 *
 * This loop has the instructions that need only stack and memory. It keeps position, height and gas in variables, and
 * its cases are literals, because V8 builds a jump table only for those.
 */
export function runFrame(frame: Frame, context: Context): Interruption {
  const { stack, memory, program } = frame
  const { bytes, destinations } = program
  const { instructions } = context.rules
  const { gas: prices, minStack, maxStack } = instructions
  let { position, height, gas } = frame
  const pauseAtGas = gas - gasBetweenPauses
  for (;;) {
    const opcode = bytes[position]!
    gas -= prices[opcode]!
    if (gas < 0 || height < minStack[opcode]! || height > maxStack[opcode]!) {
      frame.position = position
      frame.height = height
      throw refusal(opcode, height, instructions)
    }
    position++
    if (opcode >= 0x60 && opcode < 0xa0) {
      if (opcode >= 0x90) {
        // SWAP1 to SWAP16
        const other = height + 0x8e - opcode
        const top = stack[height - 1]!
        stack[height - 1] = stack[other]!
        stack[other] = top
      } else if (opcode >= 0x80) {
        // DUP1 to DUP16
        stack[height] = stack[height + 0x7f - opcode]!
        height++
      } else {
        // PUSH1 to PUSH32
        const length = opcode - 0x5f
        if (length === 1) stack[height++] = bytes[position]!
        else if (length === 2) stack[height++] = (bytes[position]! << 8) | bytes[position + 1]!
        else if (length === 3)
          stack[height++] = (bytes[position]! << 16) | (bytes[position + 1]! << 8) | bytes[position + 2]!
        else stack[height++] = program.constant(position, length)
        position += length
      }
      continue
    }
    const top = height - 1
    switch (opcode) {
      case 0x01: // ADD
        stack[top - 1] = add(stack[top]!, stack[top - 1]!)
        height--
        break
      case 0x02: // MUL
        stack[top - 1] = multiply(stack[top]!, stack[top - 1]!)
        height--
        break
      case 0x03: // SUB
        stack[top - 1] = subtract(stack[top]!, stack[top - 1]!)
        height--
        break
      case 0x04: // DIV
        stack[top - 1] = divide(stack[top]!, stack[top - 1]!)
        height--
        break
      case 0x05: // SDIV
        stack[top - 1] = signedDivide(stack[top]!, stack[top - 1]!)
        height--
        break
      case 0x06: // MOD
        stack[top - 1] = remainder(stack[top]!, stack[top - 1]!)
        height--
        break
      case 0x07: // SMOD
        stack[top - 1] = signedRemainder(stack[top]!, stack[top - 1]!)
        height--
        break
      case 0x0b: // SIGNEXTEND
        stack[top - 1] = signExtend(stack[top]!, stack[top - 1]!)
        height--
        break
      case 0x10: // LT
        stack[top - 1] = isLess(stack[top]!, stack[top - 1]!) ? 1 : 0
        height--
        break
      case 0x11: // GT
        stack[top - 1] = isLess(stack[top - 1]!, stack[top]!) ? 1 : 0
        height--
        break
      case 0x12: // SLT
        stack[top - 1] = isSignedLess(stack[top]!, stack[top - 1]!) ? 1 : 0
        height--
        break
      case 0x13: // SGT
        stack[top - 1] = isSignedLess(stack[top - 1]!, stack[top]!) ? 1 : 0
        height--
        break
      case 0x14: // EQ
        stack[top - 1] = isEqual(stack[top]!, stack[top - 1]!) ? 1 : 0
        height--
        break
      case 0x16: // AND
        stack[top - 1] = and(stack[top]!, stack[top - 1]!)
        height--
        break
      case 0x17: // OR
        stack[top - 1] = or(stack[top]!, stack[top - 1]!)
        height--
        break
      case 0x18: // XOR
        stack[top - 1] = xor(stack[top]!, stack[top - 1]!)
        height--
        break
      case 0x1a: // BYTE
        stack[top - 1] = byteOf(stack[top]!, stack[top - 1]!)
        height--
        break
      case 0x1b: // SHL
        stack[top - 1] = shiftLeft(stack[top]!, stack[top - 1]!)
        height--
        break
      case 0x1c: // SHR
        stack[top - 1] = shiftRight(stack[top]!, stack[top - 1]!)
        height--
        break
      case 0x1d: // SAR
        stack[top - 1] = signedShiftRight(stack[top]!, stack[top - 1]!)
        height--
        break
      case 0x08: // ADDMOD
        stack[top - 2] = addModulo(stack[top]!, stack[top - 1]!, stack[top - 2]!)
        height -= 2
        break
      case 0x09: // MULMOD
        stack[top - 2] = multiplyModulo(stack[top]!, stack[top - 1]!, stack[top - 2]!)
        height -= 2
        break
      case 0x15: // ISZERO
        stack[top] = isZero(stack[top]!) ? 1 : 0
        break
      case 0x19: // NOT
        stack[top] = not(stack[top]!)
        break
      case 0x1e: // CLZ
        stack[top] = 256 - bitLength(stack[top]!)
        break
      case 0x50: // POP
        height--
        break
      case 0x51: // MLOAD
      case 0x52: {
        // MSTORE
        const word = stack[top]!
        const start = typeof word === 'number' ? word : Number(word)
        if (start + 32 > memory.size) {
          gas -= memory.priceOf(start, 32)
          if (gas < 0) throw failures.outOfGas
          memory.growTo(start + 32)
        }
        if (opcode === 0x51) stack[top] = readWord(memory.view, start)
        else {
          writeWord(memory.view, start, stack[top - 1]!)
          height -= 2
        }
        break
      }
      case 0x56: // JUMP
      case 0x57: {
        // JUMPI
        height -= opcode - 0x55
        if (opcode === 0x57 && isZero(stack[top - 1]!)) break
        const destination = stack[top]!
        if (typeof destination !== 'number' || destinations[destination] !== 1) throw failures.invalidJump
        position = destination
        break
      }
      case 0x5b: // JUMPDEST, which every loop contains
        if (gas > pauseAtGas) break
        frame.position = position
        frame.height = height
        frame.gas = gas
        return 'pause'
      case 0x5f: // PUSH0
        stack[height++] = 0
        break
      default: {
        frame.position = position
        frame.height = height
        frame.gas = gas
        const interruption = runOtherInstruction(opcode, frame, context)
        if (interruption !== undefined) return interruption
        height = frame.height
        gas = frame.gas
        if (gas <= pauseAtGas) return 'pause'
      }
    }
  }
}

/** Returns why an instruction cannot begin. */
function refusal(opcode: number, height: number, { minStack, maxStack }: InstructionTable) {
  if (maxStack[opcode]! < 0) return failures.invalidOpcode
  if (height < minStack[opcode]!) return failures.stackUnderflow
  return height > maxStack[opcode]! ? failures.stackOverflow : failures.outOfGas
}
