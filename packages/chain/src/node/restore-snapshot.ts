import { mkdir, rename } from 'node:fs/promises'
import { join } from 'node:path'
import type { Block } from '@ethereumjs/block'
import { RLP } from '@ethereumjs/rlp'
import { bytesToBigInt, equalsBytes } from '@ethereumjs/util'
import { deleteOwn } from '@windlass/data/own-files'
import { CodedError, isCodedError } from '@windlass/errors/coded-error'
import { consensusRulesSchema } from '@windlass/interfaces/consensus-rules'
import { bytesToHex, hexKey } from '../crypto/bytes-to-hex.ts'
import { keccak256 } from '../crypto/keccak256.ts'
import { blockRecords, canonicalRecords, headRecord, stateRecords, stateStartRecord } from '../ledger/chain-records.ts'
import type { RecordWrite } from '../ledger/database.ts'
import { decodeBlock, headerOfSerialized } from '../ledger/encoding/block-encoding.ts'
import { decodeReceipts, encodeReceiptsForRoot } from '../ledger/encoding/receipt-encoding.ts'
import { checkBody } from '../ledger/execution-rules.ts'
import { openLedger, openStoredChain, type StoredChain } from '../ledger/open-ledger.ts'
import { openReportedHead } from '../ledger/reported-head.ts'
import { codeKey } from '../ledger/state/code-key.ts'
import { HashSet } from '../ledger/state/hash-set.ts'
import { snapshotFormat } from '../ledger/state/snapshot-writer.ts'
import { walkState } from '../ledger/state/state-walk.ts'
import { listRoot } from '../trie/list-root.ts'
import { readRlpFile } from './chain-file.ts'
import { hasLedger } from './node-ledger.ts'

/** Number of blocks per write. */
const blocksPerBatch = 256

export interface RestoredHead {
  readonly height: number
  readonly hash: string
}

/**
 * Creates the chain of a data directory from a snapshot.
 *
 * Each block is validated against its parent, its seal and its receipts, and each state record against the state root
 * of its block. The transactions are not executed again, so only `trustedHash`, and later the peers of the node, can
 * prove that the last block belongs to the network's chain.
 */
export async function restoreSnapshot(options: {
  readonly dataDir: string
  readonly file: string
  /** Required hash of the last block. */
  readonly trustedHash?: string | undefined
  readonly signal: AbortSignal
  readonly onWarning?: (warning: string) => void
}): Promise<RestoredHead> {
  const { dataDir, file, signal } = options
  const directory = join(dataDir, 'ledger')
  if (await hasLedger(dataDir))
    throw new CodedError('CHAIN_DATA_PRESENT', `${dataDir} already contains a chain`, {
      hint: 'Restore into another directory, or move this one away first.',
    })
  const partial = join(dataDir, 'ledger.part')
  deleteOwn(partial)
  await mkdir(dataDir, { recursive: true })
  const items = readItems(file)
  try {
    const definition = definitionOf((await items.next()).value, file)
    const { trustedHash } = options
    if (trustedHash !== undefined && trustedHash.toLowerCase().replace(/^(0x)?/, '0x') !== bytesToHex(definition.hash))
      throw invalid(`the snapshot ends with block ${bytesToHex(definition.hash)}, not with ${trustedHash}`)
    await createGenesis(partial, definition)
    {
      await using stored = await openStoredChain({ dataDir: partial })
      for (const warning of stored.genesisWarnings) options.onWarning?.(warning)
      const head = await readBlocks({ ...definition, stored, items, signal })
      await readState({ stored, items, head, signal })
      await using reportedHead = await openReportedHead(partial)
      await reportedHead.write(head)
    }
    await rename(partial, directory)
    return { height: Number(definition.height), hash: bytesToHex(definition.hash) }
  } catch (error) {
    deleteOwn(partial)
    throw error
  } finally {
    await items.return(undefined)
  }
}

/**
 * Returns the hash of block 1 in a snapshot, which tells chains apart even if they have the same genesis; `undefined` if
 * the file is no snapshot, or ends at genesis.
 */
export async function firstBlockHash(file: string): Promise<string | undefined> {
  const items = readItems(file)
  try {
    const { height } = definitionOf((await items.next()).value, file)
    const [block] = (await items.next()).value ?? []
    return height > 0n && block instanceof Uint8Array ? bytesToHex(keccak256(headerOfSerialized(block))) : undefined
  } catch {
    return undefined
  } finally {
    await items.return(undefined)
  }
}

interface Definition {
  readonly rules: string
  readonly genesisText: string | undefined
  readonly height: bigint
  readonly hash: Uint8Array
}

type Items = AsyncGenerator<readonly unknown[], undefined>

async function* readItems(file: string): Items {
  try {
    for await (const { encoded } of readRlpFile(file)) yield RLP.decode(encoded) as unknown as readonly unknown[]
  } catch (error) {
    throw isCodedError(error, 'CHAIN_FILE_MALFORMED') ? invalid(error.message, error.cause) : error
  }
}

function definitionOf(item: readonly unknown[] | undefined, file: string): Definition {
  const [format, rules, genesis, height, hash] = (item ?? []).map((field) =>
    field instanceof Uint8Array ? field : new Uint8Array(),
  )
  if (!rules || !genesis || !height || hash?.length !== 32 || Buffer.from(format ?? []).toString() !== snapshotFormat)
    throw invalid(`${file} is not a snapshot that this version can read`)
  return {
    rules: Buffer.from(rules).toString(),
    genesisText: genesis.length === 0 ? undefined : Buffer.from(genesis).toString(),
    height: bytesToBigInt(height),
    hash,
  }
}

