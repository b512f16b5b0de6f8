import { access, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { deleteOwn } from '@windlass/data/own-files'
import { CodedError } from '@windlass/errors/coded-error'
import { jsonIn } from '@windlass/interfaces/json-text'
import { rewindConsentFile } from '@windlass/interfaces/rewind-consent'
import { parseGenesisFile, readGenesisText } from '../consensus/genesis-file.ts'
import type { ImportObserver, Ledger, RemovedBlocks } from '../ledger/ledger.ts'
import { openLedger } from '../ledger/open-ledger.ts'
import { cliqueSettingsOf, type GenesisConfig } from '../schemas/genesis.ts'
import { describeGap, missingForkLines } from '../schemas/genesis-notes.ts'
import type { NodeConfig } from '../schemas/node-config.ts'
import { keepRemovedBlocks } from './removed-data.ts'

export async function hasLedger(dataDir: string): Promise<boolean> {
  return access(join(dataDir, 'ledger')).then(
    () => true,
    () => false,
  )
}

/** Returns the genesis file that the settings of a node contain or name. */
export async function genesisTextOf({ genesis, genesisFile }: Pick<NodeConfig, 'genesis' | 'genesisFile'>) {
  return genesisFile === undefined ? genesis && JSON.stringify(genesis) : readGenesisText(genesisFile)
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
    /** Whether the node signs and has no peer to sync from, so that it begins a new chain unless it has data. */
    readonly signsAlone?: boolean
    /** Whether to remove the blocks that contradict the genesis file, even without the consent of a deploy. */
    readonly mayRewind?: boolean
    /** Receives the path of the file that keeps removed blocks. */
    readonly onCopy?: (path: string) => void
  },
): Promise<Ledger & AsyncDisposable> {
  const { dataDir, consensus: rules, genesis, genesisFile, signerVotes: votes } = options
  const genesisText = await genesisTextOf(options)
  if (options.signsAlone && genesisText !== undefined && !(await hasLedger(dataDir)))
    refuseGap(parseGenesisFile(genesisText, genesisFile ?? dataDir).config)
  const consentFile = join(dataDir, rewindConsentFile)
  const consent = await readFile(consentFile, 'utf8').then(jsonIn, () => undefined)
  const mayRewind = options.mayRewind || (consent !== undefined && isDeepStrictEqual(consent, genesis?.['config']))
  const keepRemoved = async (blocks: RemovedBlocks) => {
    const copy = await keepRemovedBlocks(dataDir, blocks, options.clock())
    options.onCopy?.(copy)
  }
  const before = process.memoryUsage.rss()
  const ledger = await openLedger({
    ...options,
    dataDir: join(dataDir, 'ledger'),
    rules,
    genesisText,
    votes,
    mayRewind,
    keepRemoved,
  })
  deleteOwn(consentFile)
  if (process.memoryUsage.rss() - before > largeGrowthBytes) await releaseMemory()
  return ledger
}

/** A gap in the forks cannot be closed once the chain has blocks. */
function refuseGap(config: GenesisConfig): void {
  const lines = missingForkLines(config)
  if (lines.length === 0 || cliqueSettingsOf(config) === undefined) return
  throw new CodedError('CHAIN_FORKS_MISSING', `no chain is begun from a genesis file that ${describeGap(lines)}`, {
    hint: `Add to its config: ${lines.join(', ')}. To continue an existing chain, name a peer, or import or restore it first.`,
    details: { lines },
  })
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
