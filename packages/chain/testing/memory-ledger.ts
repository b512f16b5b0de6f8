import type { Block } from '@ethereumjs/block'
import { bytesToHex } from '@ethereumjs/util'
import type { ConsensusRules } from '@windlass/interfaces/consensus-rules'
import type { ChainDefinition } from '../src/consensus/chain-definition.ts'
import type { BrokenRule, ChainWeight, ConsensusEngine } from '../src/consensus/engine.ts'
import { singleFork } from '../src/consensus/fork-schedule.ts'
import { genesisBlock } from '../src/consensus/genesis.ts'
import { createImportOnlyEngine } from '../src/consensus/import-only/engine.ts'
import type { HeadChange, ImportResult } from '../src/ledger/ledger.ts'
import { WorkQueue } from '../src/ledger/work-queue.ts'
import type { NetworkLedger } from '../src/network/network-ledger.ts'
import { firstBlock } from './block-chain.ts'
import { testRules } from './test-ledger.ts'

interface MemoryLedgerOptions extends Pick<NetworkLedger, 'rules' | 'forks' | 'engine' | 'genesis'> {
  /** Returns the rule that a block breaks. `parent` is undefined if the ledger does not have it. */
  readonly validate: (block: Block, parent: Block | undefined) => Promise<BrokenRule | undefined>
  /** Imported without validation. */
  readonly blocks?: readonly Block[]
}

/** Creates a ledger in memory that applies the engine's fork choice, but executes no transactions. */
function memoryLedger({ validate, blocks = [], ...chain }: MemoryLedgerOptions): NetworkLedger {
  const { engine, genesis } = chain
  const held = new Map([[bytesToHex(genesis.hash()), genesis]])
  const totals = new Map([[bytesToHex(genesis.hash()), genesis.header.difficulty]])
  const canonical = [genesis]
  const listeners = new Set<(change: HeadChange) => void>()
  const queue = new WorkQueue()

  const head = (): Block => canonical.at(-1) ?? genesis
  const read = (hash: Uint8Array): Block | undefined => held.get(bytesToHex(hash))
  const totalOf = (hash: Uint8Array): bigint => totals.get(bytesToHex(hash)) ?? 0n
  const weightOf = (block: Block): ChainWeight => {
    const hash = block.hash()
    return { hash, height: block.header.number, totalDifficulty: totalOf(hash) }
  }
  const hold = (block: Block): { readonly headChanged: boolean } => {
    const { header } = block
    held.set(bytesToHex(block.hash()), block)
    totals.set(bytesToHex(block.hash()), totalOf(header.parentHash) + header.difficulty)
    if (!engine.prefers(weightOf(block), weightOf(head()))) return { headChanged: false }
    const added: Block[] = []
    let next: Block | undefined = block
    while (next && canonical[Number(next.header.number)] !== next) {
      added.unshift(next)
      next = read(next.header.parentHash)
    }
    const dropped = canonical.splice(Number(added[0]?.header.number), Number.POSITIVE_INFINITY, ...added)
    for (const listener of listeners) listener({ head: block, dropped, added })
    return { headChanged: true }
  }
  const take = async (block: Block): Promise<ImportResult> => {
    const { number: height, parentHash } = block.header
    const hash = block.hash()
    if (read(hash)) return { state: 'known' }
    const parent = read(parentHash)
    const broken = await validate(block, parent)
    if (broken) return { state: 'refused', refusal: { height, hash, ...broken, atMs: 0 } }
    if (parent === undefined) return { state: 'orphan', parentHash }
    return { state: 'imported', ...hold(block) }
  }
  for (const block of blocks) hold(block)

  return {
    ...chain,
    get common() {
      return head().common
    },
    get head() {
      return head()
    },
    blockByHash: async (hash) => read(hash),
    blockByNumber: async (number) => canonical[Number(number)],
    serializedBlocks: async ({ from, count }) =>
      canonical.slice(Number(from), Number(from) + count).map((block) => block.serialize()),
    totalDifficulty: async (hash) => totals.get(bytesToHex(hash)),
    importBlock: ({ block }) => queue.run(() => take(block)),
    onHead(listener) {
      listeners.add(listener)
      return () => listeners.delete(listener)
    },
  }
}

/** Holds `blocks` and takes the longest chain. It refuses only the blocks that `refuses` names. */
export function heldLedger(
  blocks: readonly Block[] = [],
  refuses: (block: Block) => boolean = () => false,
): NetworkLedger {
  const genesis = firstBlock()
  return memoryLedger({
    ...{ blocks, genesis, rules: testRules(), forks: singleFork(genesis.common), engine: createImportOnlyEngine() },
    validate: async (block, parent) =>
      parent && refuses(block) ? { reason: 'gas-limit', detail: 'refused by the test' } : undefined,
  })
}

/** The ledger of a simulated node, which can add blocks to the chain. */
export interface SimulatedLedger extends NetworkLedger {
  /** The header of an empty child of the head, without its seal. */
  prepare(coinbase: Uint8Array): ReturnType<ConsensusEngine['prepare']>
  /** The time of the node's clock. */
  nowSeconds(): bigint
}

/** Creates a ledger that checks seals and header rules as a real node does. */
export function simulatedLedger(options: {
  readonly chain: ChainDefinition
  readonly rules: ConsensusRules
  /** The initial chain, which is not checked. */
  readonly blocks: readonly Block[]
  /** Milliseconds since the epoch. */
  readonly clock: () => number
  /** Simulates the duration of an import. */
  readonly working: () => Promise<void>
}): SimulatedLedger {
  const { chain, rules, blocks, clock, working } = options
  const { engine, forks } = chain
  const ledger = memoryLedger({
    ...{ rules, forks, engine, blocks },
    genesis: genesisBlock(chain.genesis, forks, new Uint8Array(32)),
    async validate({ header }, parent) {
      await working()
      const broken = engine.checkSeal(header)
      if (broken || parent === undefined) return broken
      return engine.checkHeader({ header, parent: parent.header, block: ledger.blockByHash, nowMs: clock() })
    },
  })
  const nowSeconds = (): bigint => BigInt(Math.floor(clock() / 1000))
  return Object.assign(ledger, {
    nowSeconds,
    prepare: (coinbase: Uint8Array) =>
      engine.prepare({ parent: ledger.head, block: ledger.blockByHash, coinbase, timestampSeconds: nowSeconds() }),
  })
}
