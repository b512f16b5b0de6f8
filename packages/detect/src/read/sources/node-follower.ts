import { CodedError, isCodedError } from '@windlass/errors/coded-error'
import { describeError } from '@windlass/errors/describe-error'
import { mayFail } from '@windlass/errors/may-fail'
import { publicChains } from '../transactions/public-chains.ts'
import { readBlock } from '../transactions/read-block.ts'
import type { ChainBlock } from '../transactions/transaction.ts'
import { pause } from '../waiting/wait.ts'
import { blockCall, hashIn, headCall, headHeightIn, linkedBlocks, timestampIn } from './block-answers.ts'
import { BlockReader, type ReadBlock } from './block-reader.ts'
import { BlockRetries } from './block-retries.ts'
import {
  type ChainIdentity,
  identityIn,
  identityText,
  isSameChain,
  otherChain,
  readIdentity,
} from './chain-identity.ts'
import { Coverage } from './coverage.ts'
import { type Cursor, FollowedChain, readCursor, rememberedBlocks, writeCursor } from './cursor.ts'
import type { NodeFollowerOptions } from './follower-options.ts'
import { GapFiller } from './gap-filler.ts'
import { HeadChecks } from './head-checks.ts'
import { HeadProgress } from './head-progress.ts'
import { JsonRpcClient, type RpcCall, requestTimeoutMs } from './json-rpc-client.ts'
import { Lateness } from './lateness.ts'
import { clientOf, firstHead, type NodeAccess } from './node-access.ts'
import { batchBlocks } from './past-blocks.ts'
import type { BlockSource, SourcedBlock, SourceState } from './source.ts'

const maxBackOffMs = 5_000
/** A node that still receives older blocks has an older head. */
const freshHeadSeconds = 15
/** Monitors count as blind if reading has failed for longer than a restart of a node takes. */
const toleratedMs = 10_000

/**
 * Follows a chain through JSON-RPC nodes. Starts after the last committed block or, without one, at the head.
 *
 * If the hash of the last block changes, the chain was reorganised: the follower goes back to the last common block and
 * yields the new branch with the hashes of the replaced blocks. After an error, it retries without limit, with
 * increasing delays. Only a block that stays unreadable while the node answers is given up, and reported.
 */
export class NodeFollower implements BlockSource {
  readonly kind = 'node'
  readonly name: string
  readonly gapFiller: GapFiller | undefined
  readonly access: NodeAccess
  readonly #options: NodeFollowerOptions
  readonly #client: JsonRpcClient
  #chain = new FollowedChain([])
  #storedCursor: Cursor | undefined
  #identity: ChainIdentity | undefined
  #start: { readonly identity: ChainIdentity; readonly headHeight: number } | undefined
  /** The node that was last read without a failure. */
  #goodUrl: string | undefined
  readonly #lateness = new Lateness()
  readonly #reader: BlockReader
  readonly #coverage: Coverage
  readonly #retries = new BlockRetries()
  readonly #head = new HeadProgress()
  readonly #headChecks: HeadChecks
  /** The trouble lasts from a failure until reading works again. */
  #trouble: { readonly sinceMs: number; readonly reason: string; readonly fromHeight: number | undefined } | undefined
  #isLastUnread = false
  #lastBlockSeconds: number | undefined
  /** The node whose genesis block was last checked. */
  #checkedNode: string | undefined
  #phase: 'waiting' | 'reading' | 'away' = 'waiting'
  #awaySinceMs = 0
  /** Number of consecutive failures. */
  #failures = 0
  #lastError: SourceState['lastError']
  #losses: SourceState['losses']
  /** Nodes that serve another chain than before. If all do, the chain was recreated. */
  readonly #elsewhere = new Set<string>()
  /** Whether the chain was recreated, and none of its blocks has been yielded yet. */
  #isChainNew = false

