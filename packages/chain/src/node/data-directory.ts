import { join } from 'node:path'
import { deleteOwn } from '@windlass/data/own-files'
import { CodedError, isCodedError } from '@windlass/errors/coded-error'
import { bytesToHex } from '../crypto/bytes-to-hex.ts'
import { type ChainCheck, checkChain, cutChain } from '../ledger/check-chain.ts'
import { repairDatabase } from '../ledger/database.ts'
import { openStoredChain } from '../ledger/open-ledger.ts'
import { exportChainFile, importChainFile } from './chain-file.ts'
import { hasLedger, openNodeLedger } from './node-ledger.ts'

/** Offline operations on the data directory of a node. */

/**
 * Imports an RLP chain file into a data directory, which is created if `genesisFile` is given. Returns the head of the
 * chain, and the numbers of new and of known blocks.
 */
export async function importChain(options: {
  readonly dataDir: string
  readonly genesisFile: string | undefined
  readonly file: string
  readonly signal: AbortSignal
  readonly onBlock?: (height: bigint) => void
  readonly onWarning?: (warning: string) => void
}) {
  const { dataDir, genesisFile } = options
  const isNew = !(await hasLedger(dataDir))
  if (isNew && genesisFile === undefined) throw noChain(dataDir)
  let isEmpty = true
  const onBlock = (height: bigint): void => {
    isEmpty &&= height === 0n
    options.onBlock?.(height)
  }
  try {
    await using ledger = await openNodeLedger({ dataDir, genesisFile, clock: Date.now })
    for (const warning of ledger.genesisWarnings) options.onWarning?.(warning)
    const counts = await importChainFile({ ...options, ledger, onBlock })
    const { genesis, head } = ledger
    const hashes = { genesisHash: bytesToHex(genesis.hash()), hash: bytesToHex(head.hash()) }
    return { ...counts, ...hashes, height: Number(head.header.number) }
  } catch (error) {
    // Otherwise the directory would keep a wrong genesis file, and refuse the right one.
    if (isNew && isEmpty) deleteOwn(join(dataDir, 'ledger'))
    throw error
  }
}

/** Writes canonical blocks to an RLP chain file, by default all from genesis to the head. */
export async function exportChain(options: {
  readonly dataDir: string
  readonly file: string
  readonly from?: number | undefined
  readonly to?: number | undefined
  readonly signal: AbortSignal
}): Promise<{ readonly from: number; readonly to: number }> {
  const { dataDir, file, signal } = options
  if (!(await hasLedger(dataDir))) throw noChain(dataDir)
  await using ledger = await openNodeLedger({ dataDir, clock: Date.now })
  const head = Number(ledger.head.header.number)
  const { from = 0, to = head } = options
  if (from > to || to > head)
    throw new CodedError(
      'CHAIN_RANGE_INVALID',
      `blocks ${from} to ${to} cannot be exported: the head is block ${head}`,
      {
        hint: `Specify blocks from 0 to ${head}, with the first one not above the last.`,
      },
    )
  await exportChainFile({ ledger, file, from: BigInt(from), to: BigInt(to), signal })
  return { from, to }
}

/** Gives a data directory a genesis file, and moves the blocks that contradict it to a chain file. Returns their number and its path. */
export async function rewindChain(options: { readonly dataDir: string; readonly genesisFile: string }) {
  if (!(await hasLedger(options.dataDir))) throw noChain(options.dataDir)
  const copies: string[] = []
  const onCopy = (path: string) => void copies.push(path)
  await using ledger = await openNodeLedger({ ...options, mayRewind: true, onCopy, clock: Date.now })
  const { from = 0n, to = 0n } = ledger.rewind ?? {}
  return { removedBlocks: Number(from - to), height: Number(ledger.head.header.number), copy: copies[0] }
}

interface DirectoryCheck extends ChainCheck {
  /** Whether the blocks above `wholeTo` were removed. */
  readonly repaired: boolean
}

interface CheckOptions {
  readonly dataDir: string
  readonly repair: boolean
  readonly signal: AbortSignal
}

/** Verifies a data directory. With `repair`, recovers the database and removes the blocks from the first damage on. */
export async function checkDataDirectory(options: CheckOptions): Promise<DirectoryCheck> {
  const { dataDir, repair } = options
  if (!(await hasLedger(dataDir))) throw noChain(dataDir)
  try {
    return await checkLedger(options)
  } catch (error) {
    if (!repair || !isCodedError(error, 'CHAIN_DATA_UNREADABLE')) throw error
    await repairDatabase(join(dataDir, 'ledger'))
    const check = await checkLedger(options)
    return { ...check, repaired: check.wholeTo !== undefined }
  }
}

async function checkLedger({ dataDir, repair, signal }: CheckOptions): Promise<DirectoryCheck> {
  await using stored = await openStoredChain({ dataDir: join(dataDir, 'ledger') })
  const check = await checkChain(stored.store, signal)
  const { damage, wholeTo } = check
  const repaired = repair && damage.length > 0 && wholeTo !== undefined
  if (repaired) await cutChain(stored.store, wholeTo)
  return { ...check, repaired }
}

function noChain(dataDir: string): CodedError {
  return new CodedError('CHAIN_DATA_MISSING', `${dataDir} contains no chain`, {
    hint: 'Specify the data directory of a node, or a genesis file to create one.',
  })
}
