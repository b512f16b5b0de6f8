import { z } from 'zod'
import { addressSchema, bloomSchema, dataSchema, hashSchema, logSchema } from '../transactions/hex.ts'
import { quantitySchema } from '../transactions/quantity.ts'
import type { Call, CallFailure, ChainBlock, InternalTransfer, TransactionLog } from '../transactions/transaction.ts'
import { isFailure } from '../transactions/written-status.ts'
import { type BloomCheck, showsLogs } from './logs-bloom.ts'

const indexedLogSchema = logSchema.extend({ logIndex: z.coerce.number().optional().catch(undefined) })
type IndexedLog = z.output<typeof indexedLogSchema>

/** Some chains log the fee of a failed transaction from an address like this. Any other log shows that it succeeded. */
const systemAddress = /^0x0{32}/

const receiptsSchema = z.array(
  z.object({
    transactionHash: hashSchema,
    blockHash: hashSchema.nullish(),
    logs: z.array(indexedLogSchema),
    logsBloom: bloomSchema,
    status: z.unknown().optional(),
  }),
)

/** Adds the logs and the status of the receipts to the transactions of a block. Returns `undefined` if one is missing. */
export function withReceipts(block: ChainBlock, answer: unknown, matchesBloom: BloomCheck): ChainBlock | undefined {
  const read = receiptsSchema.safeParse(answer)
  if (!read.success) return undefined
  // After a reorganisation, the receipt of a transaction may be that of another block.
  if (read.data.some(({ blockHash }) => blockHash && blockHash !== block.hash)) return undefined
  if (read.data.some(({ logs, logsBloom }) => logs.length === 0 && showsLogs(logsBloom))) return undefined
  if (read.data.some(({ logs }) => hasGap(logs))) return undefined
  const allLogs = read.data.flatMap(({ logs }) => logs)
  if (!matchesBloom(block.logsBloom, allLogs)) return undefined
  const receipts = new Map(read.data.map((receipt) => [receipt.transactionHash, receipt]))
  if (block.transactions.some(({ hash }) => !receipts.has(hash))) return undefined
  const transactions = block.transactions.map((transaction) => {
    const { logs = [], status } = receipts.get(transaction.hash) ?? {}
    const isFailed = isFailure(status) && logs.every(({ address }) => systemAddress.test(address))
    return { ...transaction, logs: withoutRepeats(logs), isFailed: isFailed || undefined }
  })
  return { ...block, transactions }
}

/** Whether the header or the receipts of a block show transactions that it lacks. Some chains add receipts that use no gas. */
export function lacksTransactions({ transactions, logsBloom, gasUsed }: ChainBlock, receipts: unknown): boolean {
  if (transactions.length === 0) return showsLogs(logsBloom) || Boolean(gasUsed)
  const paid = Array.isArray(receipts) ? receipts.filter((receipt) => Number(receipt?.gasUsed) > 0) : []
  return new Set(paid.map(({ transactionHash }) => transactionHash)).size > transactions.length
}

const logsSchema = z.array(indexedLogSchema.extend({ transactionHash: hashSchema }))

/** Adds the result of `eth_getLogs` to the transactions of a block. Returns `undefined` if logs are missing. */
export function withLogs(block: ChainBlock, answer: unknown, matchesBloom: BloomCheck): ChainBlock | undefined {
  const all = logsSchema.safeParse(answer).data
  if (all === undefined || hasGap(all, 0) || !matchesBloom(block.logsBloom, all)) return undefined
  const logs = Map.groupBy(all, ({ transactionHash }) => transactionHash)
  return {
    ...block,
    transactions: block.transactions.map((one) => ({ ...one, logs: withoutRepeats(logs.get(one.hash) ?? []) })),
  }
}

/**
 * Adds the logs of answers that have failed their checks. Each transaction gets the longest list that any answer has for it.
 *
 * @param results Receipts, lists of receipts and lists of logs.
 */
export function withUncheckedLogs(block: ChainBlock, results: readonly unknown[]): ChainBlock {
  const longest = new Map<string, readonly IndexedLog[]>()
  const failed = new Set<string>()
  const offer = (hash: string, logs: readonly IndexedLog[]) => {
    if (logs.length > (longest.get(hash)?.length ?? 0)) longest.set(hash, logs)
  }
  for (const result of results) {
    const logs = logsSchema.safeParse(result).data ?? []
    for (const [hash, own] of Map.groupBy(logs, (log) => log.transactionHash)) offer(hash, own)
    for (const json of [result].flat()) {
      const receipt = receiptsSchema.element.safeParse(json).data
      if (receipt === undefined || (receipt.blockHash ?? block.hash) !== block.hash) continue
      offer(receipt.transactionHash, receipt.logs)
      if (isFailure(receipt.status)) failed.add(receipt.transactionHash)
    }
  }
  const transactions = block.transactions.map((transaction) => {
    const logs = longest.get(transaction.hash)
    if (logs !== undefined) return { ...transaction, logs: withoutRepeats(logs) }
    return failed.has(transaction.hash) ? { ...transaction, isFailed: true } : transaction
  })
  return { ...block, transactions }
}

