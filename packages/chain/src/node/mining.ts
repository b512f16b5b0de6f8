import { setTimeout as delay } from 'node:timers/promises'
import { hexToBytes, isHexString } from '@ethereumjs/util'
import type { Logger } from '@windlass/service/logger'
import type { BlockProducer, StartProducer } from '../consensus/engine.ts'
import { keccak256 } from '../crypto/keccak256.ts'
import type { Ledger } from '../ledger/ledger.ts'
import type { Network } from '../network/network.ts'
import type { TransactionPool } from '../pool/transaction-pool.ts'
import type { NodeConfig } from '../schemas/node-config.ts'

/**
 * Returns the recipient of block rewards: the configured address, or one derived from the node's name, without a key.
 */
function coinbaseOf({ name, mining: { coinbase } }: Pick<NodeConfig, 'name' | 'mining'>): Uint8Array {
  if (coinbase !== undefined && isHexString(coinbase)) return hexToBytes(coinbase)
  return keccak256(Buffer.from(`windlass coinbase ${name}`)).subarray(12)
}

interface MiningOptions {
  readonly config: Pick<NodeConfig, 'name' | 'mining' | 'signerKeyFile' | 'signerPasswordFile'>
  readonly ledger: Ledger
  readonly pool: TransactionPool
  readonly network: Network
  /** Whether the node still lacks its chain from before a resync or a loss of its data. A block of its own would replace that history. */
  readonly awaitsHead: () => boolean
  readonly logger: Logger
  /** Returns the time in milliseconds since the epoch. */
  readonly clock: () => number
}

/** A node without peers starts mining after this time, because otherwise a new network would never start. */
const startWithoutPeersMs = 15_000
const pollMs = 100
/** Clocks may differ by this much. */
const maxAheadSeconds = 15
/** Wait after a failure, such as a full disk. */
const retryMs = 5_000

export type Mining = Awaited<ReturnType<typeof startMining>>

/**
 * Starts mining, if it is enabled, once the node has a peer and is synced. Blocks mined earlier would be orphaned.
 * Disposing of the result waits until the miner has stopped.
 *
 * Throws `CHAIN_SIGNER_KEY_INVALID` if the key of a signer cannot be used.
 */
export async function startMining(options: MiningOptions) {
  const { config, ledger, pool, network, logger, clock } = options
  const stop = new AbortController()
  const { signal } = stop
  let miner: BlockProducer | undefined
  const { signerKeyFile, signerPasswordFile, mining } = config
  const sealing = { signerKeyFile, signerPasswordFile, maxHashesPerSecond: mining.maxHashesPerSecond }
  const onBlock = network.announceBlock
  const producer = mining.enabled
    ? await ledger.engine.producer({
        ledger,
        pool,
        onBlock,
        clock,
        logger,
        ...sealing,
        coinbase: coinbaseOf(config),
      })
    : undefined
  if (producer) warnOfFutureHead(options)
  let earlierHashes = 0
  let interruption = new AbortController()
  let pausedUntilMs = 0

  const mine = async (create: StartProducer): Promise<void> => {
    while (options.awaitsHead()) await delay(pollMs, undefined, { signal })
    await waitUntilSynced(options, signal)
    while (!signal.aborted) {
      while (performance.now() < pausedUntilMs) await delay(pollMs, undefined, { signal })
      interruption = new AbortController()
      const running = AbortSignal.any([signal, interruption.signal])
      miner = create(running)
      logger.info({ height: Number(ledger.head.header.number) }, 'mining')
      try {
        await miner.stopped
      } catch (error) {
        logger.error({ err: error, againAfterMs: retryMs }, 'mining failed')
      }
      earlierHashes += miner.hashes
      miner = undefined
      if (!running.aborted) await delay(retryMs, undefined, { signal })
    }
  }
  const ended =
    producer &&
    mine(producer).catch((error: unknown) => {
      if (!signal.aborted) logger.error({ err: error }, 'mining ended')
    })
  return {
    /** The address with which this node signs Clique blocks. */
    signer: producer?.signer,
    get active(): boolean {
      return miner !== undefined
    },
    /** Proof-of-work hashes so far. */
    get hashes(): number {
      return earlierHashes + (miner?.hashes ?? 0)
    },
    /** Produces no block for this time. Resolves once a block that was under way is imported or dropped. */
    async pause(ms: number): Promise<void> {
      pausedUntilMs = performance.now() + ms
      interruption.abort()
      await Promise.allSettled([miner?.stopped])
    },
    resume(): void {
      pausedUntilMs = 0
    },
    async [Symbol.asyncDispose](): Promise<void> {
      stop.abort()
      await ended
    },
  }
}

/** A genesis file with a time in milliseconds, for example, delays the first block forever. */
function warnOfFutureHead({ ledger, logger, clock }: MiningOptions): void {
  const { number, timestamp } = ledger.head.header
  const aheadSeconds = Number(timestamp) - Math.floor(clock() / 1000)
  if (number === 0n && aheadSeconds > maxAheadSeconds)
    logger.warn({ aheadSeconds }, 'the genesis block has a time in the future, and no other can follow before then')
}

async function waitUntilSynced({ network, clock }: MiningOptions, signal: AbortSignal): Promise<void> {
  const sinceMs = clock()
  while (!network.standalone) {
    const { peers, agreement, syncing } = network
    if (peers.length > 0 ? agreement.lagBlocks === 0 && !syncing : clock() - sinceMs > startWithoutPeersMs) return
    await delay(pollMs, undefined, { signal })
  }
}
