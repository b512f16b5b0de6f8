import type { Block, BlockHeader } from '@ethereumjs/block'
import { CodedError } from '@windlass/errors/coded-error'
import { type ConsensusRules, consensusRulesSchema } from '@windlass/interfaces/consensus-rules'
import { type ChainDefinition, defineChain } from '../consensus/chain-definition.ts'
import { type GenesisAccount, genesisBlock } from '../consensus/genesis.ts'
import { parseGenesisFile } from '../consensus/genesis-file.ts'
import { firstUpgradeDifference, genesisDifferences } from '../consensus/rules-difference.ts'
import type { GenesisConfig, GenesisFile } from '../schemas/genesis.ts'
import { genesisWarnings, withoutUnusedKeys } from '../schemas/genesis-notes.ts'
import { Ancestors } from './ancestors.ts'
import {
  blockRecords,
  canonicalRecords,
  genesisFileRecord,
  headRecord,
  recordKeys,
  rulesRecord,
  stateRecords,
  stateStartRecord,
} from './chain-records.ts'
import { ChainStore, readDefinition } from './chain-store.ts'
import { openDatabase } from './database.ts'
import { Executor } from './executor.ts'
import type { Ledger, OpenLedgerOptions, Rewind } from './ledger.ts'
import { LogIndex } from './log-index.ts'
import { newLogIndexRecord } from './log-index-records.ts'
import { openReportedHead } from './reported-head.ts'
import { lastWholeBlock, removeFrom } from './rewind.ts'
import { Senders } from './senders.ts'
import { writeGenesisState } from './state/genesis-state.ts'
import { openKeptStates } from './state/kept-states.ts'
import { StateDatabase } from './state/state-database.ts'
import { startStatePruner } from './state/state-pruner.ts'
import { createStoredLedger } from './stored-ledger.ts'

/** The stored records of a ledger, and the definition of its chain. */
export interface StoredChain extends AsyncDisposable {
  readonly chain: ChainDefinition
  readonly rules: ConsensusRules
  readonly genesisText: string | undefined
  readonly genesisWarnings: readonly string[]
  readonly store: ChainStore
  /** Returns the accounts of genesis once, so that they do not stay in memory. `chain` has none. */
  takeGenesisAccounts(): readonly GenesisAccount[]
}

/** Opens the records of a ledger without changing them. */
export async function openStoredChain(options: Omit<OpenLedgerOptions, 'clock'>): Promise<StoredChain> {
  const { dataDir, genesisFile = dataDir } = options
  await using opened = new AsyncDisposableStack()
  const database = opened.use(await openDatabase(dataDir))
  const stored = await readDefinition(database)
  const genesisText = options.genesisText ?? stored.genesisText
  const file = genesisText === undefined ? undefined : parseGenesisFile(genesisText, genesisFile)
  const rules = file ? rulesOfFile(file) : (options.rules ?? stored.rules ?? consensusRulesSchema.parse({}))
  const { genesis, ...defined } = await defineChain({
    rules,
    file,
    votes: options.votes,
    targetGasLimit: options.targetGasLimit,
    notes: {
      read: async (hash) => {
        const note = await store.record(recordKeys.engineNote(hash))
        return note && Buffer.from(note).toString()
      },
      // Notes only save reads, and the next block reports a full disk.
      write: (hash, note) =>
        store
          .write([{ type: 'put', key: recordKeys.engineNote(hash), value: Buffer.from(note) }])
          .catch(() => undefined),
    },
  })
  const chain = { ...defined, genesis: { header: genesis.header, accounts: [] } }
  const accounts = [...genesis.accounts]
  const takeGenesisAccounts = () => accounts.splice(0)
  const store = new ChainStore(database, chain.forks)
  const resources = opened.move()
  return {
    chain,
    rules,
    genesisText,
    genesisWarnings: file ? genesisWarnings(file) : [],
    store,
    takeGenesisAccounts,
    [Symbol.asyncDispose]: () => resources.disposeAsync(),
  }
}

