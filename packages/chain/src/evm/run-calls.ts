import { EVMError } from '@ethereumjs/evm'
import { Address } from '@ethereumjs/util'
import { evmTurn } from '../turn-time.ts'
import type { Context, FrameEnd } from './context.ts'
import { delegateOfAccount } from './delegation.ts'
import { failures, type LastStep } from './failures.ts'
import { type Call, Frame, isCreation } from './frame.ts'
import { noBytes } from './memory.ts'
import { Program, programOf } from './program.ts'
import { runFrame } from './run-frame.ts'
import { wordOfBytes } from './word.ts'

const maxDepth = 1_024
const maxNonce = 2n ** 64n - 1n
/** EIP-170. */
const maxCodeBytes = 24_576
const gasPerCodeByte = 200
/** No new code begins with it (EIP-3541). */
const reservedFirstByte = 0xef

export interface CallResult<Failure = EVMError> {
  readonly exception: Failure | undefined
  readonly gasLeft: number
  readonly output: Uint8Array
  readonly lastStep: LastStep | undefined
}

type InnerResult = CallResult<NonNullable<FrameEnd['exception']>>

const succeeded = (gasLeft: number, output = noBytes): CallResult => ({
  exception: undefined,
  gasLeft,
  output,
  lastStep: undefined,
})
const failed = (exception: EVMError, lastStep?: LastStep): CallResult => ({
  exception,
  gasLeft: 0,
  output: noBytes,
  lastStep,
})

/**
 * Runs the call of a transaction with all inner calls. The frames are in a list and not on the stack of JavaScript, so
 * that execution can pause at any depth without a promise for each call.
 */
export async function runCalls(first: Call, context: Context): Promise<CallResult> {
  const { host } = context
  const frames: Frame[] = []
  let next: Call | undefined = first
  for (;;) {
    if (evmTurn.isOver) await host.pause()
    context.depth = frames.length
    let call: Call
    let result: CallResult
    const frame = frames.at(-1)
    if (next === undefined && frame !== undefined) {
      const outcome = advance(frame, context)
      if (outcome === 'pause') continue
      if (typeof outcome === 'number') {
        frame.push(wordOfBytes(await host.blockHash(outcome)))
        continue
      }
      if ('type' in outcome) {
        if (admit(outcome, frame, context)) next = outcome
        continue
      }
      frames.pop()
      call = frame.call
      result = finish(frame, outcome, context)
    } else {
      call = next ?? first
      next = undefined
      const started = start(call, context)
      if (started instanceof Frame) {
        frames.push(started)
        continue
      }
      result = started instanceof Promise ? await started : started
    }
    reportEnd(call, result, context)
    const caller = frames.at(-1)
    if (caller === undefined) return result
    resume(caller, call, result)
  }
}

/** Runs a frame until it ends or is interrupted. */
function advance(frame: Frame, context: Context): CallResult | Call | number | 'pause' {
  try {
    const interruption = runFrame(frame, context)
    if (interruption === 'return') return succeeded(frame.gas, frame.output)
    if (interruption !== 'revert') return interruption
    return { exception: failures.reverted, gasLeft: frame.gas, output: frame.output, lastStep: undefined }
  } catch (error) {
    if (error instanceof EVMError) return failed(error, frame.lastStep)
    throw error
  }
}

/** Returns whether an inner call can begin. If not, the frame goes on and has its gas back. */
function admit(call: Call, frame: Frame, context: Context): boolean {
  const error = refusalOf(call, context.depth)
  if (error === undefined) {
    if (isCreation(call)) context.state.incrementNonce(call.caller)
    return true
  }
  const result = { exception: { error }, gasLeft: call.gas, output: noBytes, lastStep: undefined }
  reportStart(call, context)
  reportEnd(call, result, context)
  resume(frame, call, result)
  return false
}

function refusalOf(call: Call, depth: number): string | undefined {
  if (depth > maxDepth) return 'max call depth exceeded'
  if (call.type !== 'DELEGATECALL' && call.caller.balance < call.value) return 'insufficient balance'
  return isCreation(call) && call.caller.nonce >= maxNonce ? 'nonce uint64 overflow' : undefined
}

