import { once } from 'node:events'
import { setTimeout as delay } from 'node:timers/promises'
import { Worker } from 'node:worker_threads'
import type { Common } from '@ethereumjs/common'
import {
  EVM,
  EVMError,
  type EVMOpts,
  type EVMResult,
  type EVMRunCallOpts,
  type ExecResult,
  type PrecompileFunc,
} from '@ethereumjs/evm'
import type { VM } from '@ethereumjs/vm'
import { CodedError } from '@windlass/errors/coded-error'
import { LRUCache } from 'lru-cache'
import type { Host } from '../evm/context.ts'
import { type Interpretation, type Interpreted, interpret } from '../evm/interpret.ts'
import { type Rules, rulesOf } from '../evm/rules.ts'
import type { EvmImplementation } from '../schemas/node-config.ts'
import { cpuMs, evmTurn } from '../turn-time.ts'
import type { PrecompileRequest } from './precompile-worker.ts'
import { addressOfPrecompile, precompileAddresses, runPrecompile } from './precompiles.ts'
import { WorldState } from './state/world-state.ts'
import { WorkQueue } from './work-queue.ts'

/** Maximum CPU time of a call, including that of other work during its pauses. */
const callTimeoutMs = 10_000
/** Gas for which no precompiled contract takes over 100 ms. */
const quickGas = 200_000n
/** EIPs on which the prices of precompiled contracts depend. */
const pricingEips = [2565, 7823, 7883]

const jumpDestination = 0x5b
const revert = 0xfd

/** CPU time of this thread at which the last call on each state times out, by state manager. */
const timeoutCpuMs = new WeakMap<object, number>()

/** Every loop contains a JUMPDEST, so this is where long execution yields to other work, and where its timeout applies. */
const pausingJumpDestination: NonNullable<EVMOpts['customOpcodes']>[number] = {
  opcode: jumpDestination,
  opcodeName: 'JUMPDEST',
  baseFee: 1,
  logicFunction({ stateManager, interpreter }) {
    keepCodeAnalyses(interpreter)
    if (evmTurn.isOver) return pause(stateManager)
  },
}

async function pause(state: object): Promise<void> {
  const timeoutMs = timeoutCpuMs.get(state) ?? Number.POSITIVE_INFINITY
  if (cpuMs() > timeoutMs) throw timeout()
  // Blocks do not queue behind calls.
  await (timeoutMs === Number.POSITIVE_INFINITY ? evmTurn.afterEvents() : evmTurn.next())
}

function timeout(): CodedError {
  return new CodedError('CHAIN_CALL_TIMEOUT', `execution aborted (timeout = ${callTimeoutMs / 1000}s)`, {
    hint: 'Split the call into smaller ones.',
  })
}

const opcodeTables = new WeakMap<Common, object>()

export interface EvmOptions extends Pick<EVMOpts, 'common' | 'stateManager' | 'blockchain'> {
  /** With `ethereumjs`, the library executes everything, with its own precompiled contracts. */
  readonly implementation?: EvmImplementation | undefined
}

/**
 * EVM that yields to other work, so that no block and no call stops the node. It is that of the library, and offers the
 * node's own interpreter on the same state. Instances of one fork share their opcode tables, because creating them takes
 * longer than most calls.
 */
export class PausingEvm extends EVM {
  readonly implementation: EvmImplementation
  readonly #precompiles: PrecompileThread
  readonly #maxCpuMs: number
  readonly #rules: Rules | undefined

  /** @param purpose Calls are aborted after {@link callTimeoutMs}, and never delay a precompiled contract of a block. */
  constructor({ implementation = 'windlass', ...options }: EvmOptions, purpose: 'blocks' | 'calls') {
    super({ ...options, customOpcodes: [pausingJumpDestination] })
    this.implementation = implementation
    this.#precompiles = precompileThreads[purpose]
    this.#maxCpuMs = purpose === 'calls' ? callTimeoutMs : Number.POSITIVE_INFINITY
    this.#rules = implementation === 'windlass' ? rulesOf(this.common) : undefined
  }

  /** `undefined` if the interpreter cannot run transactions, as while a tracer listens to the events of the library. */
  get interpreterRules(): Rules | undefined {
    return this.events.listenerCount('step') === 0 ? this.#rules : undefined
  }