/** Whether the indexes of logs show that one is missing. A bloom cannot show that if other logs have the same topics. */
function hasGap(logs: readonly IndexedLog[], firstIndex?: number): boolean {
  const indexes = [...new Set(logs.flatMap(({ logIndex }) => logIndex ?? []))].sort((one, other) => one - other)
  return indexes.some((index, position) => index !== (firstIndex ?? indexes[0] ?? 0) + position)
}

/** Some providers return a log twice, which would double its amount. */
function withoutRepeats(logs: readonly IndexedLog[]): TransactionLog[] {
  const seen = new Map<number | undefined, IndexedLog>()
  return logs.flatMap((log) => {
    const { address, topics, data, logIndex } = log
    const earlier = logIndex === undefined ? undefined : seen.get(logIndex)
    if (earlier && JSON.stringify(earlier) === JSON.stringify(log)) return []
    seen.set(logIndex, log)
    return { address, topics, data }
  })
}

/** A call as `callTracer` of go-ethereum describes it. Calls nest 1,024 deep, so they are parsed one by one. */
const frameSchema = z.object({
  type: z.string().toUpperCase(),
  from: addressSchema,
  to: addressSchema.nullish(),
  value: quantitySchema.nullish(),
  input: z.string().catch('0x'),
  output: z.unknown().optional(),
  error: z.string().nullish(),
  calls: z.array(z.unknown()).nullish(),
})
const tracesSchema = z.array(z.object({ result: frameSchema }))

/** These only show the value of the call that they are part of. */
const withoutPayment: ReadonlySet<string> = new Set(['DELEGATECALL', 'CALLCODE', 'STATICCALL'])

/** Adds the calls and payments of contracts to the transactions of a block. Returns `undefined` if a trace is missing. */
export function withTraces(block: ChainBlock, answer: unknown): ChainBlock | undefined {
  const traces = tracesSchema.safeParse(answer).data
  if (traces?.length !== block.transactions.length) return undefined
  const transactions = block.transactions.map((transaction, index) => {
    const root = traces[index]?.result
    const { error, calls } = root ?? {}
    return {
      ...transaction,
      internalTransfers: error ? [] : transfersIn(calls ?? []),
      innerCalls: root && innerCallsOf(root),
      failure: root && failureOf(root),
    }
  })
  return { ...block, transactions }
}

function transfersIn(calls: readonly unknown[]): InternalTransfer[] {
  const transfers: InternalTransfer[] = []
  const waiting = calls.toReversed()
  while (waiting.length > 0) {
    const frame = frameSchema.safeParse(waiting.pop()).data
    if (frame === undefined || frame.error) continue
    const { type, from, to, value } = frame
    if (to && value && !withoutPayment.has(type)) transfers.push({ from, to, value })
    for (const inner of frame.calls?.toReversed() ?? []) waiting.push(inner)
  }
  return transfers
}

type Frame = z.output<typeof frameSchema>

/**
 * Returns the inner calls of a trace that took effect or failed themselves, in order and without static calls. A delegate
 * call counts as a call of the contract that makes it, as in a multicall, unless a proxy only forwards the same function.
 */
function innerCallsOf(root: Frame): Call[] {
  const childrenOf = (parent: Frame, sender: string, isUndone: boolean) =>
    (parent.calls ?? []).toReversed().map((json) => ({ json, parent, sender, isUndone }))
  const calls: Call[] = []
  const waiting = childrenOf(root, root.from, Boolean(root.error))
  for (let position = 1, next = waiting.pop(); next !== undefined; position++, next = waiting.pop()) {
    const frame = frameSchema.safeParse(next.json).data
    if (frame === undefined) continue
    const { type, input } = frame
    const isFailed = Boolean(frame.error)
    const [from, to] = type === 'DELEGATECALL' ? [next.sender, frame.from] : [frame.from, frame.to]
    const isCall = type === 'CALL' || (type === 'DELEGATECALL' && input.slice(0, 10) !== next.parent.input.slice(0, 10))
    if (to && isCall && (isFailed || !next.isUndone))
      calls.push({ from, to, input, isFailed, position, failure: failureOf(frame) })
    const children = childrenOf(frame, from, next.isUndone || isFailed || type === 'STATICCALL')
    for (const child of children) waiting.push(child)
  }
  return calls
}

/** Returns why the call of a frame failed, if it did. */
function failureOf({ error, output }: Frame): CallFailure | undefined {
  return error ? { error, output: dataSchema.safeParse(output).data } : undefined
}
