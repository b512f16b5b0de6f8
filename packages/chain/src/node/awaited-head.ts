import { readFile, rename, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { bigIntMax, bigIntMin, equalsBytes } from '@ethereumjs/util'
import { deleteOwn } from '@windlass/data/own-files'
import { isCodedError } from '@windlass/errors/coded-error'
import { mayFail } from '@windlass/errors/may-fail'
import {
  awaitedHeightFile,
  chainHeadSchema,
  genesisHashFile,
  ledgerDirectory,
  vanishedHeadFile,
} from '@windlass/interfaces/block-removal'
import type { ConsensusRules } from '@windlass/interfaces/consensus-rules'
import { jsonIn } from '@windlass/interfaces/json-text'
import type { Logger } from '@windlass/service/logger'
import { type ChainWeight, weightOf } from '../consensus/engine.ts'
import { firstUpgradeDifference, genesisDifferences } from '../consensus/rules-difference.ts'
import { bytesToHex } from '../crypto/bytes-to-hex.ts'
import { compareGenesis } from '../ledger/genesis-change.ts'
import type { Ledger } from '../ledger/ledger.ts'
import { openStoredChain } from '../ledger/open-ledger.ts'
import { damaged, storedHead } from '../ledger/rewind.ts'

export interface AwaitedHeadOptions {
  readonly dataDir: string
  readonly genesisText: () => Promise<string | undefined>
  readonly ledger: Ledger
  readonly logger: Logger
  readonly clock: () => number
}

/** The note about vanished blocks that the user has given up. It has the time of that, in base 36. */
export const vanishedNoteName = /^vanished-(?<time>[0-9a-z]+)-to-(?<height>\d+)\.json$/

interface FormerLedger {
  readonly path: string
  /** The last height that it has reported. */
  readonly height: bigint
}

/** Of a damaged or vanished ledger, only the height is known. */
type FormerHead = ChainWeight | { readonly height: bigint }

/**
 * Tracks whether a node has its chain from before a resync or a loss of its data again, or a better one. `formerLedgers` are
 * oldest first.
 */
export async function openAwaitedHead(options: AwaitedHeadOptions, formerLedgers: readonly FormerLedger[]) {
  const { ledger, logger } = options
  const directory = join(options.dataDir, ledgerDirectory)
  const genesisHash = bytesToHex(ledger.genesis.hash())
  // A full disk must not keep the node from starting.
  await writeFile(join(directory, genesisHashFile), genesisHash).catch(mayFail())
  const vanished = await vanishedHead(options.dataDir, genesisHash)
  let awaited = [...(await formerHeads(options, formerLedgers)), ...(vanished ? [vanished] : [])]
  let reachedAtMs: number | undefined
  const vanishedPath = join(options.dataDir, vanishedHeadFile)
  const endWait = async (): Promise<void> => {
    await writeFile(join(directory, awaitedHeightFile), '0', { flush: true })
    deleteOwn(vanishedPath)
    awaited = []
  }
  const giveUp = async (): Promise<void> => {
    if (vanished !== undefined && awaited.length > 0 && vanished.height > ledger.head.header.number) {
      const name = `vanished-${Math.floor(options.clock()).toString(36)}-to-${vanished.height}.json`
      // The user may have deleted the file.
      await rename(vanishedPath, join(options.dataDir, name)).catch(mayFail())
    }
    await endWait()
  }
  // A resync has given the head up while the node was stopped.
  if (vanished !== undefined && (await awaitedHeightIn(directory)) === 0n) await giveUp()
  return {
    /** The height of the block that the node waits for; `undefined` if it waits for none. */
    get height(): number | undefined {
      return awaited.length === 0 ? undefined : Number(bigIntMax(...awaited.map(({ height }) => height)))
    },
    /** Whether it waits for a head of which there is no copy. */
    get hasVanished(): boolean {
      return vanished !== undefined && awaited.length > 0
    },
    /** When a peer's chain has ended the wait. */
    get reachedAtMs(): number | undefined {
      return reachedAtMs
    },
    /** Ends the wait. Vanished blocks have no copy, so a {@link vanishedNoteName | note} counts them. */
    giveUp,
    /** Must be called at the start, and after the head has changed. */
    async update(): Promise<void> {
      if (awaited.length === 0) return
      const { head, engine } = ledger
      const own = weightOf(head, (await ledger.totalDifficulty(head.hash())) ?? 0n)
      const isReached = (former: FormerHead) =>
        'hash' in former
          ? equalsBytes(former.hash, own.hash) || engine.prefers(own, former)
          : own.height >= former.height
      if (!awaited.every(isReached)) return
      reachedAtMs = options.clock()
      await endWait()
      logger.info({ height: Number(own.height) }, 'a peer has supplied the former head, or a better chain')
    },
  }
}

/** Reads the head that the node had on this chain before its ledger vanished. */
async function vanishedHead(dataDir: string, genesisHash: string): Promise<FormerHead | undefined> {
  const path = join(dataDir, vanishedHeadFile)
  const head = chainHeadSchema.safeParse(jsonIn(await readFile(path, 'utf8').catch(mayFail({ fallback: '' })))).data
  if (head === undefined) return undefined
  if ((head.genesisHash ?? genesisHash) === genesisHash) return { height: BigInt(head.height) }
  deleteOwn(path)
  return undefined
}

/** A resync that follows an unfinished one sets a part of the chain aside, so the older ledgers count too. */
async function formerHeads(options: AwaitedHeadOptions, formerLedgers: readonly FormerLedger[]) {
  const { dataDir, genesisText, ledger, logger } = options
  const heads: FormerHead[] = []
  let limit = bigIntMax(0n, ...formerLedgers.map(({ height }) => height))
  let newer = join(dataDir, ledgerDirectory)
  for (const { path, height } of formerLedgers.toReversed()) {
    limit = bigIntMin(limit, (await awaitedHeightIn(newer)) ?? limit)
    if (limit === 0n) break
    const present = { genesisText: await genesisText(), rules: ledger.rules }
    const head = await formerHeadIn(path, present, limit).catch((error: unknown) => {
      logger.warn(
        { err: error, path },
        'cannot read the ledger from before the resync: awaiting any chain of its height',
      )
      return { height: bigIntMin(height, limit) }
    })
    if (head !== undefined && head.height > 0n) heads.push(head)
    newer = path
  }
  return heads
}

async function awaitedHeightIn(directory: string): Promise<bigint | undefined> {
  const text = await readFile(join(directory, awaitedHeightFile), 'utf8').catch(mayFail({ fallback: '' }))
  return /^\d+$/.test(text) ? BigInt(text) : undefined
}

/** The rules with which a node runs now. */
interface PresentRules {
  readonly genesisText: string | undefined
  readonly rules: ConsensusRules
}

/**
 * Reads the highest block up to `maxHeight` that the present rules allow, from a ledger that a resync has set aside. Returns
 * `undefined` for a ledger of another chain, and throws if it cannot be read.
 */
async function formerHeadIn(
  dataDir: string,
  { genesisText, rules }: PresentRules,
  maxHeight: bigint,
): Promise<ChainWeight | undefined> {
  await using stored = await openStoredChain({ dataDir })
  const { store } = stored
  const limits = [maxHeight, (await storedHead(store, dataDir)).header.number]
  try {
    const [fork] = (await compareGenesis({ dataDir, genesisText, store }))?.passed ?? []
    if (fork) limits.push(fork.height - 1n)
  } catch (error) {
    if (isCodedError(error, 'CHAIN_GENESIS_DIFFERS')) return undefined
    throw error
  }
  if (genesisDifferences(stored.rules, rules).length > 0) return undefined
  const upgrade = firstUpgradeDifference(stored.rules, rules)
  if (upgrade) limits.push(BigInt(upgrade.height) - 1n)
  const block = await store.canonicalBlock(bigIntMin(...limits))
  const totalDifficulty = block && (await store.totalDifficulty(block.hash()))
  if (block === undefined || totalDifficulty === undefined) throw damaged(dataDir)
  return weightOf(block, totalDifficulty)
}
