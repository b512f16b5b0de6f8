import { CodedError, isCodedError } from '@windlass/errors/coded-error'
import { z } from 'zod'
import { readBlock } from '../transactions/read-block.ts'
import type { ChainBlock } from '../transactions/transaction.ts'
import { pause, type Wait } from '../waiting/wait.ts'
import { withLogs, withTraces } from './block-effects.ts'
import { type Cursor, FollowedChain, readCursor, rememberedBlocks, writeCursor } from './cursor.ts'
import { JsonRpcClient, type RpcCall } from './json-rpc-client.ts'
import { wrongAnswer } from './rpc-answer.ts'
import type { RpcTransport } from './rpc-transport.ts'
import type { BlockSource, SourcedBlock, SourceEvents, SourceState } from './source.ts'

/** Maximum number of blocks to request at once, which limits memory while catching up. */
const batchBlocks = 16
const requestTimeoutMs = 10_000
const maxBackOffMs = 5_000
/** A node that still receives older blocks has an older head. */
const freshHeadSeconds = 15
/** Failures after which a block that no node has is given up. */
const failuresWithoutBlock = 8
/** Polls after which a block is analysed without its receipts. */
const maxPollsWithoutReceipts = 3

export interface NodeFollowerOptions {
  readonly name: string
  readonly urls: readonly string[]
  readonly pollIntervalMs: number
  /** Whether to ask for call traces, which take a node much longer than receipts. */
  readonly callTraces?: boolean | undefined
  /** See {@link JsonRpcClient}. */
  readonly connect?: (url: string) => RpcTransport
  /** File that stores the last scored block. */
  readonly cursorPath: string
  readonly now: () => number
  readonly events: SourceEvents
  readonly wait?: Wait
}

const heightSchema = z
  .string()
  .regex(/^0x[0-9a-f]+$/i)
  .transform(Number)

/** The hash identifies a block that was read before. */
const identitySchema = z.object({ hash: z.string().toLowerCase() })
const timeSchema = z.object({ timestamp: heightSchema })

/**
 * Follows a chain through JSON-RPC nodes. Starts after the last committed block or, without one, at the head.
 *
 * If the hash of the last block changes, the chain was reorganised: the follower goes back to the last common block and
 * yields the new branch with the hashes of the replaced blocks. After an error, it retries without limit, with
 * increasing delays.
 */
export class NodeFollower implements BlockSource {
  readonly kind = 'node'
  readonly name: string
  readonly #options: NodeFollowerOptions
  readonly #client: JsonRpcClient
  #chain = new FollowedChain([])
  #storedCursor: Cursor | undefined
  #genesisHash: string | undefined
  /** Nodes that do not support receipts. Their transactions have no logs. */
  readonly #withoutReceipts = new Set<string>()
  #pollsWithoutReceipts = 0
  #wasTraced = true
  /** The node whose genesis block was last checked. */
  #checkedNode: string | undefined
  #phase: 'waiting' | 'reading' | 'away' = 'waiting'
  #awaySinceMs = 0
  /** Number of consecutive failures. */
  #failures = 0
  #headHeight: number | undefined
  #lastError: SourceState['lastError']
  #lastGap: SourceState['lastGap']
  /** Nodes that serve another chain than before. If all do, the chain was recreated. */
  readonly #elsewhere = new Set<string>()

  constructor(options: NodeFollowerOptions) {
    this.name = options.name
    this.#options = options
    const { urls, connect, wait } = options
    const onFailure = (error: unknown) => this.#reportFailure(error)
    this.#client = new JsonRpcClient({ urls, timeoutMs: requestTimeoutMs, connect, onFailure, wait })
  }

