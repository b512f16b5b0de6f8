/** The instructions that call, create and destroy contracts. */
import { Address, concatBytes } from '@ethereumjs/util'
import { hexKey } from '../crypto/bytes-to-hex.ts'
import { keccak256 } from '../crypto/keccak256.ts'
import { encodeRlp, integerBytes } from '../trie/rlp.ts'
import type { Context } from './context.ts'
import { delegateOfAccount } from './delegation.ts'
import { failures } from './failures.ts'
import type { Call, CallType, Frame } from './frame.ts'
import { noBytes } from './memory.ts'
import type { LoadedAccount } from './transaction-state.ts'
import { bigintOf, bytesOfWord } from './word.ts'

const warmAccountGas = 100
const coldAccountGas = 2_600
const transferGas = 9_000
const newAccountGas = 25_000
/** Gas that a call with value adds for its recipient. */
const stipendGas = 2_300
/** EIP-3860. */
export const maxInitcodeBytes = 49_152
const initcodeGasPerWord = 2
const hashGasPerWord = 6

/** Takes an address from the stack, and charges for the access to its account. */
export function accessAccount(frame: Frame, { state }: Context): LoadedAccount {
  const account = state.accountAt(frame.pop())
  frame.charge(state.warm(account) ? coldAccountGas : warmAccountGas)
  return account
}

/** A frame keeps a 64th of its gas (EIP-150). */
function passableGas({ gas }: Frame): number {
  return gas - Math.floor(gas / 64)
}

export function call(frame: Frame, context: Context, type: Exclude<CallType, 'CREATE' | 'CREATE2'>): Call {
  const requestedGas = Number(frame.pop())
  const target = accessAccount(frame, context)
  const value = type === 'CALL' || type === 'CALLCODE' ? bigintOf(frame.pop()) : 0n
  if (type === 'CALL' && value > 0n) frame.requireWritable()
  const inputStart = frame.pop()
  const inputLength = frame.pop()
  const returnStart = frame.pop()
  const returnLength = frame.pop()
  frame.useMemory(inputStart, inputLength)
  frame.useMemory(returnStart, returnLength)
  frame.returnStart = returnLength === 0 ? 0 : Number(returnStart)
  frame.returnLength = Number(returnLength)

  const delegate = delegateOfAccount(context, target)
  if (delegate !== undefined) frame.charge(context.state.warm(delegate) ? coldAccountGas : warmAccountGas)
  if (value > 0n) frame.charge(transferGas + (type === 'CALL' && target.isEmpty ? newAccountGas : 0))
  const gas = Math.min(requestedGas, passableGas(frame))
  frame.charge(gas)
  const outer = frame.call
  return {
    type,
    caller: type === 'DELEGATECALL' ? outer.caller : outer.self,
    self: type === 'CALL' || type === 'STATICCALL' ? target : outer.self,
    target,
    value: type === 'DELEGATECALL' ? outer.value : value,
    input: frame.memory.range(inputStart, inputLength),
    gas: value > 0n ? gas + stipendGas : gas,
    isStatic: outer.isStatic || type === 'STATICCALL',
  }
}

export function create(frame: Frame, { state }: Context, type: 'CREATE' | 'CREATE2'): Call {
  frame.requireWritable()
  const value = bigintOf(frame.pop())
  const start = frame.pop()
  const length = frame.pop()
  frame.chargeWords(length, initcodeGasPerWord + (type === 'CREATE2' ? hashGasPerWord : 0))
  frame.useMemory(start, length)
  if (length > maxInitcodeBytes) throw failures.initcodeTooLarge
  const input = frame.memory.range(start, length)
  const caller = frame.call.self
  const address =
    type === 'CREATE'
      ? nextContractOf(caller)
      : addressFrom(concatBytes(Uint8Array.of(0xff), caller.addressBytes, bytesOfWord(frame.pop()), keccak256(input)))
  const target = state.account(address)
  const gas = passableGas(frame)
  frame.charge(gas)
  return { type, caller, self: target, target, value, input, gas, isStatic: false }
}

/** Returns the address of the contract that an account creates with its present nonce. */
export function nextContractOf({ addressBytes, nonce }: LoadedAccount): string {
  return addressFrom(encodeRlp([addressBytes, integerBytes(nonce)]))
}

function addressFrom(preimage: Uint8Array): string {
  return hexKey(keccak256(preimage)).slice(24)
}

export function selfDestruct(frame: Frame, { state, observer, depth }: Context): void {
  frame.requireWritable()
  const { self } = frame.call
  const { balance } = self
  const heir = state.accountAt(frame.pop())
  if (state.warm(heir)) frame.charge(coldAccountGas)
  if (balance > 0n && heir.isEmpty) frame.charge(newAccountGas)
  state.addBalance(self, -balance)
  state.addBalance(heir, balance)
  if (self.isCreated) state.destroy(self)
  if (observer === undefined) return
  const [from, to] = [new Address(self.addressBytes), new Address(heir.addressBytes)]
  observer.enter({ type: 'SELFDESTRUCT', depth, from, to, input: noBytes, gas: 0n, value: balance })
  observer.exit({ output: noBytes, gasUsed: 0n, exception: undefined, lastStep: undefined })
}
