import { Common, Hardfork, Mainnet } from '@ethereumjs/common'
import { EVMError, getOpcodesForHF, paramsEVM } from '@ethereumjs/evm'
import { bytesToHex } from '../../crypto/bytes-to-hex.ts'
import { failures, type LastStep } from '../../evm/failures.ts'
import { stackInputs } from '../../evm/instruction-table.ts'
import { RpcError, rpcErrorCodes, serverError } from '../server/rpc-method.ts'
import type { Outcome } from './message.ts'

/** All instructions, also those that the library does not know on earlier forks. */
const { opcodes } = getOpcodesForHF(new Common({ chain: Mainnet, hardfork: Hardfork.Osaka, params: paramsEVM }))

/** Names of the EVM's errors in go-ethereum. */
const names: Readonly<Record<string, string>> = {
  [EVMError.errorMessages.REVERT]: 'execution reverted',
  [EVMError.errorMessages.STACK_OVERFLOW]: 'stack limit reached 1024 (1023)',
  [EVMError.errorMessages.STATIC_STATE_CHANGE]: 'write protection',
  [EVMError.errorMessages.CREATE_COLLISION]: 'contract address collision',
  [EVMError.errorMessages.CODESIZE_EXCEEDS_MAXIMUM]: 'max code size exceeded',
  [EVMError.errorMessages.CODESTORE_OUT_OF_GAS]: 'contract creation code storage out of gas',
  [EVMError.errorMessages.INVALID_BYTECODE_RESULT]: 'invalid code: must not begin with 0xef',
  [EVMError.errorMessages.INSUFFICIENT_BALANCE]: 'insufficient balance for transfer',
  [EVMError.errorMessages.INITCODE_SIZE_VIOLATION]: 'max initcode size exceeded',
  [EVMError.errorMessages.BLS_12_381_POINT_NOT_ON_CURVE]: 'point is not on curve',
  [EVMError.errorMessages.BLS_12_381_FP_NOT_IN_FIELD]: 'invalid fp.Element encoding',
  [EVMError.errorMessages.BLS_12_381_INPUT_EMPTY]: 'invalid input length',
  [EVMError.errorMessages.INVALID_COMMITMENT]: 'mismatched versioned hash',
}

const returnDataCopy = 0x3e

/** An error of the EVM with the message of the library. */
type ExceptionReason = Readonly<{ error: string }>

/** Returns the message of go-ethereum for an error of the EVM. */
export function exceptionName({ error }: ExceptionReason, lastStep?: LastStep): string {
  // The library appends the place of the jump.
  if (error.startsWith(EVMError.errorMessages.INVALID_JUMP)) return 'invalid jump destination'
  if (error === EVMError.errorMessages.OUT_OF_GAS && lastStep !== undefined && readsBeyondReturnData(lastStep))
    return failures.returnDataOutOfBounds.error
  if (error === EVMError.errorMessages.STACK_UNDERFLOW && lastStep !== undefined)
    return `stack underflow (${lastStep.stack.length} <=> ${stackInputs(lastStep.opCode)})`
  if (error !== EVMError.errorMessages.INVALID_OPCODE || lastStep === undefined) return names[error] ?? error
  return `invalid opcode: ${invalidInstruction(lastStep)}`
}

/** Whether the library stopped at a RETURNDATACOPY of more bytes than the last call returned. */
function readsBeyondReturnData({ opCode, stack, returnBytes }: LastStep): boolean {
  if (opCode !== returnDataCopy || returnBytes === undefined || stack.length < 3) return false
  const [, offset = 0n, length = 0n] = stack.peek?.(3) ?? []
  return offset + length > BigInt(returnBytes.length)
}

/** Returns the name of an instruction that failed because the fork does not support it. */
export function invalidInstruction({ code, programCounter, opCode }: LastStep): string {
  // The library replaces the opcode of such instructions with INVALID.
  const invalid = code[programCounter] ?? opCode
  return opcodes.get(invalid)?.fullName ?? `opcode 0x${invalid.toString(16)} not defined`
}

/** Returns the JSON-RPC error for a failed call; `undefined` if the call succeeded. */
export function exceptionError({ exception, returnValue, lastStep }: Outcome): RpcError | undefined {
  if (exception === undefined) return undefined
  if (exception.error !== EVMError.errorMessages.REVERT) return serverError(exceptionName(exception, lastStep))
  return new RpcError(rpcErrorCodes.reverted, revertMessage(returnValue), bytesToHex(returnValue))
}

/** Returns `execution reverted`, with the reason if the contract returned one. */
export function revertMessage(returnValue: Uint8Array): string {
  const reason = revertReason(returnValue)
  return reason === undefined ? 'execution reverted' : `execution reverted: ${reason}`
}

const panicReasons: Readonly<Record<string, string>> = {
  0: 'generic panic',
  1: 'assert(false)',
  17: 'arithmetic underflow or overflow',
  18: 'division or modulo by zero',
  33: 'enum overflow',
  34: 'invalid encoded storage byte array accessed',
  49: 'out-of-bounds array access; popping on an empty array',
  50: 'out-of-bounds access of an array or bytesN',
  65: 'out of memory',
  81: 'uninitialized function',
}

/** Decodes the text of Solidity's `Error(string)`, or the meaning of its `Panic(uint256)`. */
export function revertReason(returnValue: Uint8Array): string | undefined {
  const data = Buffer.from(returnValue)
  const selector = data.toString('hex', 0, 4)
  if (selector === '4e487b71' && data.length >= 36) {
    const code = BigInt(bytesToHex(data.subarray(4, 36)))
    return panicReasons[String(code)] ?? `unknown panic code: 0x${code.toString(16)}`
  }
  if (selector !== '08c379a0' || data.length < 68) return undefined
  const length = BigInt(bytesToHex(data.subarray(36, 68)))
  return BigInt(data.length - 68) < length ? undefined : data.toString('utf8', 68, 68 + Number(length))
}
