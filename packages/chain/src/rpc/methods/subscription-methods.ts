import { randomBytes } from 'node:crypto'
import type { BlockHeader } from '@ethereumjs/block'
import type { TypedTransaction } from '@ethereumjs/tx'
import { mayFail } from '@windlass/errors/may-fail'
import { sharesOf } from '@windlass/service/clients'
import { z } from 'zod'
import { bytesToHex } from '../../crypto/bytes-to-hex.ts'
import type { HeadChange, Ledger } from '../../ledger/ledger.ts'
import { WorkQueue } from '../../ledger/work-queue.ts'
import { type MethodContext, syncProgress } from '../find-block.ts'
import { findLogs, type LogCriteria, type LogFilter, logFilterSchema, logsOfBlock } from '../find-logs.ts'
import { headerJson, receiptJson, transactionJson } from '../json/chain-json.ts'
import { hashBytesSchema, wrongType } from '../json/json-schema.ts'
import {
  type Caller,
  invalidParams,
  plainRpcMethod,
  RpcError,
  type RpcMethod,
  rpcErrorCodes,
  rpcMethod,
  serverError,
} from '../server/rpc-method.ts'

/** Interval at which the sync state is checked for a subscription. */
const syncIntervalMs = 1_000

/** Receives events as JSON values, in order. Those of one block come together. */
type EventSink = (events: readonly unknown[]) => void

/** Starts a subscription. Returns a function that ends it. */
type Follow = (context: MethodContext, sink: EventSink) => () => void

/** Reports the header of each new canonical block. */
function followHeads(describe: (header: BlockHeader) => unknown): Follow {
  return ({ ledger }, sink) =>
    ledger.onHead(({ added }) => {
      for (const { header } of added) sink([describe(header)])
    })
}

/** Reports each change of the head after the one before it. */
function followChanges(ledger: Ledger, report: (change: HeadChange) => Promise<void>): () => void {
  const queue = new WorkQueue()
  // A reorg can remove the receipts of a block; the next head continues.
  return ledger.onHead((change) => void queue.run(() => report(change)).catch(mayFail()))
}

/** Reports matching logs of new canonical blocks, and reports them again as removed if a reorg drops their block. */
function followLogs(criteria: LogCriteria): Follow {
  return ({ ledger }, sink) =>
    followChanges(ledger, async ({ added, dropped }) => {
      for (const [index, block] of [...dropped, ...added].entries()) {
        const logs = await logsOfBlock(ledger, block, criteria)
        if (logs.length > 0) sink(logs.map((log) => ({ ...log, removed: index < dropped.length })))
      }
    })
}

/** Reports each transaction that enters the pool, or its hash. */
function followPendingTransactions(full: boolean): Follow {
  return ({ ledger, pool }, sink) =>
    pool.onAdded((transaction: TypedTransaction) => {
      const chainId = ledger.common.chainId()
      sink([
        full
          ? transactionJson(transaction, { sender: ledger.senderOf(transaction), chainId })
          : bytesToHex(transaction.hash()),
      ])
    })
}

/** Reports the receipts of each new canonical block: those of the given transactions, or all if none are given. */
function followReceipts(transactionHashes: readonly Uint8Array[]): Follow {
  const selected = new Set<string>(transactionHashes.map((hash) => bytesToHex(hash)))
  return ({ ledger }, sink) =>
    followChanges(ledger, async ({ added }) => {
      for (const block of added) {
        const receipts = (await ledger.receipts(block.hash())) ?? []
        const reported = block.transactions.flatMap((transaction, index) =>
          selected.size === 0 || selected.has(bytesToHex(transaction.hash()))
            ? receiptJson({ block, receipts, senderOf: ledger.senderOf }, index)
            : [],
        )
        if (reported.length > 0) sink([reported])
      }
    })
}

/** Reports the start of a sync with its progress, and the end of a sync. */
const followSyncing: Follow = (context, sink) => {
  let { syncing } = context.sync()
  const timer = setInterval(() => {
    if (context.sync().syncing === syncing) return
    syncing = !syncing
    sink([syncing ? { syncing, status: syncProgress(context) } : false])
  }, syncIntervalMs)
  return () => clearInterval(timer)
}

/** Returns an ID that other clients cannot guess. */
function randomId(): string {
  return bytesToHex(randomBytes(16))
}

const maxSubscriptionsPerConnection = 100

const kindSchema = z.enum(['newHeads', 'logs', 'newPendingTransactions', 'transactionReceipts', 'syncing'], {
  error: ({ input }) => `no "${String(input).slice(0, 50)}" subscription in eth namespace`,
})

const maxTransactionHashes = 200
const receiptsSchema = z.strictObject({ transactionHashes: z.array(hashBytesSchema).max(maxTransactionHashes) })
const optionsSchema = z.union([z.boolean(), receiptsSchema, logFilterSchema]).optional()

