import type { Block, BlockHeader } from '@ethereumjs/block'
import { Hardfork } from '@ethereumjs/common'
import type { EVMMockBlockchainInterface } from '@ethereumjs/evm'
import { RLP } from '@ethereumjs/rlp'
import { bigIntMin, bigIntToHex, createWithdrawal, intToHex } from '@ethereumjs/util'
import type { VM } from '@ethereumjs/vm'
import { z } from 'zod'
import { blockWith, headerWith } from '../../consensus/header-fields.ts'
import { bytesToHex } from '../../crypto/bytes-to-hex.ts'
import type { Environment } from '../../evm/context.ts'
import { environmentOf } from '../../evm/context.ts'
import { createCallVm } from '../../ledger/executor.ts'
import { BlockGas } from '../../ledger/gas/block-gas.ts'
import type { Ledger } from '../../ledger/ledger.ts'
import { evmOf } from '../../ledger/pausing-evm.ts'
import { beforeTransactions, recordAccessesAt } from '../../ledger/system-operations.ts'
import type { EvmImplementation } from '../../schemas/node-config.ts'
import { vmAfter } from '../find-block.ts'
import { blockJson, logJson, transactionJson } from '../json/chain-json.ts'
import { goTypes, upperCaseField, wrongType } from '../json/json-schema.ts'
import { invalidParams, RpcError, serverError } from '../server/rpc-method.ts'
import { collectLogs, type NumberedLog } from '../tracing/collect-logs.ts'
import { observeExecution } from '../tracing/observe-execution.ts'
import { flagSchema } from '../tracing/tracer.ts'
import { applyMessage } from './apply-message.ts'
import { type CallRequest, callRequestSchema, checkCallRequest } from './call-request.ts'
import { exceptionName, revertMessage } from './exception.ts'
import { type AppliedTransaction, finishBlock } from './execute-block.ts'
import { type CallTransaction, callTransaction } from './fill-transaction.ts'
import { InvalidMessageError, invalidMessageCodes, messageOf, type Outcome, senderOf } from './message.ts'
import {
  applyStateOverrides,
  overrideEnvironment,
  strictBlockOverridesSchema,
  strictStateOverridesSchema,
} from './overrides.ts'
import { callGasCap } from './run-call.ts'
import { checkDifficulties, headerOf, type PlacedBlock, placeBlocks } from './simulated-chain.ts'

const maxCallsPerBlock = 5_000

const blockSchema = z.object({
  blockOverrides: strictBlockOverridesSchema.nullish(),
  stateOverrides: strictStateOverridesSchema.nullish(),
  calls: z.array(callRequestSchema, { error: wrongType('[]ethapi.TransactionArgs') }).nullish(),
})

const goType = 'ethapi.simOpts'

export const simulationSchema = z
  .object(
    {
      blockStateCalls: z
        .array(blockSchema, { error: wrongType('[]ethapi.simBlock') })
        .nullish()
        .transform((blocks) => blocks ?? []),
      /** Reports Ether transfers as logs. */
      traceTransfers: flagSchema,
      /** Validates nonces, fees and balances like those of real transactions. */
      validation: flagSchema,
      returnFullTransactions: flagSchema,
    },
    { error: wrongType(goType) },
  )
  .register(goTypes, { name: goType, fieldName: (path) => ['simOpts', ...fieldsInGo(path)].join('.') })

/** Returns the path of a field of a simulation with the names and levels that it has in go-ethereum. */
function fieldsInGo([first = '', part, ...rest]: readonly string[]): readonly string[] {
  const [start, last] = [upperCaseField(first), rest.at(-1)]
  if (part === 'calls') return [start, 'Calls', ...rest]
  if (part === 'blockOverrides') return [start, ...rest.map(upperCaseField)]
  if (part !== 'stateOverrides') return [start]
  return last === undefined ? [start, 'StateOverrides'] : [start, ...rest.slice(1, 2)]
}

type Simulation = z.output<typeof simulationSchema>
type SimulatedBlock = PlacedBlock<z.output<typeof blockSchema>>

/** State that the blocks of one simulation share. */
interface Context {
  readonly ledger: Ledger
  readonly simulation: Simulation
  /** State after the latest block. */
  readonly state: VM['stateManager']
  readonly evm: EvmImplementation
  readonly ancestors: EVMMockBlockchainInterface
  /** Gas left for all remaining calls together. */
  gasLeft: bigint
}

/** Simulates consecutive blocks of calls on top of `base` and returns their results. */
export async function simulateBlocks(ledger: Ledger, base: Block, simulation: Simulation) {
  const { blockStateCalls } = simulation
  if (blockStateCalls.length === 0) throw invalidParams('empty input')
  if (blockStateCalls.length > 256) throw new RpcError(-38026, 'too many blocks')
  if (blockStateCalls.some(({ calls }) => (calls?.length ?? 0) > maxCallsPerBlock))
    throw new RpcError(-38026, `too many calls in block: limit ${maxCallsPerBlock}`)
  const placed = placeBlocks(base.header, blockStateCalls, {})
  checkDifficulties(ledger, base.header, placed)
  const vm = await vmAfter(ledger, base)
  const { stateManager: state, blockchain } = vm
  const headers = new Map<number, BlockHeader>([[Number(base.header.number), base.header]])
  const ancestors: EVMMockBlockchainInterface = {
    getBlock: async (number) => headers.get(number) ?? blockchain.getBlock(number),
    putBlock: async () => {},
    shallowCopy: () => ancestors,
  }
  const context: Context = { ledger, simulation, state, ancestors, evm: evmOf(vm).implementation, gasLeft: callGasCap }
  const results: unknown[] = []
  let parent = base.header
  for (const block of placed) {
    const { header, json } = await simulateBlock(context, block, parent)
    headers.set(Number(header.number), header)
    results.push(json)
    parent = header
  }
  return results
}

