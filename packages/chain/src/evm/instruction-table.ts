interface Instructions {
  readonly opcodes: readonly number[]
  /** The part of the price that is always due. */
  readonly gas: number
  /** Words that each takes from the stack, and puts on it. */
  readonly inputs: number
  readonly outputs: number
  /** The EIP that adds them, if the interpreter also runs without it. */
  readonly eip?: number
}

const sequence = (length: number): number[] => Array.from({ length }, (_, index) => index)

const instructions: readonly Instructions[] = [
  // STOP; JUMPDEST; POP; JUMP; JUMPI
  { opcodes: [0x00], gas: 0, inputs: 0, outputs: 0 },
  { opcodes: [0x5b], gas: 1, inputs: 0, outputs: 0 },
  { opcodes: [0x50], gas: 2, inputs: 1, outputs: 0 },
  { opcodes: [0x56], gas: 8, inputs: 1, outputs: 0 },
  { opcodes: [0x57], gas: 10, inputs: 2, outputs: 0 },
  // ADD, SUB, comparisons and bits; MUL, divisions and SIGNEXTEND; ADDMOD and MULMOD; EXP; ISZERO and NOT; CLZ
  { opcodes: [0x01, 0x03, 0x10, 0x11, 0x12, 0x13, 0x14], gas: 3, inputs: 2, outputs: 1 },
  { opcodes: [0x16, 0x17, 0x18, 0x1a, 0x1b, 0x1c, 0x1d], gas: 3, inputs: 2, outputs: 1 },
  { opcodes: [0x02, 0x04, 0x05, 0x06, 0x07, 0x0b], gas: 5, inputs: 2, outputs: 1 },
  { opcodes: [0x08, 0x09], gas: 8, inputs: 3, outputs: 1 },
  { opcodes: [0x0a], gas: 10, inputs: 2, outputs: 1 },
  { opcodes: [0x15, 0x19], gas: 3, inputs: 1, outputs: 1 },
  { opcodes: [0x1e], gas: 5, inputs: 1, outputs: 1, eip: 7939 },
  // Properties of the call and of the block; PC, MSIZE, GAS and PUSH0; SELFBALANCE; BLOCKHASH; BLOBHASH; BLOBBASEFEE
  { opcodes: [0x30, 0x32, 0x33, 0x34, 0x36, 0x38, 0x3a, 0x3d], gas: 2, inputs: 0, outputs: 1 },
  { opcodes: [0x41, 0x42, 0x43, 0x44, 0x45, 0x46, 0x48], gas: 2, inputs: 0, outputs: 1 },
  { opcodes: [0x58, 0x59, 0x5a, 0x5f], gas: 2, inputs: 0, outputs: 1 },
  { opcodes: [0x47], gas: 5, inputs: 0, outputs: 1 },
  { opcodes: [0x40], gas: 20, inputs: 1, outputs: 1 },
  { opcodes: [0x49], gas: 3, inputs: 1, outputs: 1, eip: 4844 },
  { opcodes: [0x4a], gas: 2, inputs: 0, outputs: 1, eip: 7516 },
  // KECCAK256; CALLDATALOAD and MLOAD; MSTORE and MSTORE8; copies to memory; EXTCODECOPY
  { opcodes: [0x20], gas: 30, inputs: 2, outputs: 1 },
  { opcodes: [0x35, 0x51], gas: 3, inputs: 1, outputs: 1 },
  { opcodes: [0x52, 0x53], gas: 3, inputs: 2, outputs: 0 },
  { opcodes: [0x37, 0x39, 0x3e, 0x5e], gas: 3, inputs: 3, outputs: 0 },
  { opcodes: [0x3c], gas: 0, inputs: 4, outputs: 0 },
  // BALANCE, EXTCODESIZE, EXTCODEHASH and SLOAD; SSTORE; TLOAD; TSTORE
  { opcodes: [0x31, 0x3b, 0x3f, 0x54], gas: 0, inputs: 1, outputs: 1 },
  { opcodes: [0x55], gas: 0, inputs: 2, outputs: 0 },
  { opcodes: [0x5c], gas: 100, inputs: 1, outputs: 1 },
  { opcodes: [0x5d], gas: 100, inputs: 2, outputs: 0 },
  // PUSH; DUP; SWAP; LOG
  { opcodes: sequence(32).map((index) => 0x60 + index), gas: 3, inputs: 0, outputs: 1 },
  ...sequence(16).map((index) => ({ opcodes: [0x80 + index], gas: 3, inputs: index + 1, outputs: index + 2 })),
  ...sequence(16).map((index) => ({ opcodes: [0x90 + index], gas: 3, inputs: index + 2, outputs: index + 2 })),
  ...sequence(5).map((topics) => ({
    opcodes: [0xa0 + topics],
    gas: 375 * (topics + 1),
    inputs: topics + 2,
    outputs: 0,
  })),
  // CREATE; CREATE2; CALL and CALLCODE; DELEGATECALL and STATICCALL; RETURN and REVERT; SELFDESTRUCT
  { opcodes: [0xf0], gas: 32_000, inputs: 3, outputs: 1 },
  { opcodes: [0xf5], gas: 32_000, inputs: 4, outputs: 1 },
  { opcodes: [0xf1, 0xf2], gas: 0, inputs: 7, outputs: 1 },
  { opcodes: [0xf4, 0xfa], gas: 0, inputs: 6, outputs: 1 },
  { opcodes: [0xf3, 0xfd], gas: 0, inputs: 2, outputs: 0 },
  { opcodes: [0xff], gas: 5_000, inputs: 1, outputs: 0 },
]

export const maxStackSize = 1_024

/** What is checked before each instruction, by opcode. */
export interface InstructionTable {
  readonly gas: Int32Array
  readonly minStack: Int32Array
  /** -1 for an invalid instruction, which no stack satisfies. */
  readonly maxStack: Int32Array
}

export function instructionTable(isActive: (eip: number) => boolean): InstructionTable {
  const table = { gas: new Int32Array(256), minStack: new Int32Array(256), maxStack: new Int32Array(256).fill(-1) }
  for (const { opcodes, gas, inputs, outputs, eip } of instructions) {
    if (eip !== undefined && !isActive(eip)) continue
    for (const opcode of opcodes) {
      table.gas[opcode] = gas
      table.minStack[opcode] = inputs
      table.maxStack[opcode] = maxStackSize + inputs - outputs
    }
  }
  return table
}

const { minStack } = instructionTable(() => true)

/** Returns the minimum stack size for an instruction of any fork. */
export function stackInputs(opcode: number): number {
  return minStack[opcode] ?? 0
}