/** Creates the methods for subscriptions, which send events while the client is connected. */
export function subscriptionMethods(context: MethodContext): RpcMethod[] {
  /** Subscriptions of each connection by ID, with the functions that end them. */
  const connections = new WeakMap<Caller, Map<string, () => void>>()
  const subscriptionsOf = (caller: Caller): Map<string, () => void> => {
    const existing = connections.get(caller)
    if (existing !== undefined) return existing
    const subscriptions = new Map<string, () => void>()
    connections.set(caller, subscriptions)
    caller.signal?.addEventListener('abort', () => {
      for (const end of subscriptions.values()) end()
      subscriptions.clear()
    })
    return subscriptions
  }
  const notifierOf = ({ notify }: Caller) => {
    if (notify !== undefined) return notify
    throw new RpcError(rpcErrorCodes.methodNotFound, 'notifications not supported')
  }
  const methods = [
    rpcMethod(
      'eth_subscribe',
      'Sends events over a WebSocket connection: newHeads, logs, newPendingTransactions, transactionReceipts or syncing.',
      { kind: kindSchema, options: optionsSchema },
      ({ kind, options }, caller) => {
        const notify = notifierOf(caller)
        const subscriptions = subscriptionsOf(caller)
        if (subscriptions.size >= maxSubscriptionsPerConnection)
          throw new RpcError(rpcErrorCodes.limitExceeded, `at most ${maxSubscriptionsPerConnection} subscriptions`)
        const id = randomId()
        const send = (result: unknown) => {
          const params = { subscription: id, result }
          const message = JSON.stringify({ jsonrpc: '2.0', method: 'eth_subscription', params })
          // Sent after the response, which tells the client the subscription ID.
          setImmediate(() => {
            if (subscriptions.has(id)) notify(message)
          })
        }
        const end = followOf(kind, options)(context, (events) => {
          for (const event of events) send(event)
        })
        subscriptions.set(id, end)
        return id
      },
    ),
    rpcMethod('eth_unsubscribe', 'Ends a subscription.', { id: z.string() }, ({ id }, caller) => {
      const subscriptions = subscriptionsOf(caller)
      const end = subscriptions.get(id)
      if (end === undefined) throw new RpcError(rpcErrorCodes.server, 'subscription not found')
      subscriptions.delete(id)
      end()
      return true
    }),
  ]
  // Over HTTP, this error takes precedence over those for invalid parameters.
  return methods.map((method) => ({
    ...method,
    call(params, caller) {
      notifierOf(caller)
      return method.call(params, caller)
    },
  }))
}

function followOf(kind: z.output<typeof kindSchema>, options: z.output<typeof optionsSchema>): Follow {
  switch (kind) {
    case 'newHeads':
      return followHeads(headerJson)
    case 'syncing':
      return followSyncing
    case 'newPendingTransactions':
      return followPendingTransactions(options === true)
    case 'transactionReceipts':
      return followReceipts(
        typeof options === 'object' && 'transactionHashes' in options ? options.transactionHashes : [],
      )
    case 'logs': {
      if (typeof options === 'boolean' || (options && 'transactionHashes' in options))
        throw invalidParams('invalid argument 1: a filter was expected')
      return followLogs(options ?? { addresses: [], topics: [] })
    }
  }
}

/** A filter that is not polled for this long is removed. */
const idleMs = 5 * 60_000
const maxFilters = 1_000
/** A filter in which this many events wait is removed when more arrive. It thus takes any single block whole. */
const maxPendingEvents = 10_000

interface Filter {
  readonly id: string
  readonly client: string
  readonly criteria: LogFilter | undefined
  readonly events: unknown[]
  readonly expiry: NodeJS.Timeout
  readonly end: () => void
}

/** Creates the methods that find logs, and those for filters, which clients poll for events. */
export function filterMethods(context: MethodContext): RpcMethod[] {
  const filters = new Map<string, Filter>()
  const remove = (id: string): boolean => {
    const filter = filters.get(id)
    if (filter === undefined) return false
    clearTimeout(filter.expiry)
    filter.end()
    return filters.delete(id)
  }
  /** Removes the oldest filter of the client that has the most, unless that is `client`. */
  const makeRoom = (client: string): void => {
    const [busiest = []] = sharesOf(filters.values())
    const [oldest] = busiest
    if (oldest !== undefined && oldest.client !== client) remove(oldest.id)
  }
  const add = (client: string, follow: Follow, criteria?: LogFilter): string => {
    if (filters.size >= maxFilters) makeRoom(client)
    if (filters.size >= maxFilters)
      throw new RpcError(rpcErrorCodes.limitExceeded, `at most ${maxFilters} filters: uninstall those not in use`)
    const id = randomId()
    const expiry = setTimeout(() => remove(id), idleMs).unref()
    const end = follow(context, (events) => {
      const filter = filters.get(id)
      if (filter === undefined) return
      if (filter.events.length >= maxPendingEvents) remove(id)
      else for (const event of events) filter.events.push(event)
    })
    filters.set(id, { id, client, criteria, events: [], expiry, end })
    return id
  }
  const use = (id: string): Filter => {
    const filter = filters.get(id)
    if (filter === undefined) throw serverError('filter not found')
    filter.expiry.refresh()
    return filter
  }
  const idShape = { id: z.string({ error: wrongType('rpc.ID') }) }
  return [
    rpcMethod('eth_getLogs', 'The logs that match a filter.', { filter: logFilterSchema }, ({ filter }) =>
      findLogs(context, filter),
    ),
    rpcMethod('eth_newFilter', 'Collects new logs that match.', { filter: logFilterSchema }, ({ filter }, { client }) =>
      add(client, followLogs(filter), filter),
    ),
    plainRpcMethod('eth_newBlockFilter', 'Collects the hashes of new blocks.', ({ client }) =>
      add(
        client,
        followHeads((header) => bytesToHex(header.hash())),
      ),
    ),
    rpcMethod(
      'eth_newPendingTransactionFilter',
      'Collects new pending transactions or their hashes.',
      { full: z.boolean().default(false) },
      ({ full }, { client }) => add(client, followPendingTransactions(full)),
    ),
    rpcMethod('eth_getFilterChanges', 'The events of a filter since the last call.', idShape, ({ id }) =>
      use(id).events.splice(0),
    ),
    rpcMethod('eth_getFilterLogs', 'All logs that match a filter.', idShape, async ({ id }) => {
      const { criteria } = use(id)
      if (criteria === undefined) throw serverError('filter not found')
      return findLogs(context, criteria)
    }),
    rpcMethod('eth_uninstallFilter', 'Removes a filter.', idShape, ({ id }) => remove(id)),
  ]
}
