import type { Block } from '@ethereumjs/block'
import { bytesToBigInt, bytesToUnprefixedHex, equalsBytes, KECCAK256_RLP } from '@ethereumjs/util'
import type { TxReceipt } from '@ethereumjs/vm'
import { CodedError } from '@windlass/errors/coded-error'
import { mayFail } from '@windlass/errors/may-fail'
import { type ConsensusRules, consensusRulesSchema } from '@windlass/interfaces/consensus-rules'
import { LRUCache } from 'lru-cache'
import type { ForkSchedule } from '../consensus/fork-schedule.ts'
import { bytesToHex } from '../crypto/bytes-to-hex.ts'
import { type BlockLogs, readBlockLogs } from './block-logs.ts'
import { parseAtHeight, recordKeys } from './chain-records.ts'
import { type Database, type RecordWrite, reopenDatabase, requireSpace } from './database.ts'
import { decodeBlock } from './encoding/block-encoding.ts'
import { decodeReceipts } from './encoding/receipt-encoding.ts'

/** Number of decoded blocks in the cache: those that reorgs, peers and JSON-RPC clients read most. */
const cachedBlocks = 64

/** Keys per call to the database: one call takes as long as reading a thousand keys. */
const keysPerRead = 16_384

/** Reads and writes the records of a chain in its database. */
export class ChainStore implements AsyncDisposable {
  readonly #database: Database
  readonly #forks: ForkSchedule
  readonly #blocks = new LRUCache<string, Block>({ max: cachedBlocks })

  #mustReopen = false
  #reopening: Promise<void> | undefined

  constructor(database: Database, forks: ForkSchedule) {
    this.#database = database
    this.#forks = forks
  }

