import type { Block } from '@ethereumjs/block'
import { equalsBytes, KECCAK256_RLP } from '@ethereumjs/util'
import { describeError } from '@windlass/errors/describe-error'
import { z } from 'zod'
import { checkRlp, maxBlockDepth } from '../../check-rlp.ts'
import type { ForkSchedule } from '../../consensus/fork-schedule.ts'
import { bytesToHex, wordHex } from '../../crypto/bytes-to-hex.ts'
import { decodeBlock } from '../../ledger/encoding/block-encoding.ts'
import type { StoredState } from '../../ledger/state/stored-state.ts'
import { cpuMs } from '../../turn-time.ts'
import { callRequestSchema } from '../execution/call-request.ts'
import { InvalidMessageError } from '../execution/message.ts'
import { blockOverridesSchema, stateOverridesSchema } from '../execution/overrides.ts'
import { callEnvironment, callMessage, callStateAt } from '../execution/run-call.ts'
import { accountsIn, findBlock, type MethodContext, requireBlock } from '../find-block.ts'
import { type BlockId, blockIdSchema, blockNumberSchema, latestBlockSchema } from '../json/block-id.ts'
import { addressBytesSchema, dataSchema, hashBytesSchema, indexSchema, wrongType } from '../json/json-schema.ts'
import { invalidParams, type RpcMethod, rpcMethod, serverError } from '../server/rpc-method.ts'
import { traceOptionsSchema } from '../tracing/create-tracer.ts'
import type { FlatCall } from '../tracing/flat-call-tracer.ts'
import { replayTransactions, traceMessage } from '../tracing/replay-transactions.ts'
import { TraceLength } from '../tracing/tracer.ts'

/** Maximum number of slots in one answer; `nextKey` continues after them. */
const maxSlots = 10_000

/** Returns the slots of a contract from a hashed key on, as go-ethereum does without its index of unhashed keys. */
function storageRange(
  state: StoredState,
  { address, start, count }: { readonly address: Uint8Array; readonly start: Uint8Array; readonly count: number },
) {
  if (equalsBytes(state.account(address).storageRoot, KECCAK256_RLP)) return { storage: null, nextKey: null }
  const storage: Record<string, { readonly key: null; readonly value: string }> = {}
  let left = Math.min(count, maxSlots)
  for (const { hash, value } of state.slotsFrom(address, start)) {
    if (left-- <= 0) return { storage, nextKey: `0x${hash}` }
    storage[`0x${hash}`] = { key: null, value: wordHex(value) }
  }
  return { storage, nextKey: null }
}

const countSchema = z.int({ error: wrongType('int') }).min(0)
const optionsSchema = traceOptionsSchema.prefault({})
const callOptionsSchema = z
  .object(
    {
      ...traceOptionsSchema.shape,
      stateOverrides: stateOverridesSchema.nullish(),
      blockOverrides: blockOverridesSchema.nullish(),
      /** Runs the call before this transaction of the block instead of after the last one. */
      txIndex: indexSchema.nullish(),
    },
    { error: wrongType('tracers.TraceCallConfig') },
  )
  .prefault({})

/** Creates the methods that trace transactions by executing them again on the state of their parent block. */
export function traceMethods(context: MethodContext): RpcMethod[] {
  const { ledger } = context
  const { runUpTo, traceBlock, traceTransaction } = replayTransactions(ledger)
  const requireTraceable = async (id: BlockId): Promise<Block> => {
    const block = await findBlock(context, id)
    if (block !== undefined) return block
    const name = 'hash' in id ? bytesToHex(id.hash) : 'number' in id ? `#${id.number}` : id.tag
    throw serverError(`block ${name} not found`)
  }
  return [
    rpcMethod(
      'debug_traceTransaction',
      'The trace of a transaction.',
      { hash: hashBytesSchema, options: optionsSchema },
      async ({ hash, options: trace }) => {
        const located = await ledger.transaction(hash)
        if (located === undefined) throw serverError('transaction not found')
        return traceTransaction(located.block, located.index, trace)
      },
    ),
    rpcMethod(
      'debug_traceBlockByNumber',
      'The traces of all transactions of a block.',
      { block: blockNumberSchema, options: optionsSchema },
      async ({ block, options }) => traceBlock(await requireTraceable(block), options),
    ),
    rpcMethod(
      'debug_traceBlockByHash',
      'The traces of all transactions of a block.',
      { hash: hashBytesSchema, options: optionsSchema },
      async ({ hash, options }) => traceBlock(await requireTraceable({ hash }), options),
    ),
    rpcMethod(
      'debug_traceBlock',
      'The traces of all transactions of a block in RLP, whose parent the node must have.',
      { block: dataSchema, options: optionsSchema },
      async ({ block, options }) => traceBlock(decodeForTrace(block, ledger.forks), options),
    ),
    rpcMethod(
      'debug_storageRangeAt',
      'The storage of a contract before a transaction of a block, by hashed key.',
      {
        block: blockIdSchema,
        transactionIndex: countSchema,
        address: addressBytesSchema,
        start: dataSchema,
        count: countSchema,
      },
      async ({ block: id, transactionIndex, address, start, count }) => {
        const block = await requireTraceable(id)
        const { vm } = await runUpTo(block, indexIn(block, BigInt(transactionIndex)))
        return storageRange(accountsIn(vm), { address, start, count })
      },
    ),
    rpcMethod(
      'debug_traceCall',
      'The trace of a call.',
      { call: callRequestSchema, block: latestBlockSchema, options: callOptionsSchema },
      async ({ call, block: id, options: { stateOverrides, blockOverrides, txIndex, ...trace } }) => {
        const block = await requireTraceable(id)
        const vm = txIndex == null ? undefined : (await runUpTo(block, indexIn(block, txIndex))).vm
        const overrides = { state: stateOverrides ?? undefined, block: blockOverrides ?? undefined, vm }
        const callState = await callStateAt(ledger, block, overrides)
        const message = callMessage(call, callState)
        const environment = callEnvironment(message, callState)
        // A call is not part of a block.
        const transaction = { blockNumber: 0n, index: 0, logsBefore: 0 }
        const options = { environment, validate: false, trace, transaction, length: new TraceLength() }
        try {
          return (await traceMessage(callState.vm, message, options)).report
        } catch (error) {
          throw error instanceof InvalidMessageError ? serverError(`tracing failed: ${error.message}`) : error
        }
      },
    ),
  ]
}