/**
 * Opens the ledger in a directory, created if it is missing, with genesis as its first block.
 *
 * Blocks that the rules no longer allow, because an upgrade at or below the head is new or changed, are removed first.
 * {@link Ledger.rewind} reports them, and those that the directory has lost; the node fetches them from its peers.
 *
 * @throws CodedError `CHAIN_DATA_LOCKED` if another process has it open, `CHAIN_GENESIS_DIFFERS` if it holds another
 * chain, `CHAIN_DATA_UNREADABLE` if it cannot be read.
 */
export async function openLedger(options: OpenLedgerOptions): Promise<Ledger & AsyncDisposable> {
  const { dataDir, clock } = options
  await using opened = new AsyncDisposableStack()
  const storedChain = opened.use(await openStoredChain(options))
  const { chain, rules, store } = storedChain
  const { forks } = chain
  const database = new StateDatabase((hex) => store.stateNode(hex))
  const ancestors = new Ancestors((hash) => store.block(hash))
  const senders = new Senders()
  const executor = new Executor({
    forks,
    database,
    ancestors,
    senderOf: (transaction) => senders.senderOf(transaction),
    evm: options.evm,
  })
  await writeGenesisIfMissing(storedChain, database)
  const replaced = await reconcileGenesisFile(store, dataDir, storedChain.genesisText)
  const reconciled = (await reconcile(store, dataDir, rules)) ?? replaced
  const genesis = await store.canonicalBlock(0n)
  if (!genesis) throw damaged(dataDir)
  const head = await storedHead(store, dataDir)
  const reportedHead = opened.use(await openReportedHead(dataDir))
  const rewind = reconciled ?? (await reportedHead.missingIn(store, head))
  await reportedHead.write(head)
  const headTotalDifficulty = (await store.totalDifficulty(head.hash())) ?? 0n
  const logIndex = opened.use(await LogIndex.open(store))
  const states = await openKeptStates(store, database, { head, evm: options.evm })
  const resources = opened.move()
  const storage = { store, database, states, logIndex, reportedHead, resources }
  const start = { genesis, head, headTotalDifficulty, rewind, genesisWarnings: storedChain.genesisWarnings }
  const { observer } = options
  const ledger = createStoredLedger({ chain, rules, clock, executor, senders, observer, ...storage, ...start })
  const windowBlocks = BigInt(options.stateWindowBlocks ?? 0)
  if (windowBlocks > 0n) resources.use(startStatePruner({ ledger, store, database, states, windowBlocks }))
  return ledger
}

/** Converts the parts of a genesis file that the rest of the node reads as consensus rules. */
function rulesOfFile({ config, timestamp, gasLimit }: GenesisFile): ConsensusRules {
  return consensusRulesSchema.parse({
    chainId: config.chainId,
    genesisTimestampSeconds: Number(timestamp),
    gasLimit: Math.max(5_000_000, Number(gasLimit)),
  })
}

async function writeGenesisIfMissing(storedChain: StoredChain, database: StateDatabase): Promise<void> {
  const { chain, rules, genesisText, store } = storedChain
  const { genesis, forks } = chain
  const accounts = storedChain.takeGenesisAccounts()
  if (await store.headHash()) return
  const stateRoot = await writeGenesisState(accounts, database, (records) => store.write(stateRecords(records)))
  const block = genesisBlock(genesis, forks, stateRoot)
  await store.write([
    ...blockRecords(block, [], block.header.difficulty),
    ...canonicalRecords(block),
    headRecord(block.hash()),
    rulesRecord(rules),
    newLogIndexRecord,
    ...(genesisText === undefined ? [] : [genesisFileRecord(genesisText)]),
  ])
}