  /** Returns a view of the same database that decodes blocks under other forks. It is closed with this store. */
  under(forks: ForkSchedule): ChainStore {
    return new ChainStore(this.#database, forks)
  }

  /** Writes all records or none. They are on disk when the promise resolves. */
  async write(writes: readonly RecordWrite[]): Promise<void> {
    if (this.#mustReopen) await this.#reopen()
    try {
      await this.#database.batch([...writes], { sync: true })
    } catch (error) {
      this.#mustReopen = true
      throw error
    }
  }

  async headHash(): Promise<Uint8Array | undefined> {
    return this.record(recordKeys.head)
  }

  /** Returns the rules and the genesis file that the ledger was last opened with. */
  async definition(): Promise<StoredDefinition> {
    return readDefinition(this.#database)
  }

  async block(hash: Uint8Array): Promise<Block | undefined> {
    const cacheKey = bytesToHex(hash)
    const cached = this.#blocks.get(cacheKey)
    if (cached) return cached
    const encoded = await this.record(recordKeys.block(hash))
    if (!encoded) return undefined
    const block = decodeBlock(encoded, this.#forks)
    this.#blocks.set(cacheKey, block)
    return block
  }

  async totalDifficulty(hash: Uint8Array): Promise<bigint | undefined> {
    const encoded = await this.record(recordKeys.totalDifficulty(hash))
    return encoded && bytesToBigInt(encoded)
  }

  async receipts(hash: Uint8Array): Promise<readonly TxReceipt[] | undefined> {
    const encoded = await this.record(recordKeys.receipts(hash))
    return encoded && decodeReceipts(encoded)
  }

  async canonicalHash(number: bigint): Promise<Uint8Array | undefined> {
    return number >= 0n && number < 2n ** 64n ? this.record(recordKeys.canonical(number)) : undefined
  }

  async canonicalBlock(number: bigint): Promise<Block | undefined> {
    const hash = await this.canonicalHash(number)
    return hash && this.block(hash)
  }

  /** Returns canonical blocks from a height on, still encoded. */
  async serializedBlocks(options: { readonly from: bigint; readonly count: number }): Promise<readonly Uint8Array[]> {
    const heights = Array.from({ length: options.count }, (_, index) => options.from + BigInt(index))
    const hashes = (await this.#getMany(heights.map(recordKeys.canonical))).filter((hash) => hash !== undefined)
    return (await this.#getMany(hashes.map(recordKeys.block))).filter((block) => block !== undefined)
  }

  /** Returns the logs of the canonical blocks at these heights. */
  async logsAt(heights: readonly bigint[]): Promise<readonly BlockLogs[]> {
    const hashes = (await this.#getMany(heights.map(recordKeys.canonical))).filter((hash) => hash !== undefined)
    const [blocks, receipts] = await Promise.all([
      this.#getMany(hashes.map(recordKeys.block)),
      this.#getMany(hashes.map(recordKeys.receipts)),
    ])
    return hashes.flatMap((hash, index) => {
      const [block, blockReceipts] = [blocks[index], receipts[index]]
      return block && blockReceipts ? readBlockLogs(hash, block, blockReceipts) : []
    })
  }

  /** Returns where a transaction was last canonical. A reorg may have dropped that block since. */
  async transactionPosition(hash: Uint8Array): Promise<{ blockHash: Uint8Array; index: number } | undefined> {
    const encoded = await this.record(recordKeys.transaction(hash))
    if (!encoded) return undefined
    return { blockHash: encoded.subarray(0, 32), index: Buffer.from(encoded).readUInt32BE(32) }
  }

  /** Returns the lowest height above genesis whose state is kept, or 0 if all are. */
  async stateStart(): Promise<bigint> {
    const encoded = await this.record(recordKeys.stateStart)
    return encoded ? bytesToBigInt(encoded) : 0n
  }

  async record(key: Uint8Array): Promise<Uint8Array | undefined> {
    await this.#reopening
    return plainBytes(await read(this.#database.get(key)))
  }

  /** Returns at most `limit` keys from `first` to `last`, inclusive and in order. */
  async keysBetween(first: Uint8Array, last: Uint8Array, limit: number): Promise<readonly Uint8Array[]> {
    const keys: Uint8Array[][] = []
    try {
      await using iterator = this.#database.keys({ gte: first, lte: last, limit, highWaterMarkBytes: 2 ** 20 })
      for (let part = await iterator.nextv(keysPerRead); part.length > 0; part = await iterator.nextv(keysPerRead))
        keys.push(part)
    } catch (error) {
      throw readFailure(error)
    }
    return keys.flat()
  }

  /** Whether the record exists. Reads the database synchronously. */
  hasKey(key: Uint8Array): boolean {
    return this.#database.getSync(key) !== undefined
  }

  /** Lists all stored blocks from a height on, canonical or not, lowest first. */
  async *blocksFrom(number: bigint): AsyncIterable<{ readonly number: bigint; readonly hash: Uint8Array }> {
    const range = { gte: recordKeys.atHeight(number, new Uint8Array()), lt: Buffer.from('i') }
    await using keys = this.#database.keys(range)
    for (let key = await read(keys.next()); key !== undefined; key = await read(keys.next())) yield parseAtHeight(key)
  }

  /** Reads a state record synchronously, because a block reads thousands of nodes that are mostly in memory. */
  stateNode(hex: string): Uint8Array | undefined {
    try {
      return plainBytes(this.#database.getSync(recordKeys.state(hex)))
    } catch (error) {
      throw readFailure(error)
    }
  }

  /** Returns at most `limit` keys of state records in hex, in order, starting after `after`. */
  async stateKeysAfter(after: string, limit: number): Promise<readonly string[]> {
    const range = { gt: recordKeys.state(after), lt: Buffer.from('t'), limit }
    const keys = await read(this.#database.keys(range).all())
    return keys.map((key) => Buffer.from(key.subarray(1)).toString('hex'))
  }

  hasState(root: Uint8Array): boolean {
    return equalsBytes(root, KECCAK256_RLP) || this.stateNode(bytesToUnprefixedHex(root)) !== undefined
  }

  /** Adds a block that was just written to the cache of decoded blocks. */
  remember(block: Block): void {
    this.#blocks.set(bytesToHex(block.hash()), block)
  }

  /** Clears the cache of decoded blocks after records were removed. */
  forgetBlocks(): void {
    this.#blocks.clear()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#database.close()
  }

  /**
   * Reopens the database after a failed write, which left a partial record in LevelDB's log. LevelDB would append to
   * that log and lose everything after the partial record at the next start.
   */
  async #reopen(): Promise<void> {
    await requireSpace(this.#database.location)
    const reopened = reopenDatabase(this.#database)
    this.#reopening = reopened.catch(mayFail())
    await reopened
    this.#mustReopen = false
  }

  async #getMany(keys: Uint8Array[]): Promise<readonly (Uint8Array | undefined)[]> {
    await this.#reopening
    return (await read(this.#database.getMany(keys))).map(plainBytes)
  }
}

/** Rules and genesis file that a ledger was created with. */
export interface StoredDefinition {
  readonly rules: ConsensusRules | undefined
  readonly genesisText: string | undefined
}

/** Reads the definition of a chain, which decoding its blocks requires. Both parts are missing in a new database. */
export async function readDefinition(database: Database): Promise<StoredDefinition> {
  const [rules, genesisText] = await Promise.all(
    [recordKeys.rules, recordKeys.genesisFile].map(async (key) => {
      const text = await read(database.get(key))
      return text && Buffer.from(text).toString()
    }),
  )
  return { rules: rules === undefined ? undefined : consensusRulesSchema.parse(JSON.parse(rules)), genesisText }
}

async function read<Value>(reading: Promise<Value>): Promise<Value> {
  try {
    return await reading
  } catch (error) {
    throw readFailure(error)
  }
}

/** Returns a coded error, so that callers do not mistake it for an invalid block or transaction. */
function readFailure(cause: unknown): CodedError {
  return new CodedError('CHAIN_DATA_UNREADABLE', 'a record of the chain database cannot be read', {
    hint: 'Check the disk, then stop the node and run `windlass node check --repair` on its data directory.',
    cause,
  })
}

/** Converts a Buffer of the database, whose `slice` shares memory, to a Uint8Array, whose `slice` copies. */
function plainBytes(bytes: Uint8Array | undefined): Uint8Array | undefined {
  return bytes && new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.length)
}
