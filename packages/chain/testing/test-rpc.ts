import type { Ledger } from '../src/ledger/ledger.ts'
import type { TransactionPool } from '../src/pool/transaction-pool.ts'
import { rpcMethods } from '../src/rpc/methods/rpc-methods.ts'
import { createJsonRpc, type JsonRpc } from '../src/rpc/server/json-rpc.ts'

/** Creates the JSON-RPC of a node without peers. Unexpected errors are thrown unless `onFailure` is given. */
export function createTestRpc(options: {
  readonly ledger: Ledger
  readonly pool: TransactionPool
  readonly allowTestBlocks?: boolean
  readonly allowSignerVotes?: boolean
  readonly onFailure?: (error: unknown) => void
}): JsonRpc {
  const { ledger, pool, onFailure = rethrow } = options
  const sync = () => ({ syncing: false, lagBlocks: 0 })
  return createJsonRpc(
    rpcMethods({
      ...{ ledger, pool, sync, clientVersion: 'Windlass/test', peerCount: () => 0 },
      allowTestBlocks: options.allowTestBlocks ?? false,
      allowSignerVotes: options.allowSignerVotes ?? false,
    }),
    () => {},
    onFailure,
  )
}

function rethrow(error: unknown): void {
  throw error
}