  /**
   * Executes a valid transaction or call with the interpreter. Returns `undefined` if the library has to.
   *
   * @param onPause May throw to abort the execution.
   */
  async interpret(interpretation: Interpretation, onPause?: () => void): Promise<Interpreted | undefined> {
    const { stateManager: world, precompiles, blockchain, common } = this
    const rules = this.interpreterRules
    if (rules === undefined || !(world instanceof WorldState)) return undefined
    this.#startTimeout()
    const host: Host = {
      isPrecompile: (address) => precompiles.has(address),
      callPrecompile: (address, input, gas) =>
        this.runPrecompile(precompiles.get(address) as PrecompileFunc, input, gas),
      blockHash: async (number) => (await blockchain.getBlock(number)).hash(),
      pause() {
        onPause?.()
        return pause(world)
      },
    }
    const warm = precompileAddresses(common)
    return interpret(interpretation, { rules, world, host, isAlwaysWarm: (address) => warm.includes(address) })
  }

  #startTimeout(): void {
    if (Number.isFinite(this.#maxCpuMs)) timeoutCpuMs.set(this.stateManager, cpuMs() + this.#maxCpuMs)
    else timeoutCpuMs.delete(this.stateManager)
  }

  override runCall(options: EVMRunCallOpts): Promise<EVMResult> {
    // Nested calls between contracts pass a message.
    if (options.message === undefined) this.#startTimeout()
    return super.runCall(options)
  }

  /**
   * A call that costs more than {@link quickGas} runs on a thread. Precompiled contracts check their gas first, so a limit shows
   * which ones do.
   */
  protected override async runPrecompile(
    code: PrecompileFunc,
    data: Uint8Array,
    gasLimit: bigint,
  ): Promise<ExecResult> {
    const { common, stateManager } = this
    if (evmTurn.isOver) await pause(stateManager)
    const address = addressOfPrecompile(code)
    const isLimited = gasLimit > quickGas
    const input = { data, gasLimit: isLimited ? quickGas : gasLimit, common }
    let result = await runPrecompile(address, input, this.implementation)
    if (isLimited && result.exceptionError?.error === EVMError.errorMessages.OUT_OF_GAS)
      result = await this.#runOnThread({ address, data, gasLimit })
    const { exceptionError } = result
    if (exceptionError === undefined) return result
    // Precompiled contracts never revert: what the library calls so is a point that is not on its curve.
    const isRevert = exceptionError.error === EVMError.errorMessages.REVERT
    return {
      ...result,
      executionGasUsed: gasLimit,
      exceptionError: isRevert ? new EVMError(EVMError.errorMessages.BLS_12_381_POINT_NOT_ON_CURVE) : exceptionError,
    }
  }

  async #runOnThread(call: Pick<PrecompileRequest, 'address' | 'data' | 'gasLimit'>): Promise<ExecResult> {
    const { common, stateManager } = this
    const timeoutMs = timeoutCpuMs.get(stateManager) ?? Number.POSITIVE_INFINITY
    const request = {
      ...call,
      // A view would be sent with all of its buffer.
      data: new Uint8Array(call.data),
      implementation: this.implementation,
      prices: common['_paramsCache'],
      activeEips: pricingEips.filter((eip) => common.isActivatedEIP(eip)),
    }
    const { result, cpuMs: usedMs } = await this.#precompiles.run(request, timeoutMs - cpuMs())
    timeoutCpuMs.set(stateManager, timeoutMs - usedMs)
    if (result === undefined) throw timeout()
    return result
  }

  override getActiveOpcodes(): EVM['opcodes'] {
    const known = opcodeTables.get(this.common)
    if (known !== undefined) {
      Object.assign(this, known)
      return this._opcodes
    }
    super.getActiveOpcodes()
    this.limitRevertMemory()
    const { _opcodes, _handlers, _dynamicGasHandlers, _opcodeMap } = this
    opcodeTables.set(this.common, { _opcodes, _handlers, _dynamicGasHandlers, _opcodeMap })
    return _opcodes
  }

