import { setImmediate as nextTurn } from 'node:timers/promises'
import { mayFail } from '@windlass/errors/may-fail'
import { recordKeys } from '../chain-records.ts'
import type { ChainStore } from '../chain-store.ts'
import type { Ledger } from '../ledger.ts'
import { HashSet } from './hash-set.ts'
import type { KeptStates } from './kept-states.ts'
import type { StateDatabase } from './state-database.ts'
import { walkState } from './state-walk.ts'

/** Time after which pruning yields to other work. */
const turnMs = 5
const keysPerBatch = 1_000

/** The part of a ledger that the pruner uses. */
export interface PrunableLedger extends Pick<Ledger, 'genesis' | 'head' | 'onHead'> {
  /** Runs a task while no block is imported or assembled. */
  exclusively(task: () => Promise<void>): Promise<void>
}

/**
 * Removes state records that no block of the window uses. The state of genesis stays, so that a damaged database can
 * always restart from there.
 *
 * A pass runs each time the chain has grown by a window, so the disk holds the states of two windows at most. It first
 * marks all records that the kept states use. Blocks imported meanwhile mark the records that they use.
 */
export function startStatePruner(options: {
  readonly ledger: PrunableLedger
  readonly store: ChainStore
  readonly database: StateDatabase
  readonly states: KeptStates
  readonly windowBlocks: bigint
}): AsyncDisposable {
  const { ledger, store, database, states, windowBlocks } = options
  const stopped = new AbortController()
  /** Start of the window after the last complete marking. A pass that fails earlier is repeated at the next head. */
  let markedFrom = states.start
  let pass: Promise<void> | undefined

  const pause = async (): Promise<void> => {
    stopped.signal.throwIfAborted()
    await nextTurn()
  }
  const mark = async (root: Uint8Array, used: HashSet): Promise<void> => {
    let turnEndsMs = performance.now() + turnMs
    const records = walkState({
      root,
      read: (key) => store.stateNode(key),
      enter: (key) => used.add(key),
      pause: () => performance.now() > turnEndsMs,
    })
    for (const _ of records) {
      await pause()
      turnEndsMs = performance.now() + turnMs
    }
  }
  const sweep = async (used: HashSet): Promise<void> => {
    for (let after: string | undefined = ''; after !== undefined; await pause()) {
      const keys = await store.stateKeysAfter(after, keysPerBatch)
      after = keys.at(-1)
      if (keys.every((key) => used.has(key))) continue
      await ledger.exclusively(async () => {
        // A block imported in the meantime may use one of these records again.
        const unused = keys.filter((key) => !used.has(key))
        await store.write(unused.map((key) => ({ type: 'del', key: recordKeys.state(key) })))
        database.forget(unused)
      })
    }
  }
  const prune = async (startsAt: bigint): Promise<void> => {
    const used = new HashSet()
    await ledger.exclusively(async () => {
      // From now on, a block whose parent is below the window is refused, so its state needs no mark.
      await states.startAt(startsAt)
      database.watch((key) => used.add(key))
    })
    await mark(ledger.genesis.header.stateRoot, used)
    for await (const { hash } of store.blocksFrom(startsAt)) {
      const block = await store.block(hash)
      if (block && store.hasState(block.header.stateRoot)) await mark(block.header.stateRoot, used)
    }
    markedFrom = startsAt
    await sweep(used)
  }
  const pruneIfDue = () => {
    const startsAt = ledger.head.header.number - windowBlocks
    if (pass || states.isInUse || startsAt < markedFrom + windowBlocks) return
    pass = prune(startsAt)
      // The disk is full or the ledger is closing: the next head starts another pass.
      .catch(mayFail())
      .finally(() => {
        pass = undefined
        database.watch(undefined)
      })
  }
  ledger.onHead(pruneIfDue)
  pruneIfDue()
  return {
    async [Symbol.asyncDispose]() {
      stopped.abort()
      await pass
    },
  }
}
