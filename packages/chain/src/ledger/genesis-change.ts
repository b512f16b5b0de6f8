import type { Block, BlockHeader } from '@ethereumjs/block'
import { CodedError } from '@windlass/errors/coded-error'
import { forkScheduleOf } from '../consensus/fork-schedule.ts'
import { parseGenesisFile } from '../consensus/genesis-file.ts'
import type { GenesisConfig, GenesisFile } from '../schemas/genesis.ts'
import { withoutUnusedKeys } from '../schemas/genesis-notes.ts'
import { genesisFileRecord } from './chain-records.ts'
import type { ChainStore } from './chain-store.ts'
import type { OpenLedgerOptions, Rewind } from './ledger.ts'
import { damaged, lastWholeBlock, removeFrom, storedHead } from './rewind.ts'

/** Maximum number of blocks that newly agreed signers may replace: deeper ones are final by default. */
const maxBlocksReplaced = 64n

interface GenesisChange extends Pick<OpenLedgerOptions, 'dataDir' | 'genesisText' | 'keepRemoved'> {
  readonly store: ChainStore
}

/**
 * Compares a genesis file with that of the stored chain, and stores it. The file may change forks that the chain has not
 * reached. If it changes one that the chain has passed, the blocks from there on are removed, which needs `keepRemoved`.
 * It may also name other signers from a block on, and then the stored blocks from there on are removed. Everything else
 * must be the same.
 */