async function createGenesis(dataDir: string, { rules, genesisText }: Definition): Promise<void> {
  const parsed = consensusRulesSchema.parse(JSON.parse(rules))
  const ledger = await openLedger({ dataDir, rules: parsed, genesisText, clock: Date.now })
  await ledger[Symbol.asyncDispose]()
}

interface RestoreOptions {
  readonly stored: StoredChain
  readonly items: Items
  readonly signal: AbortSignal
}

/** Stores the blocks from 1 on and returns the last one. */
async function readBlocks(options: RestoreOptions & Pick<Definition, 'height' | 'hash'>): Promise<Block> {
  const { stored, items, height, hash, signal } = options
  const { store } = stored
  const { engine } = stored.chain
  let parent = await store.canonicalBlock(0n)
  if (parent === undefined) throw invalid('the genesis block is missing')
  let totalDifficulty = parent.header.difficulty
  let writes: RecordWrite[] = []
  const pending = new Map<string, Block>()
  const blockOf = async (blockHash: Uint8Array) => pending.get(bytesToHex(blockHash)) ?? store.block(blockHash)
  const flush = async (): Promise<void> => {
    signal.throwIfAborted()
    await store.write(writes)
    writes = []
    pending.clear()
  }
  while (parent.header.number < height) {
    const { block, receipts } = readBlock((await items.next()).value, stored)
    const { header } = block
    if (!equalsBytes(header.parentHash, parent.hash()))
      throw invalid(`block ${header.number} does not follow block ${parent.header.number}`)
    const broken =
      engine.checkSeal(header) ??
      (await engine.checkHeader({ header, parent: parent.header, block: blockOf, nowMs: Date.now() })) ??
      checkBody(block)
    if (broken) throw invalid(`block ${header.number} breaks the rule ${broken.reason}: ${broken.detail}`)
    if (!equalsBytes(listRoot(encodeReceiptsForRoot(receipts, block.transactions)), block.header.receiptTrie))
      throw invalid(`the receipts of block ${block.header.number} do not match its header`)
    totalDifficulty += block.header.difficulty
    writes.push(...blockRecords(block, receipts, totalDifficulty), ...canonicalRecords(block))
    pending.set(bytesToHex(block.hash()), block)
    if (pending.size >= blocksPerBatch) await flush()
    parent = block
  }
  await flush()
  if (!equalsBytes(parent.hash(), hash)) throw invalid(`block ${height} does not have the hash in the snapshot`)
  return parent
}

function readBlock(item: readonly unknown[] | undefined, { chain }: StoredChain) {
  const [block, receipts] = item ?? []
  if (!(block instanceof Uint8Array) || !(receipts instanceof Uint8Array)) throw truncated()
  try {
    return { block: decodeBlock(block, chain.forks), receipts: decodeReceipts(receipts) }
  } catch (cause) {
    throw invalid('cannot decode a block', cause)
  }
}

/** Stores the states of the snapshot, and writes the head record once they are complete. */
async function readState({ stored, items, head, signal }: RestoreOptions & { readonly head: Block }): Promise<void> {
  const { store } = stored
  const received = new HashSet()
  let ended = false
  for await (const item of items) {
    signal.throwIfAborted()
    ended = item.length === 0
    if (ended) break
    const [nodes, code] = item as readonly (readonly Uint8Array[])[]
    const records = new Map<string, Uint8Array>()
    for (const node of nodes ?? []) records.set(hexKey(keccak256(node)), node)
    for (const bytes of code ?? []) records.set(codeKey(keccak256(bytes)), bytes)
    for (const key of records.keys()) received.add(key)
    await store.write(stateRecords(records))
  }
  if (!ended) throw truncated()
  const stateStart = await verifyStates({ stored, signal }, head, received)
  await store.write([headRecord(head.hash()), stateStartRecord(stateStart)])
}

/** Returns the lowest height from which on all states are complete. Throws if the state after `head` is not. */
async function verifyStates(
  { stored: { store }, signal }: Omit<RestoreOptions, 'items'>,
  head: Block,
  received: HashSet,
) {
  const visited = new HashSet()
  let used = 0
  const enter = (key: string): boolean => {
    const isNew = visited.add(key)
    if (isNew && received.has(key)) used++
    return isNew
  }
  let lowest = head
  for (let block: Block | undefined = head; block !== undefined; ) {
    signal.throwIfAborted()
    const { stateRoot, number } = block.header
    for (const key of walkState({ root: stateRoot, read: (key) => store.stateNode(key), enter }))
      throw invalid(`the record ${key} of the state after block ${number} is missing`)
    lowest = block
    const parent: Block | undefined = await store.block(block.header.parentHash)
    block = parent && store.hasState(parent.header.stateRoot) ? parent : undefined
  }
  if (used < received.size) throw invalid('the snapshot contains records that belong to no state: it is damaged')
  return lowest.header.number
}

function truncated(): CodedError {
  return invalid('the snapshot is truncated')
}

function invalid(message: string, cause?: unknown): CodedError {
  return new CodedError('CHAIN_SNAPSHOT_INVALID', message, {
    hint: 'Restore another backup, or start the node without one: it syncs the chain from its peers.',
    cause,
  })
}
