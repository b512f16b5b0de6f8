import { Account } from '@ethereumjs/util'
import { mayFail } from '@windlass/errors/may-fail'
import { type ConsensusRules, consensusRulesSchema } from '@windlass/interfaces/consensus-rules'
import { type ChainDefinition, defineChain } from '../consensus/chain-definition.ts'
import { type GenesisAccount, genesisBlock } from '../consensus/genesis.ts'
import { parseGenesisFile } from '../consensus/genesis-file.ts'
import { firstUpgradeDifference, genesisDifferences } from '../consensus/rules-difference.ts'
import { hexKey } from '../crypto/bytes-to-hex.ts'
import { keccak256 } from '../crypto/keccak256.ts'
import type { GenesisFile } from '../schemas/genesis.ts'
import { genesisWarnings } from '../schemas/genesis-notes.ts'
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
import { refuseHoles } from './check-chain.ts'
import { openDatabase } from './database.ts'
import { followDatabaseLog } from './database-log.ts'
import { Executor } from './executor.ts'
import { otherGenesis, reconcileGenesisFile } from './genesis-change.ts'
import type { Ledger, OpenLedgerOptions, Rewind } from './ledger.ts'
import { LogIndex } from './log-index.ts'
import { newLogIndexRecord } from './log-index-records.ts'
import { openReportedHead } from './reported-head.ts'
import { damaged, lastWholeBlock, removeFrom, setAsideFrom, storedHead } from './rewind.ts'
import { Senders } from './senders.ts'
import { openKeptStates } from './state/kept-states.ts'
import { StateDatabase } from './state/state-database.ts'
import { startStatePruner } from './state/state-pruner.ts'
import { WorldState } from './state/world-state.ts'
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
        store.write([{ type: 'put', key: recordKeys.engineNote(hash), value: Buffer.from(note) }]).catch(mayFail()),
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
 * Blocks that the rules no longer allow, because an upgrade at or below the head is new or changed, are set aside first.
 * {@link Ledger.rewind} reports them, and those that the directory has lost; the node fetches them from its peers.
 *
 * @throws CodedError `CHAIN_DATA_LOCKED` if another process has it open, `CHAIN_GENESIS_DIFFERS` if it holds another
 * chain or blocks of other forks, `CHAIN_DATA_UNREADABLE` if it cannot be read or has a hole.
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
  const replaced = await reconcileGenesisFile({ ...options, store, genesisText: storedChain.genesisText })
  const reconciled = (await reconcile(store, rules, options)) ?? replaced
  await refuseHoles(store, dataDir)
  const genesis = await store.canonicalBlock(0n)
  if (!genesis) throw damaged(dataDir)
  const head = await storedHead(store, dataDir)
  const reportedHead = opened.use(await openReportedHead(dataDir))
  const rewind = reconciled ?? (await reportedHead.missingIn(store, head))
  await reportedHead.write(head)
  const headTotalDifficulty = (await store.totalDifficulty(head.hash())) ?? 0n
  const logIndex = opened.use(await LogIndex.open(store))
  const states = await openKeptStates(store, database, { head, evm: options.evm })
  const log = opened.use(await followDatabaseLog(dataDir))
  const resources = opened.move()
  const storage = { store, database, states, logIndex, reportedHead, log, resources }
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
async function reconcile(
  store: ChainStore,
  rules: ConsensusRules,
  { dataDir, keepRemoved }: OpenLedgerOptions,
): Promise<Rewind | undefined> {
  const { rules: stored } = await store.definition()
  if (!stored) throw damaged(dataDir)
  const differences = genesisDifferences(stored, rules)
  if (differences.length > 0) throw otherGenesis(dataDir, differences)

  const before = await storedHead(store, dataDir)
  const changed = firstUpgradeDifference(stored, rules)
  const allowed = changed
    ? await setAsideFrom(store, { head: before, height: BigInt(changed.height), keepRemoved })
    : before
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

/** Accounts and slots in one write. Memory that a larger one takes is not given back to the system. */
const entriesPerPart = 2_000

/** Creates the state of the genesis block and returns its root. `store` makes new records readable for `database`. */
export async function writeGenesisState(
  accounts: readonly GenesisAccount[],
  database: StateDatabase,
  store: (records: ReadonlyMap<string, Uint8Array>) => Promise<void>,
): Promise<Uint8Array> {
  const state = new WorldState(database)
  const writePart = async (): Promise<Uint8Array> => {
    const { root } = state.write()
    await store(database.take())
    state.moveTo(root)
    return root
  }
  let entries = 0
  for (const { address, balance, nonce, code, storage } of inTrieOrder(accounts, ({ address }) => address.bytes)) {
    state.setAccount(address, new Account(nonce, balance))
    if (code) await state.putCode(address, code)
    for (const [key, value] of inTrieOrder(storage, ([key]) => key)) {
      // A copy, because reading its buffer moves a short array out of the heap for as long as it lives.
      await state.putStorage(address, key.slice(), value)
      if (++entries % entriesPerPart === 0) await writePart()
    }
    if (++entries % entriesPerPart === 0) await writePart()
  }
  return writePart()
}

/** In this order, a part replaces only one path of the nodes that are already stored. */
function inTrieOrder<Entry>(entries: readonly Entry[], keyOf: (entry: Entry) => Uint8Array): readonly Entry[] {
  if (entries.length < entriesPerPart) return entries
  const placed = entries.map((entry) => ({ entry, place: hexKey(keccak256(keyOf(entry))) }))
  return placed.sort((a, b) => (a.place < b.place ? -1 : a.place > b.place ? 1 : 0)).map(({ entry }) => entry)
}