  constructor(options: NodeFollowerOptions) {
    this.name = options.name
    this.#options = options
    this.access = options
    this.#chain.nextHeight = options.firstHeight
    const { urls, connect, wait, cursorPath, monitors, callTraces, suspects } = options
    const onFailure = (error: unknown) => this.#reportFailure(error)
    this.#client = new JsonRpcClient({ urls, timeoutMs: requestTimeoutMs, connect, onFailure, wait })
    this.#headChecks = new HeadChecks({ client: this.#client, head: this.#head, now: options.now })
    this.#coverage = new Coverage(cursorPath && `${cursorPath}.coverage`, urls)
    const onGap = (message: string) => this.#reportGap(message)
    this.#reader = new BlockReader({
      client: this.#client,
      coverage: this.#coverage,
      monitors,
      callTraces,
      suspects,
      onGap,
    })
    const openClient = () => (this.#goodUrl === undefined ? undefined : clientOf(this.#goodUrl, options))
    const shared = { ...options, coverage: this.#coverage, callTraces, wait, openClient }
    this.gapFiller = options.gapMonitors && new GapFiller({ ...shared, monitors: options.gapMonitors })
  }

  /** The chain that the nodes serve, once one has answered. */
  get identity(): ChainIdentity | undefined {
    return this.#identity
  }

  get state(): SourceState {
    const height = this.#chain.last?.height ?? this.#resumedHeight
    const { monitors, now } = this.#options
    const late = this.#lateness.judge(now(), publicChains.has(this.#reader.chainId ?? 0))
    return {
      phase: this.#phase,
      awaySinceMs: this.#phase === 'away' ? this.#awaySinceMs : undefined,
      height,
      lagBlocks: height === undefined ? undefined : Math.max(0, (this.#head.height ?? height) - height),
      lastError: this.#lastError,
      losses: this.#losses,
      blind: monitors && (this.#blindness() ?? late),
      late: monitors ? undefined : late?.reason,
      blockAgeSeconds: this.#lateness.ageSeconds(now()),
      gaps: this.gapFiller && this.#coverage.gaps.length > 0 ? this.#coverage.gaps : undefined,
      unreadBlocks: this.#coverage.unread.length > 0 ? [...this.#coverage.unread] : undefined,
    }
  }

  /** Where an earlier run stopped, as long as no node has answered. A restart during an outage is no wrong configuration. */
  get #resumedHeight(): number | undefined {
    return this.#identity === undefined && this.#coverage.wasRead
      ? this.#storedCursor?.blocks.at(-1)?.height
      : undefined
  }

  #blindness(): SourceState['blind'] {
    const nowMs = this.#options.now()
    if (this.#trouble !== undefined && nowMs - this.#trouble.sinceMs > toleratedMs) return this.#trouble
    const sinceMs = this.#head.frozenSinceMs(nowMs, publicChains.has(this.#reader.chainId ?? 0))
    if (sinceMs === undefined) return undefined
    return { sinceMs, reason: `no node has a block after ${this.#head.height}`, fromHeight: this.#chain.nextHeight }
  }

  async *blocks({ signal }: { readonly signal: AbortSignal }): AsyncGenerator<SourcedBlock> {
    const { cursorPath, pollIntervalMs, wait = pause } = this.#options
    using _ = this.#client
    this.#storedCursor = cursorPath === undefined ? undefined : await readCursor(cursorPath)
    await this.#coverage.load()
    while (!signal.aborted) {
      let isHeadRead = false
      try {
        const headHeight = await this.#readHead(signal)
        isHeadRead = true
        yield* this.#readBlocks(headHeight, signal)
        if ((this.#chain.nextHeight ?? 0) <= headHeight) continue
        if (await this.#headChecks.leaveIfBehind(headHeight, signal)) continue
      } catch (error) {
        if (signal.aborted) return
        this.#noteFailure(error)
        // Every node is asked for a block before the follower waits.
        if (isHeadRead && ++this.#retries.failures % this.#options.urls.length !== 0) continue
      }
      const failures = Math.max(this.#failures, Math.floor(this.#retries.failures / this.#options.urls.length))
      const delayMs = Math.min(pollIntervalMs * 2 ** failures, Math.max(maxBackOffMs, pollIntervalMs))
      if (isHeadRead && this.#retries.failures > 0) this.#retries.noteWait(this.#head.height ?? 0, delayMs)
      await wait(Math.max(delayMs, this.#client.pausedMs), signal).catch(mayFail())
    }
  }

  async noteStart(signal: AbortSignal): Promise<void> {
    const isWanted = () => this.#phase === 'waiting'
    this.#start = await firstHead({ ...this.#options, isWanted }, signal)
  }

  sentBy(address: string, height: number, signal: AbortSignal): Promise<number | undefined> {
    return this.#reader.sentBy(address, height, signal)
  }

  /** Returns the height of the head, after handling a possible reorganisation. */
  async #readHead(signal: AbortSignal): Promise<number> {
    await this.#checkChain(signal)
    const { last } = this.#chain
    const [head, lastNow] = await this.#ask(last ? [headCall, blockCall(last.height, false)] : [headCall], signal)
    const headHeight = headHeightIn(this.#client.node, head)
    const hasFallen = headHeight < (this.#head.height ?? 0)
    this.#head.note(headHeight, this.#options.now())
    if (last !== undefined && (lastNow === null || hashIn(this.#client.node, lastNow, last.height) !== last.hash)) {
      // A dev node can replace its chain without closing a connection.
      if (hasFallen || lastNow !== null) this.#checkedNode = undefined
      await this.#checkChain(signal)
      if (!this.#isChainNew) await this.#returnToChain(headHeight, signal)
    }
    return this.#options.monitors === undefined ? headHeight : this.#headChecks.confirm(headHeight, signal)
  }

  /** Yields the next blocks, at most one batch. */
  async *#readBlocks(headHeight: number, signal: AbortSignal): AsyncGenerator<SourcedBlock> {
    this.#chain.nextHeight = await this.#chooseNext(headHeight, signal)
    const blocks = await this.#fetch(this.#chain.nextHeight, headHeight, signal)
    this.#noteSuccess()
    await this.#reader.prefetch(blocks, signal)
    for (const block of blocks) {
      const height = Number(block.number)
      const attempt = { ...this.#retries.attemptAt(height), isHead: height === headHeight }
      const read = await this.#reader.read(block, attempt, signal)
      this.#noteBlock(height, read)
      this.#lastBlockSeconds = Number(block.timestampSeconds)
      this.#lateness.noteBlock({ height, atSeconds: this.#lastBlockSeconds }, headHeight, this.#options.now())
      yield this.#sourcedBlock(read)
      signal.throwIfAborted()
    }
  }

  /** Returns the height to read next. Far behind, that is near the head, and the blocks between are left to the gap filler. */
  async #chooseNext(headHeight: number, signal: AbortSignal): Promise<number> {
    if (this.#isChainNew && this.#chain.nextHeight === undefined) this.#enterNewChain(headHeight)
    const start = this.#start && isSameChain(this.#start.identity, this.#identity ?? {}) ? this.#start : undefined
    const from = this.#chain.nextHeight ?? Math.min(headHeight, start?.headHeight ?? headHeight)
    if (!this.#lateness.isFarBehind(headHeight - from, this.#options.now())) return from
    const to = headHeight - 2 * batchBlocks
    return (await this.gapFiller?.takeOver({ from, to }, this.#client, signal)) ? to + 1 : from
  }

  /** Fetches blocks from `first` on. Skips that one if it stays missing or invalid while the head can be read. */
  async #fetch(first: number, headHeight: number, signal: AbortSignal): Promise<ChainBlock[]> {
    const { isLast } = this.#retries.attemptAt(first)
    // One bad block must not fail the request for the others again.
    const count = Math.min(isLast || this.#retries.failures > 0 ? 1 : batchBlocks, headHeight - first + 1)
    if (count < 1) return []
    try {
      const calls = Array.from({ length: count }, (_, index) => blockCall(first + index, true))
      const answers = await this.#ask(calls, signal)
      return linkedBlocks(this.#client.node, answers, { first, last: this.#chain.last })
    } catch (error) {
      if (!isLast || first === headHeight) throw error
      const [json] = await this.#ask([blockCall(headHeight, true)], signal)
      readBlock({ json, origin: `${this.#client.node}, block ${headHeight},` })
      this.#noteBlock(first, { unread: describeError(error).message })
      this.#chain.nextHeight = first + 1
      return []
    }
  }

  /**
   * Drops the blocks that are no longer on the chain. Keeps those above the head of the node, which may be behind; they
   * are checked when the node reaches their height.
   */
  async #returnToChain(headHeight: number, signal: AbortSignal): Promise<void> {
    const lastHeight = this.#chain.last?.height ?? 0
    let known = this.#chain.blocks.findLast(({ height }) => height <= headHeight)
    const isFar = lastHeight - headHeight > rememberedBlocks
    if (isFar || known === undefined) {
      const [head] = await this.#ask([blockCall(headHeight, false)], signal)
      const timestamp = timestampIn(this.#client.node, head, headHeight)
      // A node that is merely behind has no block that is younger than the last one read.
      if (!isFar && timestamp <= (this.#lastBlockSeconds ?? timestamp)) return
      const isFresh = Math.abs(this.#options.now() / 1_000 - timestamp) < freshHeadSeconds
      if (isFresh && this.#isRecreated()) return this.#forgetChain()
      throw new CodedError(
        'DETECT_NODE_BEHIND',
        `${this.#client.node} is at height ${headHeight}, far below the last scored block ${lastHeight}`,
        { hint: 'Wait until the node has caught up. If the chain was recreated, the detector follows the new one.' },
      )
    }
    while (known !== undefined) {
      const [now] = await this.#ask([blockCall(known.height, false)], signal)
      if (hashIn(this.#client.node, now, known.height) === known.hash) return
      this.#chain.dropFrom(known.height)
      known = this.#chain.last
    }
  }

  /** Rejects a node that serves another chain. Ignores the stored cursor if it belongs to another chain. */
  async #checkChain(signal: AbortSignal): Promise<void> {
    if (this.#checkedNode === this.#client.node) return
    const identity = await readIdentity(this.#client, this.#options.chainId, signal)
    if (this.#identity === undefined) {
      this.#identity = identity
      const stored = this.#storedCursor
      if (stored && isSameChain(identityIn(stored.genesisHash), identity))
        this.#chain = new FollowedChain(stored.blocks)
      else if (stored) {
        this.#coverage.gaps = []
        this.#isChainNew = true
      }
    }
    if (!isSameChain(this.#identity, identity)) {
      if (!this.#isRecreated()) throw otherChain(this.#client.node, identity)
      this.#identity = identity
      this.#forgetChain()
    }
    this.#checkedNode = this.#client.node
  }

  /** Returns whether all nodes now serve another chain than before. */
  #isRecreated(): boolean {
    this.#elsewhere.add(this.#client.node)
    return this.#elsewhere.size === new Set(this.#options.urls.map((url) => new URL(url).host)).size
  }

  #forgetChain(): void {
    this.#chain = new FollowedChain([])
    this.#reader.chainId = undefined
    this.#start = undefined
    this.#coverage.gaps = []
    this.#isChainNew = true
  }

  /** Reads a short chain whole, as after the reset of a dev chain. A longer one is read from its head. */
  #enterNewChain(headHeight: number): void {
    // A detector that has just started may have been given another network, which is no loss.
    const wasFollowing = this.#lastBlockSeconds !== undefined
    if (headHeight <= rememberedBlocks) this.#chain.nextHeight = 0
    else if (wasFollowing)
      this.#reportGap(
        'continued at the head: the chain was recreated; earlier blocks raise no alert: use `windlass scan FROM..TO`',
      )
  }

  #reportGap(message: string): void {
    this.#losses = [{ message, atMs: this.#options.now() }]
    this.#options.events.onGap(this.name, message)
  }

  async #ask(calls: readonly RpcCall[], signal: AbortSignal): Promise<unknown[]> {
    const results = await this.#client.batch(calls, signal)
    // The client may have switched to another node.
    await this.#checkChain(signal)
    return results
  }

  #sourcedBlock({ block, subjects, blockSubject }: ReadBlock): SourcedBlock {
    const dropped = this.#chain.extend({ height: Number(block.number), hash: block.hash })
    const position = { genesisHash: identityText(this.#identity ?? {}), blocks: [...this.#chain.blocks] }
    const commit = async () => {
      await this.#coverage.save()
      if (this.#options.cursorPath !== undefined) await writeCursor(this.#options.cursorPath, position)
    }
    const newChain = this.#isChainNew ? this.#identity : undefined
    this.#isChainNew = false
    return { block, subjects, blockSubject, dropped, newChain, commit }
  }

  #noteBlock(height: number, { unread, isEstimated }: Pick<ReadBlock, 'unread' | 'isEstimated'>): void {
    this.#isLastUnread = unread !== undefined && !isEstimated
    this.#retries.noteBlock(height, !this.#isLastUnread)
    this.#noteTrouble(this.#isLastUnread ? unread : undefined)
    if (unread === undefined) return
    this.#coverage.addUnread(height, unread, this.#options.now())
    this.#options.events.onUnread(this.name, height, unread)
  }

  #noteTrouble(reason: string | undefined): void {
    const nextHeight = this.#resumedHeight === undefined ? this.#chain.nextHeight : this.#resumedHeight + 1
    const { sinceMs = this.#options.now(), fromHeight = nextHeight } = this.#trouble ?? {}
    this.#trouble = reason === undefined ? undefined : { sinceMs, fromHeight, reason }
  }

  #noteSuccess(): void {
    this.#phase = 'reading'
    this.#goodUrl = this.#client.url
    this.#elsewhere.clear()
    if (this.#retries.failures === 0 && !this.#isLastUnread) this.#noteTrouble(undefined)
    if (this.#failures > 0) this.#options.events.onRecovery(this.name)
    this.#failures = 0
  }

  #noteFailure(error: unknown): void {
    this.#noteTrouble(describeError(error).message)
    if (isCodedError(error, 'DETECT_BLOCK_INCOMPLETE')) {
      const { monitors, events } = this.#options
      if (monitors !== undefined) events.onFailure(this.name, error, { isRepeated: this.#retries.failures > 0 })
      this.#client.switchNode()
      return
    }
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