/** Removes stored blocks that contradict the rules or lack their state. Returns what was removed. */
async function reconcile(store: ChainStore, dataDir: string, rules: ConsensusRules): Promise<Rewind | undefined> {
  const { rules: stored } = await store.definition()
  if (!stored) throw damaged(dataDir)
  const differences = genesisDifferences(stored, rules)
  if (differences.length > 0) throw otherGenesis(dataDir, differences)

  const before = await storedHead(store, dataDir)
  const changed = firstUpgradeDifference(stored, rules)
  const allowed = changed ? await removeFrom(store, before, BigInt(changed.height)) : before
  await store.write([rulesRecord(rules)])
  const whole = await lastWholeBlock(store, allowed)
  if (whole !== allowed) await removeFrom(store, allowed, whole.header.number + 1n)
  // The chain restarts at genesis, and all states from there on are kept.
  if (whole.header.number < (await store.stateStart())) await store.write([stateStartRecord(0n)])

  if (whole === before) return undefined
  const isRuleChange = changed && whole === allowed
  const detail = isRuleChange
    ? `the rules differ from height ${changed.height}: ${changed.detail}`
    : `the state after height ${allowed.header.number} is incomplete`
  const reason = isRuleChange ? 'rules-changed' : 'state-missing'
  return { from: before.header.number, to: whole.header.number, reason, detail }
}

async function storedHead(store: ChainStore, dataDir: string): Promise<Block> {
  const hash = await store.headHash()
  const block = hash && (await store.block(hash))
  if (!block) throw damaged(dataDir)
  return block
}

function otherGenesis(dataDir: string, differences: readonly string[]): CodedError {
  return new CodedError(
    'CHAIN_GENESIS_DIFFERS',
    `${dataDir} holds a chain with another genesis: it differs in ${differences.join(', ')}`,
    {
      hint: 'Start with the rules that the chain was created with and put changes into upgrades, or use an empty directory.',
      details: { dataDir, differences },
    },
  )
}

function damaged(dataDir: string): CodedError {
  return new CodedError('CHAIN_DATA_UNREADABLE', `${dataDir} holds a chain whose head cannot be read`, {
    hint: 'Remove the data directory and let the node sync again.',
  })
}

/** Maximum number of blocks that newly agreed signers may replace: deeper ones are final by default. */
const maxBlocksReplaced = 64n

/**
 * Compares a genesis file with that of the stored chain. The file may change forks that the chain has not reached. It may
 * also name other signers from a block on, and then the stored blocks from there on are removed. Everything else must be
 * the same.
 */
async function reconcileGenesisFile(
  store: ChainStore,
  dataDir: string,
  genesisText: string | undefined,
): Promise<Rewind | undefined> {
  const stored = await store.definition()
  if (genesisText === undefined || stored.genesisText === genesisText) return undefined
  if (stored.genesisText === undefined) throw otherGenesis(dataDir, ['genesis file (none there)'])
  const head = await storedHead(store, dataDir)
  const before = withoutUnusedKeys(parseGenesisFile(stored.genesisText, dataDir))
  const now = withoutUnusedKeys(parseGenesisFile(genesisText, dataDir))
  const differences = differencesOf(before, now, head.header)
  if (differences.length > 0) throw otherGenesis(dataDir, differences)
  const height = firstSignerDifference(before.config, now.config)
  // Blocks on other branches may be higher than the head.
  const left = height === undefined ? head : await removeFrom(store, head, BigInt(height))
  await store.write([genesisFileRecord(genesisText)])
  if (left === head) return undefined
  const detail = `the genesis file names other signers from block ${height}`
  return { from: head.header.number, to: left.header.number, reason: 'rules-changed', detail }
}

function differencesOf(before: GenesisFile, now: GenesisFile, head: BlockHeader): readonly string[] {
  const { config: oldConfig, ...oldBlock } = before
  const { config: newConfig, ...newBlock } = now
  const isReached = (key: string): boolean => {
    const reached = key.endsWith('Time') ? head.timestamp : head.number
    const starts = [oldConfig[key], newConfig[key]].filter((start) => typeof start === 'number')
    return starts.some((start) => BigInt(start) <= reached)
  }
  const signersDifferFrom = firstSignerDifference(oldConfig, newConfig) ?? Number.POSITIVE_INFINITY
  const inConfig = differentKeys(oldConfig, newConfig).filter((key) => {
    if (key === 'transitions') return signersDifferFrom + Number(maxBlocksReplaced) <= head.number
    if (key !== 'blobSchedule') return !/(Block|Time)$/.test(key) || isReached(key)
    const forks = differentKeys(oldConfig.blobSchedule ?? {}, newConfig.blobSchedule ?? {})
    return forks.some((fork) => isReached(`${fork}Time`))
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