interface CallResult extends AppliedTransaction {
  /** Whether the gas limit was reduced because of the gas cap for the whole simulation. */
  readonly isCapped: boolean
  readonly call: CallRequest
  readonly transaction: CallTransaction
  readonly logs: readonly NumberedLog[]
}

async function simulateBlock(context: Context, block: SimulatedBlock, parent: BlockHeader) {
  const { ledger, simulation, state, ancestors } = context
  const { header: data, common } = headerOf(ledger, block, { parent, validate: simulation.validation === true })
  const preliminary = headerWith(data, common)
  const withdrawals = common.isActivatedEIP(4895)
    ? (block.overrides?.withdrawals ?? []).map((withdrawal) => createWithdrawal(withdrawal))
    : undefined
  const vm = await createCallVm({ common, stateManager: state, blockchain: ancestors }, context.evm)
  if (block.stateOverrides) await applyStateOverrides(vm, block.stateOverrides)
  await beforeTransactions(vm, blockWith(preliminary, { withdrawals }))

  const environment = overrideEnvironment(environmentOf(preliminary), { blobBaseFee: block.overrides?.blobBaseFee })
  const results: CallResult[] = []
  const gas = new BlockGas()
  const logs = collectLogs({ transfers: simulation.traceTransfers === true })
  for (const call of block.calls ?? []) {
    using _observed = observeExecution(vm, logs.observer)
    recordAccessesAt(vm, results.length + 1)
    const result = await simulateCall(context, { vm, environment, call, gas, header: preliminary })
    gas.add(result.outcome)
    results.push({ ...result, logs: logs.take() })
  }
  const { header } = await finishBlock(vm, { header: data, applied: results, gas, withdrawals, ledger })
  const complete = blockWith(header, { withdrawals })
  return { header, json: simulatedBlockJson(complete, results, simulation.returnFullTransactions === true) }
}

async function simulateCall(
  context: Context,
  options: {
    readonly vm: VM
    readonly environment: Environment
    readonly call: CallRequest
    readonly header: BlockHeader
    /** Gas of the preceding calls of the block. */
    readonly gas: BlockGas
  },
): Promise<Omit<CallResult, 'logs'>> {
  const { simulation, state } = context
  const { vm, environment, call, header, gas } = options
  const { baseFeePerGas } = environment
  const chainId = vm.common.chainId()
  const requested = call.gas ?? header.gasLimit - gas.used
  const remaining = gas.shortage(requested, header)
  if (remaining !== undefined)
    throw new RpcError(
      invalidMessageCodes.blockGasLimitReached,
      `block gas limit reached: remaining: ${remaining}, required: ${requested}`,
    )
  const gasLimit = bigIntMin(requested, context.gasLeft)
  checkCallRequest(call, chainId, baseFeePerGas !== undefined)
  const nonce = call.nonce ?? (await state.getAccount(senderOf(call)))?.nonce ?? 0n
  const message = messageOf(call, { gasLimit, nonce, baseFeePerGas })
  try {
    const outcome = await applyMessage(vm, message, { environment, validate: simulation.validation === true })
    if (outcome.gasUsed > context.gasLeft)
      throw serverError(`RPC gas cap exhausted: need ${outcome.gasUsed}, remaining ${context.gasLeft}`)
    context.gasLeft -= outcome.gasUsed
    return {
      call,
      outcome,
      isCapped: gasLimit < requested,
      transaction: callTransaction(call, message, { chainId, hasBaseFee: baseFeePerGas !== undefined }),
      stateRoot: vm.common.gteHardfork(Hardfork.Byzantium) ? undefined : await state.getStateRoot(),
    }
  } catch (error) {
    if (!(error instanceof InvalidMessageError)) throw error
    throw new RpcError(error.code, `err: ${error.message} (supplied gas ${gasLimit})`)
  }
}

function simulatedBlockJson(block: Block, results: readonly CallResult[], full: boolean) {
  const chainId = block.common.chainId()
  const transactions = results.map(({ transaction }) => transaction)
  const encoded = [
    block.header.raw(),
    transactions.map(({ type, serialize }) => (type === 0 ? RLP.decode(serialize()) : serialize())),
    [],
    ...(block.withdrawals ? [block.withdrawals.map((withdrawal) => withdrawal.raw())] : []),
  ]
  return {
    ...blockJson(block, {}),
    size: intToHex(RLP.encode(encoded as never).length),
    transactions: results.map(({ call, transaction }, index) =>
      full
        ? transactionJson(transaction, { sender: senderOf(call), chainId, place: { block, index } })
        : bytesToHex(transaction.hash()),
    ),
    calls: results.map(({ transaction, outcome, logs, isCapped }, index) => ({
      returnData: outcome.exception === undefined ? bytesToHex(outcome.returnValue) : '0x',
      logs: logs.map(({ log, logIndex }) => logJson(log, { block, transaction, index, logIndex })),
      gasUsed: bigIntToHex(outcome.gasUsed),
      maxUsedGas: bigIntToHex(outcome.maxGasUsed),
      status: outcome.exception === undefined ? '0x1' : '0x0',
      error: outcome.exception ? callError(outcome, isCapped) : undefined,
    })),
  }
}

function callError({ exception, returnValue, lastStep }: Outcome, isCapped: boolean) {
  if (exception?.error === 'revert')
    return { message: revertMessage(returnValue), code: 3, data: bytesToHex(returnValue) }
  const reason = exception && exceptionName(exception, lastStep)
  return {
    message: `${reason}${isCapped ? " (gas limit was capped by the RPC server's global gas cap)" : ''}`,
    code: -32015,
  }
}
