import { access } from 'node:fs/promises'
import { join } from 'node:path'
import { readGenesisText } from '../consensus/genesis-file.ts'
import type { ImportObserver, Ledger } from '../ledger/ledger.ts'
import { openLedger } from '../ledger/open-ledger.ts'
import type { NodeConfig } from '../schemas/node-config.ts'

export async function hasLedger(dataDir: string): Promise<boolean> {
  return access(join(dataDir, 'ledger')).then(
    () => true,
    () => false,
  )
}

/** Opens the ledger in the data directory of a node. */
export async function openNodeLedger(
  options: Pick<NodeConfig, 'dataDir' | 'genesisFile' | 'stateWindowBlocks' | 'evm' | 'targetGasLimit'> & {
    readonly genesis?: NodeConfig['genesis']
    readonly signerVotes?: NodeConfig['signerVotes']
    /** The rules default to those that the directory was created with. */
    readonly consensus?: NodeConfig['consensus'] | undefined
    /** Returns the time in milliseconds since the epoch. */
    readonly clock: () => number
    readonly observer?: ImportObserver
  },
): Promise<Ledger & AsyncDisposable> {
  const { dataDir, consensus: rules, genesis, genesisFile, signerVotes: votes } = options
  const genesisText =
    genesisFile === undefined ? genesis && JSON.stringify(genesis) : await readGenesisText(genesisFile)
  const before = process.memoryUsage.rss()
  const ledger = await openLedger({ ...options, dataDir: join(dataDir, 'ledger'), rules, genesisText, votes })
  if (process.memoryUsage.rss() - before > largeGrowthBytes) await releaseMemory()
  return ledger
}

/** Only reading a large genesis takes that much. */
const largeGrowthBytes = 200 * 2 ** 20

/** V8 keeps free pages for as long as the process is busy. Only this collection gives them back to the system. */
async function releaseMemory(): Promise<void> {
  const { Session } = await import('node:inspector/promises')
  const session = new Session()
  session.connect()
  await session.post('HeapProfiler.collectGarbage')
  session.disconnect()
}