  /**
   * Limits the memory of REVERT. While a call is traced, the library reads the returned data, up to gigabytes, before
   * it charges the gas for it. If the gas does not suffice, the instruction fails anyway, so it gets an empty range.
   *
   * Protected and not #private, because the constructor of the library calls it.
   */
  protected limitRevertMemory(): void {
    const entry = this._opcodeMap[revert]
    if (!entry?.opcodeInfo.dynamicGas) return
    this._opcodeMap[revert] = {
      ...entry,
      async gasHandler(runState, gas, common) {
        const { stack, interpreter } = runState
        let isPaid = false
        try {
          const price = await entry.gasHandler(runState, gas, common)
          isPaid = price <= interpreter.getGasLeft()
          return price
        } finally {
          if (!isPaid && stack.length >= 2) {
            stack.popN(2)
            stack.push(0n)
            stack.push(0n)
          }
        }
      },
    }
  }
}

/** Returns the EVM of a VM that the ledger has created. */
export function evmOf({ evm }: Pick<VM, 'evm'>): PausingEvm {
  if (evm instanceof PausingEvm) return evm
  throw new TypeError('the VM has another EVM')
}

/** Private members of the interpreter in the EVM library. */
interface Interpreter {
  readonly _evm: { readonly _opcodeMap: object }
  _getValidJumpDestinations(code: Uint8Array): object
}

interface Analysis {
  readonly opcodes: object
  readonly result: object
}

/** Cached analyses by code. An analysis takes 30 times the memory of its code. */
const analyses = new LRUCache<Uint8Array, Analysis>({
  maxSize: 2 ** 20,
  sizeCalculation: (_analysis, code) => code.length,
})
const patched = new WeakSet<object>()

/**
 * Patches the interpreter of the EVM library to cache its analysis of code: jump destinations and pushed values. The
 * library repeats the analysis for each call, which takes longer than most calls of a contract.
 */
function keepCodeAnalyses(interpreter: object): void {
  const prototype = Object.getPrototypeOf(interpreter) as Interpreter
  if (patched.has(prototype) || typeof prototype._getValidJumpDestinations !== 'function') return
  patched.add(prototype)
  const analyse = prototype._getValidJumpDestinations
  prototype._getValidJumpDestinations = function (this: Interpreter, code) {
    const opcodes = this._evm._opcodeMap
    const known = analyses.get(code)
    if (known?.opcodes === opcodes) return known.result
    const result = analyse.call(this, code)
    if (code.length > 0) analyses.set(code, { opcodes, result })
    return result
  }
}

const checkEveryMs = 250

/** Runs precompiled contracts one after the other on another thread, which starts with the first. */
class PrecompileThread {
  #worker: Worker | undefined
  readonly #queue = new WorkQueue()

  /** Returns the result and the CPU time, or no result if the contract was stopped after `maxCpuMs`. */
  run(request: PrecompileRequest, maxCpuMs: number): Promise<{ readonly result?: ExecResult; readonly cpuMs: number }> {
    return this.#queue.run(() => this.#run(request, maxCpuMs))
  }

  async #run(request: PrecompileRequest, maxCpuMs: number) {
    this.#worker ??= await startWorker()
    const worker = this.#worker
    // Only an idle thread lets the process end.
    worker.ref()
    try {
      const before = await worker.cpuUsage()
      const answer = once(worker, 'message')
      worker.postMessage(request)
      for (;;) {
        const message = await Promise.race([answer, delay(checkEveryMs)])
        const { user, system } = await worker.cpuUsage(before)
        const cpuMs = (user + system) / 1_000
        if (message !== undefined) return { result: resultOf(message[0]), cpuMs }
        if (cpuMs < maxCpuMs) continue
        await this.#stop(worker)
        return { cpuMs }
      }
    } catch (error) {
      await this.#stop(worker)
      throw error
    } finally {
      worker.unref()
    }
  }

  async #stop(worker: Worker): Promise<void> {
    this.#worker = undefined
    await worker.terminate()
  }
}

const precompileThreads = { blocks: new PrecompileThread(), calls: new PrecompileThread() }

/** The path of the program is only known to itself, since it may be part of a bundle. */
async function startWorker(): Promise<Worker> {
  const { threadProgram } = await import('./precompile-worker.ts')
  const worker = new Worker(new URL(threadProgram), { workerData: threadProgram })
  await once(worker, 'online')
  return worker
}

/** Messages between threads lose the class of an object. */
function resultOf(message: ExecResult): ExecResult {
  if (message.exceptionError === undefined) return message
  return { ...message, exceptionError: new EVMError(message.exceptionError.error) }
}
