import type { Block } from '@ethereumjs/block'
import { bigIntToHex } from '@ethereumjs/util'
import { bytesToHex } from '../../crypto/bytes-to-hex.ts'
import { createAccessList } from '../execution/access-list.ts'
import { callRequestSchema } from '../execution/call-request.ts'
import { estimateGas } from '../execution/estimate-gas.ts'
import { exceptionError, exceptionName } from '../execution/exception.ts'
import { fillTransaction } from '../execution/fill-transaction.ts'
import { senderOf } from '../execution/message.ts'
import { blockOverridesSchema, stateOverridesSchema } from '../execution/overrides.ts'
import { type CallOverrides, callStateAt, runCall } from '../execution/run-call.ts'
import { simulateBlocks, simulationSchema } from '../execution/simulate-blocks.ts'
import { type MethodContext, requireBlock } from '../find-block.ts'
import { latestBlockSchema } from '../json/block-id.ts'
import { accessListJson, unsignedJson } from '../json/chain-json.ts'
import { type RpcMethod, rpcMethod } from '../server/rpc-method.ts'

const shape = {
  call: callRequestSchema,
  block: latestBlockSchema,
  stateOverrides: stateOverridesSchema.optional(),
  blockOverrides: blockOverridesSchema.optional(),
}

/** Creates the methods that simulate calls and transactions. Their state changes are discarded. */
export function callMethods(context: MethodContext): RpcMethod[] {
  const { ledger } = context
  const stateFactory = (block: Block, overrides: CallOverrides) => () => callStateAt(ledger, block, overrides)
  return [
    rpcMethod(
      'eth_call',
      'Runs a message call and returns its result.',
      shape,
      async ({ call, block, stateOverrides: state, blockOverrides }) => {
        const overrides = { state, block: blockOverrides }
        const outcome = await runCall(call, await callStateAt(ledger, await requireBlock(context, block), overrides))
        const failure = exceptionError(outcome)
        if (failure !== undefined) throw failure
        return bytesToHex(outcome.returnValue)
      },
    ),
    rpcMethod(
      'eth_estimateGas',
      'The minimum gas limit of a transaction.',
      shape,
      async ({ call, block, stateOverrides: state, blockOverrides }) => {
        const createState = stateFactory(await requireBlock(context, block), { state, block: blockOverrides })
        return bigIntToHex(await estimateGas(call, createState))
      },
    ),
    rpcMethod(
      'eth_createAccessList',
      'The access list for a transaction, and the gas used with it.',
      { call: callRequestSchema, block: latestBlockSchema, stateOverrides: stateOverridesSchema.optional() },
      async ({ call, block, stateOverrides: state }) => {
        const createState = stateFactory(await requireBlock(context, block), { state })
        const { accessList, outcome } = await createAccessList(call, createState)
        const { exception, lastStep, gasUsed } = outcome
        return {
          accessList: accessListJson(accessList),
          error: exception && exceptionName(exception, lastStep),
          gasUsed: bigIntToHex(gasUsed),
        }
      },
    ),
    rpcMethod(
      'eth_fillTransaction',
      'The unsigned transaction for a call, with nonce, fees and gas limit.',
      { call: callRequestSchema },
      async ({ call }) => {
        const sender = senderOf(call)
        const transaction = await fillTransaction(context, call)
        return {
          raw: bytesToHex(transaction.serialize()),
          tx: unsignedJson(transaction, { sender, chainId: ledger.common.chainId() }),
        }
      },
    ),
    rpcMethod(
      'eth_simulateV1',
      'Runs calls in simulated blocks on top of a block.',
      { simulation: simulationSchema, block: latestBlockSchema },
      async ({ simulation, block }) => simulateBlocks(ledger, await requireBlock(context, block), simulation),
    ),
  ]
}
