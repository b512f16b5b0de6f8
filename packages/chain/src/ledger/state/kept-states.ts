import type { Block } from '@ethereumjs/block'
import type { Common } from '@ethereumjs/common'
import { Account, equalsBytes } from '@ethereumjs/util'
import type { VM } from '@ethereumjs/vm'
import { CodedError } from '@windlass/errors/coded-error'
import { LRUCache } from 'lru-cache'
import { bytesToHex } from '../../crypto/bytes-to-hex.ts'
import type { EvmImplementation } from '../../schemas/node-config.ts'
import { Ancestors } from '../ancestors.ts'
import { stateStartRecord } from '../chain-records.ts'
import type { ChainStore } from '../chain-store.ts'
import { createCallVm } from '../executor.ts'
import { writeSnapshot } from './snapshot-writer.ts'
import type { StateDatabase } from './state-database.ts'
import { type AccountCache, StoredState } from './stored-state.ts'
import { type ChangedAccounts, WorldState } from './world-state.ts'

export type KeptStates = Awaited<ReturnType<typeof openKeptStates>>

/** Opens the readable states of a ledger: those of genesis and of the blocks from `start` on. */
export async function openKeptStates(
  store: ChainStore,
  database: StateDatabase,
  options: { readonly head: Block; readonly evm: EvmImplementation | undefined },
) {
  const { head, evm } = options
  /** Decoded accounts of the head state, which clients and the pool read most. */
  const headAccounts = new LRUCache<string, Account>({ max: 10_000 })
  let headRoot = head.header.stateRoot
  let start = await store.stateStart()
  let snapshots = 0

  /** Whether the state after a block is kept. Below `start`, remaining records do not count, as others may be missing. */
  const has = ({ header }: Block): boolean => header.number >= start || header.number === 0n
  const keptRoot = (block: Block): Uint8Array => {
    const { stateRoot } = block.header
    if (has(block)) return stateRoot
    throw new CodedError('CHAIN_STATE_PRUNED', `historical state ${bytesToHex(stateRoot)} is not available`, {
      hint: `This node keeps the states from block ${start} on. Ask a node without stateWindowBlocks.`,
    })
  }
  /** The accounts of the head, until it moves. */
  const cacheOf = (root: Uint8Array): AccountCache => ({
    get: (address) => (headRoot === root ? headAccounts.get(address) : undefined),
    set: (address, account) => headRoot === root && headAccounts.set(address, account),
  })
  return {
    /** Lowest block above genesis whose state is kept; 0 if all are. */
    get start(): bigint {
      return start
    },
    /** Whether a snapshot is being written, which needs every state that is kept at its start. */
    get isInUse(): boolean {
      return snapshots > 0
    },
    has,
    /** Returns the accounts after `block`. Throws `CHAIN_STATE_PRUNED` if its state is no longer kept. */
    at(block: Block): StoredState {
      const root = keptRoot(block)
      const cache = equalsBytes(root, headRoot) ? cacheOf(headRoot) : undefined
      return new StoredState(root, (hex) => database.node(hex), cache)
    },
    /** Creates a VM on the state after `block`. Its changes stay in memory. */
    async vmAt(block: Block, common: Common = block.common): Promise<VM> {
      const stateManager = new WorldState(database.view(), keptRoot(block))
      const blockchain = new Ancestors((hash) => store.block(hash), block)
      return createCallVm({ common, stateManager, blockchain }, evm)
    },
    /** Streams the chain up to `last` and its state. */
    async *snapshot(last: Block): AsyncGenerator<Uint8Array> {
      snapshots++
      try {
        yield* writeSnapshot(store, last)
      } finally {
        snapshots--
      }
    },
    /** Drops the states of blocks below `height`, except that of genesis. */
    async startAt(height: bigint): Promise<void> {
      await store.write([stateStartRecord(height)])
      start = height
    },
    /** Updates the account cache when the head moves to `block`, which changed the accounts `changed` of `parent`. */
    follow(parent: Block, block: Block, changed: ChangedAccounts): void {
      if (!equalsBytes(parent.header.stateRoot, headRoot)) headAccounts.clear()
      for (const [address, account] of changed) headAccounts.set(address, account ?? new Account())
      headRoot = block.header.stateRoot
    },
  }
}
