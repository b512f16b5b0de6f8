import { EVMError } from '@ethereumjs/evm'

const { errorMessages: messages } = EVMError

/** The reasons for which a call fails, as the EVM library names them. Instructions throw them. */
export const failures = {
  outOfGas: new EVMError(messages.OUT_OF_GAS),
  reverted: new EVMError(messages.REVERT),
  stackUnderflow: new EVMError(messages.STACK_UNDERFLOW),
  stackOverflow: new EVMError(messages.STACK_OVERFLOW),
  invalidJump: new EVMError(messages.INVALID_JUMP),
  invalidOpcode: new EVMError(messages.INVALID_OPCODE),
  writeProtection: new EVMError(messages.STATIC_STATE_CHANGE),
  collision: new EVMError(messages.CREATE_COLLISION),
  codeTooLarge: new EVMError(messages.CODESIZE_EXCEEDS_MAXIMUM),
  initcodeTooLarge: new EVMError(messages.INITCODE_SIZE_VIOLATION),
  invalidCode: new EVMError(messages.INVALID_BYTECODE_RESULT),
  /** The library has no name for it and reports a lack of gas. */
  returnDataOutOfBounds: new EVMError('return data out of bounds' as EVMError['error']),
}

/** The last instruction of an execution, with the stack before it. */
export interface LastStep {
  readonly opCode: number
  /** Only the library has `peek` and `returnBytes`. */
  readonly stack: { readonly length: number; peek?(count: number): bigint[] }
  readonly returnBytes?: Uint8Array
  readonly code: Uint8Array
  readonly programCounter: number
}

/**
 * Ends the interpretation of a transaction in a situation that the specification does not define, and that only a
 * genesis file or an override can bring about. The state is unchanged, and the EVM library decides.
 */
export class LeftToLibrary extends Error {}