  get state(): SourceState {
    const height = this.#chain.last?.height
    return {
      phase: this.#phase,
      awaySinceMs: this.#phase === 'away' ? this.#awaySinceMs : undefined,
      height,
      lagBlocks: height === undefined ? undefined : Math.max(0, (this.#headHeight ?? height) - height),
      lastError: this.#lastError,
      lastGap: this.#lastGap,
    }
  }

  async *blocks({ signal }: { readonly signal: AbortSignal }): AsyncGenerator<SourcedBlock> {
    const { cursorPath, pollIntervalMs, wait = pause } = this.#options
    using _ = this.#client
    this.#storedCursor = await readCursor(cursorPath)
    while (!signal.aborted) {
      let blocks: readonly ChainBlock[] = []
      try {
        blocks = await this.#nextBlocks(signal)
        this.#noteSuccess()
      } catch (error) {
        if (signal.aborted) return
        this.#noteFailure(error)
      }
      for (const block of blocks) {
        yield this.#sourcedBlock(block)
        if (signal.aborted) return
      }
      if (blocks.length === batchBlocks) continue
      const delayMs = Math.min(pollIntervalMs * 2 ** this.#failures, Math.max(maxBackOffMs, pollIntervalMs))
      await wait(Math.max(delayMs, this.#client.pausedMs), signal).catch(() => {})
    }
  }

  /** Reads the next blocks, at most one batch, after handling a possible reorganisation. */
  async #nextBlocks(signal: AbortSignal): Promise<ChainBlock[]> {
    await this.#checkChain(signal)
    const { last } = this.#chain
    const calls: RpcCall[] = [{ method: 'eth_blockNumber', params: [] }]
    if (last !== undefined) calls.push(blockCall(last.height, false))
    const [head, lastNow] = await this.#ask(calls, signal)
    const headHeight = this.#read(heightSchema, head, 'eth_blockNumber')
    this.#headHeight = headHeight
    if (last !== undefined && (lastNow === null || this.#identify(lastNow, last.height) !== last.hash))
      await this.#returnToChain(headHeight, signal)

    const first = this.#chain.nextHeight ?? headHeight
    const count = Math.min(batchBlocks, headHeight - first + 1)
    if (count < 1) return []
    const next = Array.from({ length: count }, (_, index) => blockCall(first + index, true))
    const answers = await this.#ask(next, signal)
    const blocks = await this.#addLogs(this.#linked(first, answers), signal)
    return this.#options.callTraces ? this.#addTraces(blocks, signal) : blocks
  }

  /** Adds the coins that contracts paid. A block that the node does not trace is analysed without them. */
  async #addTraces(blocks: readonly ChainBlock[], signal: AbortSignal): Promise<ChainBlock[]> {
    const traced: ChainBlock[] = []
    for (const block of blocks) {
      const call = { method: 'debug_traceBlockByHash', params: [block.hash, { tracer: 'callTracer' }] }
      const complete = block.transactions.length === 0 ? block : withTraces(block, (await this.read([call], signal))[0])
      if (complete === undefined && this.#wasTraced)
        this.#reportGap(`${this.#client.node} returns no call traces, so coins that contracts pay are not seen`)
      if (block.transactions.length > 0) this.#wasTraced = complete !== undefined
      traced.push(complete ?? block)
    }
    return traced
  }

  /** Returns the results of calls that may fail, such as views; `undefined` for each that does. */
  async read(calls: readonly RpcCall[], signal: AbortSignal): Promise<readonly unknown[]> {
    try {
      const results = await this.#client.batchIfKnown(calls, signal)
      if (results?.length === calls.length) return results
    } catch {
      // The next poll reports a node that is away.
      signal.throwIfAborted()
      return calls.map(() => undefined)
    }
    if (calls.length === 1) return [undefined]
    // One refused call fails the whole batch.
    const single: unknown[] = []
    for (const call of calls) single.push(...(await this.read([call], signal)))
    return single
  }

  /** Adds the logs from the receipts, if the node supports them. */
  async #addLogs(blocks: ChainBlock[], signal: AbortSignal): Promise<ChainBlock[]> {
    const filled = blocks.filter(({ transactions }) => transactions.length > 0)
    const { node } = this.#client
    if (filled.length === 0 || this.#withoutReceipts.has(node)) return blocks
    const calls = filled.map(({ hash }) => ({ method: 'eth_getBlockReceipts', params: [hash] }))
    const receipts = await this.#client.batchIfKnown(calls, signal)
    if (receipts === undefined) {
      this.#withoutReceipts.add(node)
      return blocks
    }
    const complete = new Map(filled.map((block, index) => [block, withLogs(block, receipts[index])]))
    // The block may have been reorganised, or its receipts may come a moment later. Monitors miss a block without them.
    const first = blocks.findIndex((block) => complete.has(block) && complete.get(block) === undefined)
    if (first > 0) this.#pollsWithoutReceipts = 0
    if (first >= 0 && ++this.#pollsWithoutReceipts < maxPollsWithoutReceipts)
      return blocks.slice(0, first).map((block) => complete.get(block) ?? block)
    if (first < 0) this.#pollsWithoutReceipts = 0
    else this.#reportGap(`${node} returns no receipts for block ${blocks[first]?.number}, so its logs are not seen`)
    return blocks.map((block) => complete.get(block) ?? block)
  }

  /** Parses consecutive blocks. Stops at a wrong parent hash: the chain was reorganised between the responses. */
  #linked(first: number, answers: readonly unknown[]): ChainBlock[] {
    const blocks: ChainBlock[] = []
    let parentHash = this.#chain.last?.hash
    for (const [index, json] of answers.entries()) {
      const height = first + index
      if (json === null) {
        if (index > 0) break
        throw this.#missing(height)
      }
      const block = readBlock({ json, origin: `${this.#client.node}, block ${height},` })
      if (Number(block.number) !== height) throw this.#wrongAnswer(`block ${block.number} to a request for ${height}`)
      if (parentHash !== undefined && block.parentHash !== parentHash) {
        if (index > 0) break
        throw this.#wrongAnswer(`a block ${height} that does not follow its earlier block ${height - 1}`)
      }
      blocks.push(block)
      parentHash = block.hash
    }
    return blocks
  }

  /**
   * Drops the blocks that are no longer on the chain. Keeps those above the head of the node, which may be behind; they
   * are checked when the node reaches their height.
   */
  async #returnToChain(headHeight: number, signal: AbortSignal): Promise<void> {
    const lastHeight = this.#chain.last?.height ?? 0
    if (lastHeight - headHeight > rememberedBlocks) {
      const [head] = await this.#ask([blockCall(headHeight, false)], signal)
      const { timestamp } = this.#read(timeSchema, head, `eth_getBlockByNumber of ${headHeight}`)
      const isFresh = Math.abs(this.#options.now() / 1_000 - timestamp) < freshHeadSeconds
      if (isFresh && this.#isRecreated())
        return this.#continueAtHead(`the chain was recreated after height ${lastHeight}`)
      throw new CodedError(
        'DETECT_NODE_BEHIND',
        `${this.#client.node} is at height ${headHeight}, far below the last scored block ${lastHeight}`,
        { hint: 'Wait until the node has caught up. If the chain was recreated, the detector follows the new one.' },
      )
    }
    let known = this.#chain.blocks.findLast(({ height }) => height <= headHeight)
    while (known !== undefined) {
      const [now] = await this.#ask([blockCall(known.height, false)], signal)
      if (this.#identify(now, known.height) === known.hash) return
      this.#chain.dropFrom(known.height)
      known = this.#chain.last
    }
  }

  /** Rejects a node that serves another chain. Ignores the stored cursor if it belongs to another chain. */
  async #checkChain(signal: AbortSignal): Promise<void> {
    if (this.#checkedNode === this.#client.node) return
    const [genesis] = await this.#client.batch([blockCall(0, false)], signal)
    const genesisHash = this.#identify(genesis, 0)
    if (this.#genesisHash === undefined) {
      this.#genesisHash = genesisHash
      if (this.#storedCursor?.genesisHash === genesisHash) this.#chain = new FollowedChain(this.#storedCursor.blocks)
    }
    if (this.#genesisHash !== genesisHash) {
      if (!this.#isRecreated())
        throw new CodedError(
          'DETECT_NODE_OTHER_CHAIN',
          `${this.#client.node} serves another chain: its genesis block is ${genesisHash}`,
          { hint: 'Use addresses of one chain only.' },
        )
      this.#genesisHash = genesisHash
      this.#continueAtHead('the chain was recreated with another genesis block')
    }
    this.#checkedNode = this.#client.node
  }

  /** Returns whether all nodes now serve another chain than before. */
  #isRecreated(): boolean {
    this.#elsewhere.add(this.#client.node)
    return this.#elsewhere.size === new Set(this.#options.urls.map((url) => new URL(url).host)).size
  }

  #continueAtHead(reason: string): void {
    this.#chain = new FollowedChain([])
    this.#reportGap(`continued at the head: ${reason}`)
  }

  #reportGap(message: string): void {
    this.#lastGap = { message, atMs: this.#options.now() }
    this.#options.events.onGap(this.name, message)
  }

  /** Nodes delete old blocks. A block that stays missing is skipped. */
  #missing(height: number): CodedError {
    if (this.#failures >= failuresWithoutBlock) this.#continueAtHead(`no node has block ${height}`)
    return this.#wrongAnswer(`that it has no block ${height}`)
  }

  async #ask(calls: readonly RpcCall[], signal: AbortSignal): Promise<unknown[]> {
    const results = await this.#client.batch(calls, signal)
    // The client may have switched to another node.
    await this.#checkChain(signal)
    return results
  }

  #identify(json: unknown, height: number): string {
    return this.#read(identitySchema, json, `eth_getBlockByNumber of ${height}`).hash
  }

  #read<Value>(schema: z.ZodType<Value>, json: unknown, what: string): Value {
    const result = schema.safeParse(json)
    if (result.success) return result.data
    throw this.#wrongAnswer(`${JSON.stringify(json)?.slice(0, 80)} to ${what}`)
  }

  #wrongAnswer(what: string): CodedError {
    return wrongAnswer(this.#client.node, what)
  }

  #sourcedBlock(block: ChainBlock): SourcedBlock {
    const dropped = this.#chain.extend({ height: Number(block.number), hash: block.hash })
    const position = { genesisHash: this.#genesisHash ?? '', blocks: [...this.#chain.blocks] }
    return { block, dropped, commit: () => writeCursor(this.#options.cursorPath, position) }
  }

  #noteSuccess(): void {
    this.#phase = 'reading'
    this.#elsewhere.clear()
    if (this.#failures > 0) this.#options.events.onRecovery(this.name)
    this.#failures = 0
  }

  #noteFailure(error: unknown): void {
    if (this.#phase !== 'away') this.#awaySinceMs = this.#options.now()
    this.#phase = 'away'
    this.#lastError = { error, atMs: this.#options.now() }
    this.#checkedNode = undefined
    // For DETECT_NODE_AWAY, the client has already reported each node and switched to the next.
    if (!isCodedError(error, 'DETECT_NODE_AWAY')) {
      this.#reportFailure(error)
      this.#client.switchNode()
    }
    this.#failures++
  }

  #reportFailure(error: unknown): void {
    this.#options.events.onFailure(this.name, error, { isRepeated: this.#failures > 0 })
  }
}

function blockCall(height: number, full: boolean): RpcCall {
  return { method: 'eth_getBlockByNumber', params: [`0x${height.toString(16)}`, full] }
}