export async function reconcileGenesisFile(change: GenesisChange): Promise<Rewind | undefined> {
  const { dataDir, genesisText, keepRemoved } = change
  const stored = await change.store.definition()
  if (genesisText === undefined || stored.genesisText === genesisText) return undefined
  if (stored.genesisText === undefined) throw otherGenesis(dataDir, ['genesis file (none there)'])
  const before = withoutUnusedKeys(parseGenesisFile(stored.genesisText, dataDir))
  const now = withoutUnusedKeys(parseGenesisFile(genesisText, dataDir))
  // Blocks can be decoded only under the forks that they were made with.
  const store = change.store.under(await forkScheduleOf(before.config))
  const head = await storedHead(store, dataDir)
  const headerAt = async (height: bigint) => (await blockAt(store, height, dataDir)).header
  const passed = await passedForks(changedForks(before.config, now.config), head.header, headerAt)
  const differences = [
    ...fixedDifferences(before, now, head.header),
    ...passed.filter(({ height }) => height === 0n).map(({ key }) => `config.${key}`),
  ]
  if (differences.length > 0) throw otherGenesis(dataDir, differences)

  const [fork] = passed
  let left = head
  if (fork !== undefined) {
    if (keepRemoved === undefined) throw contradiction(dataDir, passed, head.header.number - fork.height + 1n)
    // Without the state at the fork, the node has to begin further down.
    const from = (await lastWholeBlock(store, await blockAt(store, fork.height - 1n, dataDir))).header.number + 1n
    await keepRemoved({ from, to: head.header.number, blockByNumber: (height) => store.canonicalBlock(height) })
    left = await removeFrom(store, head, fork.height)
  }
  const signersHeight = firstSignerDifference(before.config, now.config)
  // Blocks on other branches may be higher than the head.
  if (signersHeight !== undefined) left = await removeFrom(store, left, BigInt(signersHeight))
  await store.write([genesisFileRecord(genesisText)])
  if (left === head) return undefined
  const detail = fork
    ? `the genesis file changes ${fork.key}, which applies from block ${fork.height}`
    : `the genesis file names other signers from block ${signersHeight}`
  return { from: head.header.number, to: left.header.number, reason: 'rules-changed', detail }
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

function contradiction(dataDir: string, forks: readonly PassedFork[], blocks: bigint): CodedError {
  const differences = forks.map(({ key }) => `config.${key}`)
  const count = blocks === 1n ? '1 stored block contradicts' : `${blocks} stored blocks contradict`
  return new CodedError(
    'CHAIN_GENESIS_DIFFERS',
    `${count} the genesis file, from block ${forks[0]?.height} on: ${dataDir} was written with another ${differences.join(', ')}`,
    {
      hint: 'Nothing was changed. If the file is wrong, correct it. If it is right, the node must remove these blocks and sync again: deploy with --accept-consensus-risk, or without a stack run `windlass node rewind`.',
      details: { dataDir, differences, blocks: Number(blocks) },
    },
  )
}

async function blockAt(store: ChainStore, height: bigint, dataDir: string): Promise<Block> {
  const block = await store.canonicalBlock(height)
  if (!block) throw damaged(dataDir)
  return block
}

interface ChangedFork {
  readonly key: string
  readonly field: 'number' | 'timestamp'
  /** The first height or time at which the two files differ. */
  readonly start: bigint
}

interface PassedFork {
  readonly key: string
  /** The first stored block that it applies to. */
  readonly height: bigint
}

function isFork(key: string): boolean {
  return /(Block|Time)$/.test(key)
}

function changedForks(before: GenesisConfig, now: GenesisConfig): readonly ChangedFork[] {
  const changed = (key: string, forkKey: string): ChangedFork[] => {
    const starts = [before[forkKey], now[forkKey]].filter((start) => typeof start === 'number')
    const field = forkKey.endsWith('Time') ? 'timestamp' : 'number'
    return starts.length === 0 ? [] : [{ key, field, start: BigInt(Math.min(...starts)) }]
  }
  const blobForks = differentKeys(before.blobSchedule ?? {}, now.blobSchedule ?? {})
  return [
    ...differentKeys(before, now).flatMap((key) => (isFork(key) ? changed(key, key) : [])),
    ...blobForks.flatMap((fork) => changed(`blobSchedule.${fork}`, `${fork}Time`)),
  ]
}

/** Finds the forks that apply to stored blocks, earliest first. */
async function passedForks(
  forks: readonly ChangedFork[],
  head: BlockHeader,
  headerAt: (height: bigint) => Promise<BlockHeader>,
): Promise<readonly PassedFork[]> {
  const passed: PassedFork[] = []
  for (const { key, field, start } of forks.filter((fork) => fork.start <= head[fork.field])) {
    let [low, high] = [0n, head.number]
    while (low < high) {
      const middle = (low + high) / 2n
      if ((await headerAt(middle))[field] >= start) high = middle
      else low = middle + 1n
    }
    passed.push({ key, height: low })
  }
  return passed.toSorted((a, b) => Number(a.height - b.height))
}

/** Lists the differences that no removal of blocks can settle. */
function fixedDifferences(before: GenesisFile, now: GenesisFile, head: BlockHeader): readonly string[] {
  const { config: oldConfig, ...oldBlock } = before
  const { config: newConfig, ...newBlock } = now
  const signersDifferFrom = firstSignerDifference(oldConfig, newConfig) ?? Number.POSITIVE_INFINITY
  const inConfig = differentKeys(oldConfig, newConfig).filter((key) => {
    if (key === 'transitions') return signersDifferFrom + Number(maxBlocksReplaced) <= head.number
    return key !== 'blobSchedule' && !isFork(key)
  })
  return [...differentKeys(oldBlock, newBlock), ...inConfig.map((key) => `config.${key}`)]
}

/** Returns the lowest block from which the `transitions` of two genesis files name other signers. */
function firstSignerDifference(before: GenesisConfig, now: GenesisConfig): number | undefined {
  const entriesOf = ({ transitions }: GenesisConfig): string[] =>
    (transitions?.clique ?? []).map(({ block, validators }) => `${block} ${validators.toSorted()}`)
  const [old, wanted] = [entriesOf(before), entriesOf(now)]
  const changed = [...old, ...wanted].filter((entry) => !old.includes(entry) || !wanted.includes(entry))
  const heights = changed.map((entry) => Number.parseInt(entry, 10))
  return heights.length === 0 ? undefined : Math.min(...heights)
}

function differentKeys(before: Readonly<Record<string, unknown>>, now: Readonly<Record<string, unknown>>): string[] {
  const text = (value: unknown): string | undefined =>
    JSON.stringify(value, (_key, part: unknown) => (typeof part === 'bigint' ? `${part}` : part))
  return [...new Set([...Object.keys(before), ...Object.keys(now)])].filter(
    (key) => text(before[key]) !== text(now[key]),
  )
}
