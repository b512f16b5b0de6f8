import { randomBytes } from 'node:crypto'
import { setTimeout as delay } from 'node:timers/promises'
import type { Block } from '@ethereumjs/block'
import { equalsBytes } from '@ethereumjs/util'
import { CodedError } from '@windlass/errors/coded-error'
import { rulesAt } from '@windlass/interfaces/consensus-rules'
import { assemblyTimer } from '../assembly-time.ts'
import type { BlockProducer, ProducerOptions, ProductionOptions } from '../engine.ts'
import { withHeaderFields } from '../header-fields.ts'
import { sealHash, searchNonce } from './seal.ts'

/** Hashes per turn: they take one to two milliseconds, so that the process stays responsive. */
const hashesPerTurn = 2_000

/** Pause between turns. */
const turnMs = 20

/** Minimum interval for rebuilding a template with new transactions and a new timestamp. */
const minRebuildMs = 1_000

/** A template is used 20 times as long as it took to build, so that building takes at most 5% of the time. */
const rebuildFactor = 20

/**
 * Starts mining on the head of a ledger, in short turns on the main thread. A separate thread would cost each node 30 MB;
 * with a limited hash rate, the turns use a few percent of one core.
 */
export function createMiner(options: ProductionOptions & Omit<ProducerOptions, 'logger'>): BlockProducer {
  const { ledger, pool, coinbase, clock, onBlock, signal } = options
  const budget = new HashBudget({ maxHashesPerSecond: options.maxHashesPerSecond, nowMs: performance.now() })
  let hashes = 0
  /** Number of transactions that the pool has received. */
  let arrivals = 0

  /** Builds a template on the head and searches its nonce. Returns `undefined` once the template is outdated. */
  const mineOne = async (): Promise<Block | undefined> => {
    const parent = ledger.head
    const hasHeadMoved = () => !equalsBytes(parent.hash(), ledger.head.hash())
    const isOver = assemblyTimer(rulesAt(ledger.rules, Number(parent.header.number) + 1).blockTimeSeconds)
    const [arrivalsBefore, startedMs] = [arrivals, performance.now()]
    const gasLimit = ledger.engine.nextGasLimit(parent.header)
    const { block } = await ledger.assemble({
      parent,
      coinbase,
      timestampSeconds: BigInt(Math.floor(clock() / 1000)),
      transactions: pool.select({ gasLimit, baseFeePerGas: parent.header.calcNextBaseFee() }),
      shouldStop: () => isOver() || hasHeadMoved(),
    })
    const rebuildAtMs = performance.now() + Math.max(minRebuildMs, rebuildFactor * (performance.now() - startedMs))
    const hasFirstTransactions = () => block.transactions.length === 0 && arrivals > arrivalsBefore
    const search = { sealHash: sealHash(block.header), difficulty: block.header.difficulty }
    let from = randomBytes(8).readBigUInt64BE()
    while (!signal.aborted && !hasHeadMoved() && !hasFirstTransactions() && performance.now() <= rebuildAtMs) {
      const count = budget.take({ max: hashesPerTurn, nowMs: performance.now() })
      const { nonce, tried } = searchNonce({ ...search, from, count })
      hashes += tried
      if (nonce) return withHeaderFields(block, { nonce })
      from += BigInt(count)
      // The next turn follows at once if the rate allows more hashes than one turn computes.
      await delay(count === hashesPerTurn ? 0 : turnMs)
    }
    return undefined
  }
  const mine = async (): Promise<void> => {
    while (!signal.aborted) {
      const block = await mineOne()
      if (block === undefined) continue
      const result = await ledger.importBlock({ block, source: 'mined' })
      if (result.state === 'imported') onBlock(block)
      // If the parent is ahead of this clock, the node mines on it until the clock has caught up.
      if (result.state !== 'refused' || result.refusal.reason === 'timestamp') continue
      const { reason, detail } = result.refusal
      throw new CodedError('CHAIN_MINED_REFUSED', `the ledger refused a block of its own miner: ${detail}`, {
        hint: 'This is a defect of the node.',
        details: { reason },
      })
    }
  }
  const unsubscribe = pool.onAdded(() => arrivals++)
  return {
    get hashes() {
      return hashes
    },
    stopped: mine().finally(unsubscribe),
  }
}

/** Time for which unused hashes can be made up, so that a long burst does not follow a busy moment. */
const burstMs = 100

/** Limits the hash rate. */
export class HashBudget {
  readonly #hashesPerMs: number
  #hashes = 0
  #lastMs: number

  constructor(options: { readonly maxHashesPerSecond: number; readonly nowMs: number }) {
    this.#hashesPerMs = options.maxHashesPerSecond / 1000
    this.#lastMs = options.nowMs
  }

  /** Returns the number of hashes to try now, at most `max`, and subtracts them from the budget. */
  take(options: { readonly max: number; readonly nowMs: number }): number {
    const { max, nowMs } = options
    // One more than the burst, because fractions of a hash would otherwise be lost at low rates.
    this.#hashes = Math.min(1 + burstMs * this.#hashesPerMs, this.#hashes + (nowMs - this.#lastMs) * this.#hashesPerMs)
    this.#lastMs = nowMs
    const taken = Math.min(max, Math.floor(this.#hashes))
    this.#hashes -= taken
    return taken
  }
}
