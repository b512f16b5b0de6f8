import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { bigIntMax, bigIntMin, equalsBytes } from '@ethereumjs/util'
import { awaitedHeightFile, ledgerDirectory } from '@windlass/interfaces/block-removal'
import type { Logger } from '@windlass/service/logger'
import { type ChainWeight, weightOf } from '../consensus/engine.ts'
import { formerHeadIn } from '../ledger/former-head.ts'
import type { Ledger } from '../ledger/ledger.ts'

interface AwaitedHeadOptions {
  readonly dataDir: string
  readonly genesisText: () => Promise<string | undefined>
  readonly ledger: Ledger
  readonly logger: Logger
}

interface FormerLedger {
  readonly path: string
  /** The last height that it has reported. */
  readonly height: bigint
}

/** Of a damaged ledger, only the height is known. */
type FormerHead = ChainWeight | { readonly height: bigint }

/** Tracks whether a node has its chain from before a resync again, or a better one. `formerLedgers` are oldest first. */
export async function openAwaitedHead(options: AwaitedHeadOptions, formerLedgers: readonly FormerLedger[]) {
  const { ledger, logger } = options
  const directory = join(options.dataDir, ledgerDirectory)
  let awaited = await formerHeads(options, formerLedgers)
  const giveUp = async (): Promise<void> => {
    await writeFile(join(directory, awaitedHeightFile), '0', { flush: true })
    awaited = []
  }
  return {
    /** The height of the block that the node waits for; `undefined` if it waits for none. */
    get height(): number | undefined {
      return awaited.length === 0 ? undefined : Number(bigIntMax(...awaited.map(({ height }) => height)))
    },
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
      await giveUp()
      logger.info(
        { height: Number(own.height) },
        'a peer has supplied the head from before the resync, or a better chain',
      )
    },
  }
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
  const text = await readFile(join(directory, awaitedHeightFile), 'utf8').catch(() => '')
  return /^\d+$/.test(text) ? BigInt(text) : undefined
}
