import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { deleteOwn } from '@windlass/data/own-files'
import { describeError } from '@windlass/errors/describe-error'
import type { Logger } from '@windlass/service/logger'
import type { Ledger, RemovedBlocks } from '../ledger/ledger.ts'
import { reportedHeightIn } from '../ledger/reported-head.ts'
import { WorkQueue } from '../ledger/work-queue.ts'
import { exportChainFile, importChainFile } from './chain-file.ts'

/** What a rewind or a resync has taken from a node. It stays in the data directory until the peers have replaced it. */
interface Removed {
  readonly path: string
  readonly removedAtMs: number
  readonly height: bigint
}

/** A rewind leaves a chain file, and a resync the whole ledger. Both names have the time of the removal, in base 36. */
const chainFileName = /^removed-(?<time>[0-9a-z]+)-to-(?<height>\d+)\.rlp$/
const ledgerName = /^ledger\.replaced-(?<time>[0-9a-z]+)$/

/** Writes the blocks that a rewind is about to remove to a chain file in the data directory. */
export async function keepRemovedBlocks(dataDir: string, blocks: RemovedBlocks, nowMs: number): Promise<void> {
  const file = join(dataDir, `removed-${nowMs.toString(36)}-to-${blocks.to}.rlp`)
  await exportChainFile({ ...blocks, ledger: blocks, file, signal: new AbortController().signal })
}

interface RemovedDataOptions {
  readonly dataDir: string
  readonly ledger: Ledger
  readonly logger: Logger
  readonly signal: AbortSignal
}

export type RemovedData = Awaited<ReturnType<typeof openRemovedData>>

/** Takes back the removed blocks that fit the genesis file again, and deletes the other removed data once it is replaced. */
export async function openRemovedData(options: RemovedDataOptions) {
  const { dataDir, ledger, logger } = options
  const kept = new Set<Removed>()
  for (const removed of await removedIn(dataDir)) {
    if (removed.path.endsWith('.rlp') && (await takeBack(removed, options))) deleteOwn(removed.path)
    else kept.add(removed)
  }
  const queue = new WorkQueue()
  const deleteReplaced = async (): Promise<void> => {
    for (const removed of [...kept].filter(({ height }) => height < ledger.head.header.number)) {
      kept.delete(removed)
      // Signers that were all rewound by the same mistake soon have a longer chain too, but one of new blocks.
      const block = await ledger.blockByNumber(removed.height)
      if (block === undefined || Number(block.header.timestamp) * 1_000 > removed.removedAtMs) continue
      deleteOwn(removed.path)
      logger.info({ path: removed.path }, 'deleted removed data: a peer has supplied a longer chain')
    }
  }
  return {
    /** Must be called after each imported block of a peer. */
    onPeerBlock(): void {
      if (kept.size === 0) return
      queue.run(deleteReplaced).catch((error: unknown) => logger.warn({ err: error }, 'cannot delete removed data'))
    },
    [Symbol.asyncDispose]: () => queue.close(),
  }
}

async function removedIn(dataDir: string): Promise<readonly Removed[]> {
  const found: Removed[] = []
  for (const name of (await readdir(dataDir)).toSorted()) {
    const { time, height: named } = (chainFileName.exec(name) ?? ledgerName.exec(name))?.groups ?? {}
    if (time === undefined) continue
    const path = join(dataDir, name)
    const height = named === undefined ? await reportedHeightIn(path) : BigInt(named)
    if (height !== undefined) found.push({ path, removedAtMs: Number.parseInt(time, 36), height })
  }
  return found
}

/** Imports removed blocks as far as the present rules allow. Returns whether the ledger has them all again. */
async function takeBack({ path }: Removed, { ledger, logger, signal }: RemovedDataOptions): Promise<boolean> {
  try {
    const { imported } = await importChainFile({ ledger, file: path, signal })
    logger.info({ path, imported }, 'took removed blocks back: they fit the genesis file')
    return true
  } catch (error) {
    signal.throwIfAborted()
    const reason = describeError(error).message
    logger.info({ path, reason }, 'keeping removed blocks until a peer has supplied a longer chain')
    return false
  }
}
