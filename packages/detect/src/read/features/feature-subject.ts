import type { MonitorMatch } from '@windlass/interfaces/monitor-match'
import type { Block, CallFailure, ChainBlock, Transaction } from '../transactions/transaction.ts'
import { type TransactionJson, transactionOf } from '../transactions/transaction-json.ts'
import type { Payment } from './payment.ts'

/** A transaction with context from its block; fields are `undefined` if the source does not provide them. */
export interface FeatureSubject {
  readonly transaction: Transaction
  readonly baseFeePerGasWei?: bigint | undefined
  /** Hash of the transaction's block. */
  readonly blockHash?: string | undefined
  /** Position of the transaction in its block, if a message names it. */
  readonly index?: number | undefined
  /** Number of transactions from the same sender in the block, including this one. */
  readonly sentInBlock?: number | undefined
  /**
   * Number of transactions to the same recipient in the block, including this one. Contract creations share a
   * recipient.
   */
  readonly receivedInBlock?: number | undefined
  /** What it pays. The analysis adds this, from the history of the chain. */
  readonly payment?: Payment | undefined
  /** What was read from the node for monitors. */
  readonly readings?: Readings | undefined
  /** Present if its sender announces its transactions, and no announcement of this one was found. */
  readonly announcement?: 'missing' | 'unreadable' | undefined
}

/** A stand-in transaction for a whole block. Monitors report on it what they cannot attribute to a real one. */
export interface BlockSubject extends FeatureSubject {
  /** Whether all transactions of the block were read, with their logs. */
  readonly isComplete: boolean
}

export type MatchDetail = Omit<MonitorMatch, 'monitor' | 'address'>

/** The numbers by which a match is compared with the others of its rule. */
export interface Measured {
  /** Each size is worse the larger it is, so a number whose fall is watched is negated. */
  readonly sizes?: ReadonlyMap<string, number> | undefined
  /** Orders the matches in a summary. By default, the worst is the one whose sizes have grown most. */
  readonly weight?: number | undefined
}

/** A change of state that a monitor reports. */
export interface StateChange extends Measured {
  /** Continues the name of the contract. */
  readonly text: string
  readonly detail: MatchDetail
}

export interface Readings {
  /** Balances before the transaction, by contract and token. */
  readonly balances: ReadonlyMap<string, number>
  /** The balances and views that the node failed to return. In `balances` they are missing, or estimated from a later block. */
  readonly unread: ReadonlySet<string>
  /** Coins that left a contract and that no transaction shows, by its address. `when` names the blocks in words. */
  readonly unseenLosses: ReadonlyMap<string, { readonly coins: number; readonly when: string }>
  /** The balances of own addresses before the transaction, by owner and asset. */
  readonly ownBalances: ReadonlyMap<string, number>
  /** The changes in the coins of own addresses that no transaction shows, and that do not cancel out. */
  readonly unseenOwnCoins: readonly { readonly owner: string; readonly amount: number }[]
  /** The changes of views, balances and implementations, by their monitor. */
  readonly changes: ReadonlyMap<string, StateChange>
  /** The results in words of the views and balances whose condition may just have ended, by their monitor. */
  readonly recoveries: ReadonlyMap<string, string>
  /** The contracts that a Safe runs and that have the code of a published MultiSend. */
  readonly multiSends: ReadonlySet<string>
  /** Why a failed transaction also fails when it is replayed on the block before. */
  readonly replayedFailure?: CallFailure | undefined
}

/** Creates the stand-in for a block. It has the hash of the block, and the zero address as its sender. */
export function blockSubjectOf(block: ChainBlock, known: Pick<BlockSubject, 'readings' | 'isComplete'>): BlockSubject {
  const { hash, number: blockNumber, timestampSeconds, chainId } = block
  const empty = { from: `0x${'0'.repeat(40)}`, to: null, valueWei: 0n, gas: 0n, gasPriceWei: 0n }
  return { ...known, transaction: { ...empty, hash, blockNumber, timestampSeconds, chainId } }
}

/** Returns the transactions of a block, each with its context. */
export function subjectsOf(block: Pick<Block, 'baseFeePerGasWei' | 'transactions'>): FeatureSubject[] {
  const { transactions, baseFeePerGasWei } = block
  const sent = Map.groupBy(transactions, ({ from }) => from)
  const received = Map.groupBy(transactions, ({ to }) => to)
  return transactions.map((transaction) => ({
    transaction,
    baseFeePerGasWei,
    sentInBlock: sent.get(transaction.from)?.length ?? 0,
    receivedInBlock: received.get(transaction.to)?.length ?? 0,
  }))
}

/** Converts a transaction from JSON, with the base fee of its block. */
export function subjectOf(json: TransactionJson): FeatureSubject {
  return { transaction: transactionOf(json), baseFeePerGasWei: json.baseFeePerGas }
}

/** Splits transactions wherever their block changes. */
export function* runsOfBlocks(subjects: readonly FeatureSubject[]): Generator<readonly FeatureSubject[]> {
  for (let start = 0, end = 1; end <= subjects.length; end++) {
    if (subjects[end]?.transaction.blockNumber === subjects[start]?.transaction.blockNumber) continue
    yield subjects.slice(start, end)
    start = end
  }
}