/** Transfers the value of a call. Returns its frame, or its result if it has no code to interpret. */
function start(call: Call, context: Context): Frame | CallResult | Promise<CallResult> {
  const { state, host } = context
  const { caller, self, target, value, input } = call
  reportStart(call, context)
  if (isCreation(call)) {
    state.warm(target)
    if (target.isOccupied) return failed(failures.collision)
  }
  const checkpoint = state.checkpoint()
  if (call.type !== 'DELEGATECALL') {
    state.addBalance(caller, -value)
    state.addBalance(self, value)
  }
  if (isCreation(call)) {
    state.create(target)
    return new Frame(call, input, new Program(input), checkpoint)
  }
  if (host.isPrecompile(target.address)) return callPrecompile(call, checkpoint, context)
  const code = state.codeOf(delegateOfAccount(context, target) ?? target)
  return code.length === 0 ? succeeded(call.gas) : new Frame(call, code, programOf(code), checkpoint)
}

async function callPrecompile({ target, input, gas }: Call, checkpoint: number, context: Context): Promise<CallResult> {
  const result = await context.host.callPrecompile(target.address, input, BigInt(gas))
  const { exceptionError, executionGasUsed, returnValue } = result
  if (exceptionError !== undefined) {
    context.state.revertTo(checkpoint)
    return failed(exceptionError)
  }
  // The input is part of the caller's memory, which will change.
  const output = returnValue.buffer === input.buffer ? new Uint8Array(returnValue) : returnValue
  return succeeded(gas - Number(executionGasUsed), output)
}

/** Stores the code of a new contract, or undoes the changes of a call that failed. */
function finish(frame: Frame, ended: CallResult, { state }: Context): CallResult {
  frame.release()
  const result = isCreation(frame.call) ? withCodeDeposit(ended) : ended
  if (result.exception !== undefined) state.revertTo(frame.checkpoint)
  else if (isCreation(frame.call)) state.setCode(frame.call.self, result.output)
  return result
}

function withCodeDeposit(result: CallResult): CallResult {
  const { exception, output } = result
  // The EVM library applies EIP-3541 to the data of REVERT too, unlike go-ethereum. Stored chains depend on it.
  if (exception !== undefined) return output[0] === reservedFirstByte ? failed(failures.invalidCode) : result
  const gasLeft = result.gasLeft - gasPerCodeByte * output.length
  if (output.length > maxCodeBytes) return failed(failures.codeTooLarge)
  if (gasLeft < 0) return failed(failures.outOfGas)
  return output[0] === reservedFirstByte ? failed(failures.invalidCode) : succeeded(gasLeft, output)
}

/** Gives the result of an inner call to the frame that made it. */
function resume(frame: Frame, call: Call, { exception, gasLeft, output }: InnerResult): void {
  frame.gas += gasLeft
  if (isCreation(call)) {
    frame.returnData = exception === undefined ? noBytes : output
    frame.push(exception === undefined ? call.self.word : 0)
    return
  }
  frame.returnData = output
  frame.push(exception === undefined ? 1 : 0)
  const { returnStart, returnLength, memory } = frame
  if (returnLength > 0)
    memory.bytes.set(output.length > returnLength ? output.subarray(0, returnLength) : output, returnStart)
}

function reportStart({ type, caller, self, target, input, gas, value }: Call, { observer, depth }: Context): void {
  if (observer === undefined) return
  const from = new Address((type === 'DELEGATECALL' ? self : caller).addressBytes)
  observer.enter({ type, depth, from, to: new Address(target.addressBytes), input, gas: BigInt(gas), value })
}

function reportEnd({ gas }: Call, { exception, gasLeft, output, lastStep }: InnerResult, { observer }: Context): void {
  observer?.exit({ output, gasUsed: BigInt(gas - gasLeft), exception, lastStep })
}
