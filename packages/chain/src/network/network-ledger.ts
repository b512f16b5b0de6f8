import type { Ledger } from '../ledger/ledger.ts'
import type { TransactionPool } from '../pool/transaction-pool.ts'

/** The part of a ledger that the network uses. */
export type NetworkLedger = Pick<
  Ledger,
  | 'rules'
  | 'forks'
  | 'common'
  | 'engine'
  | 'genesis'
  | 'head'
  | 'totalDifficulty'
  | 'blockByHash'
  | 'blockByNumber'
  | 'serializedBlocks'
  | 'importBlock'
  | 'onHead'
>

/** The part of a transaction pool that the network uses. */
export type NetworkPool = Pick<TransactionPool, 'add' | 'onAdded' | 'get' | 'all' | 'pendingFor'>