function decodeForTrace(encoded: Uint8Array, forks: ForkSchedule): Block {
  try {
    checkRlp(encoded, maxBlockDepth)
    return decodeBlock(encoded, forks)
  } catch (error) {
    throw serverError(`could not decode block: ${describeError(error).message}`)
  }
}

function indexIn(block: Block, index: bigint): number {
  const { length } = block.transactions
  if (index <= BigInt(length)) return Number(index)
  throw serverError(`transaction index ${index} out of range for block ${bytesToHex(block.hash())}`)
}

/** Blocks that one filter may cover, and the time for them: all of their transactions run again. */
const maxFilteredBlocks = 1_000n
const filterTimeoutMs = 30_000

const addressesSchema = z.array(addressBytesSchema).nullish()

const filterSchema = z.object({
  fromBlock: blockNumberSchema.nullish(),
  toBlock: blockNumberSchema.nullish(),
  fromAddress: addressesSchema,
  toAddress: addressesSchema,
  /** Whether one of both addresses must match, or both. */
  mode: z.enum(['union', 'intersection']).default('union'),
  /** Traces to skip. */
  after: z.int().min(0).nullish(),
  count: z.int().min(0).nullish(),
})

const trace = { tracer: 'flatCallTracer', tracerConfig: { convertParityErrors: true } }

/** The calls of transactions in the format of Parity, which indexers ask for. */
export function flatTraceMethods(context: MethodContext): RpcMethod[] {
  const { ledger } = context
  const { traceBlock, traceTransaction } = replayTransactions(ledger)
  const callsOf = async (block: Block, length?: TraceLength): Promise<readonly FlatCall[]> => {
    if (block.transactions.length === 0) return []
    return (await traceBlock(block, trace, length)).flatMap(({ result }) => result as readonly FlatCall[])
  }
  const heightOf = async (id: BlockId | null | undefined): Promise<bigint> =>
    (await requireBlock(context, id ?? { tag: 'latest' })).header.number
  return [
    rpcMethod('trace_block', 'The calls in a block.', { block: latestBlockSchema }, async ({ block }) =>
      callsOf(await requireBlock(context, block)),
    ),
    rpcMethod('trace_transaction', 'The calls of a transaction.', { hash: hashBytesSchema }, async ({ hash }) => {
      const located = await ledger.transaction(hash)
      return located === undefined ? null : traceTransaction(located.block, located.index, trace)
    }),
    rpcMethod('trace_filter', 'The calls from or to some addresses.', { filter: filterSchema }, async ({ filter }) => {
      const [from, to] = [await heightOf(filter.fromBlock), await heightOf(filter.toBlock)]
      if (from > to) throw invalidParams('invalid block range params')
      if (to - from >= maxFilteredBlocks)
        throw invalidParams(`block range too large: at most ${maxFilteredBlocks} blocks`)
      const { after, count } = filter
      const first = after ?? 0
      const end = count == null ? Number.POSITIVE_INFINITY : first + count
      const matches = matcherOf(filter)
      const found: FlatCall[] = []
      const length = new TraceLength()
      const endMs = cpuMs() + filterTimeoutMs
      for (let number = from; number <= to && found.length < end; number++) {
        if (cpuMs() > endMs) throw serverError(`execution timeout: ask for the blocks before ${number}`)
        const block = await ledger.blockByNumber(number)
        if (block !== undefined) found.push(...(await callsOf(block, length)).filter(matches))
      }
      return found.slice(first, end)
    }),
  ]
}

function matcherOf({ fromAddress, toAddress, mode }: z.output<typeof filterSchema>): (call: FlatCall) => boolean {
  const [senders, receivers] = [fromAddress, toAddress].map(
    (list) => new Set<string | undefined>(list?.map(bytesToHex)),
  )
  return ({ action, result }) => {
    const isFrom = senders?.has(action.from ?? action.address) ?? false
    const isTo = receivers?.has(action.to ?? result?.address ?? action.refundAddress) ?? false
    if (!senders?.size) return !receivers?.size || isTo
    if (!receivers?.size) return isFrom
    return mode === 'union' ? isFrom || isTo : isFrom && isTo
  }
}
