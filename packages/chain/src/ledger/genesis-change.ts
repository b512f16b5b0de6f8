import type { Block } from '@ethereumjs/block'
import { CodedError } from '@windlass/errors/coded-error'
import { blocksInWords, contradictionText, copyNames } from '@windlass/interfaces/block-removal'
import { forkScheduleOf } from '../consensus/fork-schedule.ts'
import { parseGenesisFile } from '../consensus/genesis-file.ts'
import { differentKeys, forkChanges, isScheduled, type PassedFork, passedForks } from '../schemas/fork-changes.ts'
import type { GenesisFile } from '../schemas/genesis.ts'
import { withoutUnusedKeys } from '../schemas/genesis-notes.ts'
import { genesisFileRecord } from './chain-records.ts'
import type { ChainStore } from './chain-store.ts'
import type { OpenLedgerOptions, Rewind } from './ledger.ts'
import { damaged, setAsideFrom, storedHead } from './rewind.ts'

interface GenesisChange extends Pick<OpenLedgerOptions, 'dataDir' | 'genesisText' | 'keepRemoved' | 'mayRewind'> {
  readonly store: ChainStore
}

/**
 * Compares a genesis file with that of the stored chain, and stores it. The file may change forks and transitions that the
 * chain has not reached. If it changes one that the chain has passed, the blocks from there on are set aside, which needs
 * `mayRewind`. Everything else must be the same.
 */
export async function reconcileGenesisFile(change: GenesisChange): Promise<Rewind | undefined> {
  const { dataDir, genesisText, keepRemoved, mayRewind } = change
  const compared = await compareGenesis(change)
  if (compared === undefined || genesisText === undefined) return undefined
  const { store, head, changes, passed } = compared
  const [fork] = passed
  if (fork !== undefined && !mayRewind) throw contradiction(dataDir, fork, compared)
  // Blocks on other branches may be higher than the head.
  const height = fork?.height ?? changes.find(({ key }) => key === 'transitions')?.start
  const left = height === undefined ? head : await setAsideFrom(store, { head, height, keepRemoved })
  await store.write([genesisFileRecord(genesisText)])
  if (fork === undefined) return undefined
  const detail = `the genesis file changes ${fork.key}, which applies from block ${fork.height}`
  return { from: head.header.number, to: left.header.number, reason: 'rules-changed', detail }
}

/**
 * Finds the forks and transitions that a genesis file changes for a stored chain. Returns `undefined` if the file is the
 * stored one, and throws `CHAIN_GENESIS_DIFFERS` if it describes another chain. Changes nothing.
 */
export async function compareGenesis(change: Pick<GenesisChange, 'dataDir' | 'genesisText' | 'store'>) {
  const { dataDir, genesisText } = change
  const stored = await change.store.definition()
  if (genesisText === undefined || stored.genesisText === genesisText) return undefined
  if (stored.genesisText === undefined) throw otherGenesis(dataDir, ['genesis file (none there)'])
  const before = withoutUnusedKeys(parseGenesisFile(stored.genesisText, dataDir))
  const now = withoutUnusedKeys(parseGenesisFile(genesisText, dataDir))
  // Blocks can be decoded only under the forks that they were made with.
  const store = change.store.under(await forkScheduleOf(before.config))
  const head = await storedHead(store, dataDir)
  const timestampAt = async (height: bigint) => (await blockAt(store, height, dataDir)).header.timestamp
  const changes = forkChanges(before.config, now.config)
  const passed = await passedForks(changes, head.header, timestampAt)
  const differences = [
    ...fixedDifferences(before, now),
    ...passed.filter(({ height }) => height === 0n).map(({ key }) => `config.${key}`),
  ]
  if (differences.length > 0) throw otherGenesis(dataDir, differences)
  return { store, head, changes, passed }
}

/** Returns the error for a directory whose chain began otherwise. */
export function otherGenesis(dataDir: string, differences: readonly string[]): CodedError {
  return new CodedError(
    'CHAIN_GENESIS_DIFFERS',
    `${dataDir} holds a chain with another genesis: it differs in ${differences.join(', ')}`,
    {
      hint: 'Start with the rules that the chain was created with and put changes into upgrades, or use an empty directory.',
      details: { dataDir, differences },
    },
  )
}

function contradiction(
  dataDir: string,
  { height }: PassedFork,
  { head, passed }: { readonly head: Block; readonly passed: readonly PassedFork[] },
): CodedError {
  const differences = passed.map(({ key }) => `config.${key}`)
  const { number } = head.header
  const blocks = number - height + 1n
  const hint = [
    'If the network has a chain with this genesis, run `windlass deploy --accept-consensus-risk`, or without a stack `windlass node rewind --data-dir DIRECTORY --genesis FILE`.',
    `If it has none, ${blocksInWords(height, number)} would be lost for everybody, except for the copy ${copyNames.rewind}: choose a height above the head of every member instead.`,
    'No peer can be asked before the start. Nothing was changed.',
  ]
  return new CodedError(
    'CHAIN_GENESIS_DIFFERS',
    `${contradictionText(height, number)}: ${dataDir} was written with another ${differences.join(', ')}`,
    { hint: hint.join(' '), details: { dataDir, differences, blocks: Number(blocks) } },
  )
}

async function blockAt(store: ChainStore, height: bigint, dataDir: string): Promise<Block> {
  const block = await store.canonicalBlock(height)
  if (!block) throw damaged(dataDir)
  return block
}

/** Lists the differences that no removal of blocks can settle. */
function fixedDifferences(before: GenesisFile, now: GenesisFile): readonly string[] {
  const { config: oldConfig, ...oldBlock } = before
  const { config: newConfig, ...newBlock } = now
  const inConfig = differentKeys(oldConfig, newConfig).filter((key) => !isScheduled(key))
  return [...differentKeys(oldBlock, newBlock), ...inConfig.map((key) => `config.${key}`)]
}
