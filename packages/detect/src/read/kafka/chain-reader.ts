import type { FeatureSubject } from '../features/feature-subject.ts'
import type { SourcePosition } from '../sources/source.ts'
import { type AssembledBlock, BlockAssembler, type Disorder } from './block-assembler.ts'
import { MessageOrder } from './message-order.ts'
import { formatOffsets, type Offsets, parseOffsets } from './offsets.ts'
import type { PartitionFetcher } from './partition-fetcher.ts'
import { type ReadMessage, subjectsIn, withContent } from './read-message.ts'

/** A batch ends with the block in which it reaches this size. */
const batchMessages = 1_000

/** Messages that are committed together, and their transactions. */
export interface ReadBatch {
  readonly messages: readonly ReadMessage[]
  readonly parts: readonly ChainPart[]
  /** Transactions that the rules analysed before `parallelScoring` was switched off, and that scoring had not reached. */
  readonly scoreOnly: readonly FeatureSubject[]
}

/** Reads all partitions of a topic in the order of the chain, and leaves out what the history already contains. */
export class ChainReader {
  readonly #fetcher: PartitionFetcher
  readonly #order: MessageOrder
  readonly #assembler = new BlockAssembler()
  readonly #chain: TopicChain
  readonly #offsets: Map<number, bigint>
  readonly #ruleOffsets: Offsets

  /** @param start The position that the history covers. */
  constructor(fetcher: PartitionFetcher, start: SourcePosition | undefined) {
    this.#fetcher = fetcher
    this.#order = new MessageOrder([...fetcher.position.keys()].sort((one, other) => one - other))
    this.#chain = new TopicChain(start?.blocks)
    this.#offsets = parseOffsets(start?.offsets)
    this.#ruleOffsets = parseOffsets(start?.ruleOffsets)
  }

  /** The position after the last batch. */
  get position(): SourcePosition {
    const { blocks } = this.#chain
    const ahead = [...this.#ruleOffsets].filter(([partition, offset]) => offset > (this.#offsets.get(partition) ?? 0n))
    const ruleOffsets = ahead.length > 0 ? formatOffsets(new Map(ahead)) : undefined
    return { offsets: formatOffsets(this.#offsets), ruleOffsets, blocks: blocks.length > 0 ? blocks : undefined }
  }

  /** Returns the next complete blocks, after at most one fetch. The batch may be empty. */
  async next(): Promise<ReadBatch> {
    const buffered = this.#take()
    if (buffered.messages.length > 0) return buffered
    const fetched = await this.#fetcher.fetch(this.#order.wanted)
    this.#order.add(fetched.messages.map(withContent), fetched)
    return this.#take()
  }

  takeDisorder(): Disorder {
    return this.#assembler.takeDisorder()
  }

  #take(): ReadBatch {
    const messages: ReadMessage[] = []
    const blocks: AssembledBlock[] = []
    const analysed: ReadMessage[] = []
    while (messages.length < batchMessages) {
      const taken = this.#order.take()
      if (taken.length === 0) break
      const unknown: ReadMessage[] = []
      for (const read of taken) {
        const { partition, offset } = read.message
        messages.push(read)
        if (offset < (this.#offsets.get(partition) ?? 0n)) continue
        this.#offsets.set(partition, offset + 1n)
        if (offset < (this.#ruleOffsets.get(partition) ?? 0n)) analysed.push(read)
        else unknown.push(read)
      }
      blocks.push(...this.#assembler.assemble(unknown))
    }
    return { messages, parts: chainParts(blocks, this.#chain), scoreOnly: subjectsIn(analysed) }
  }
}

/** Transactions that extend the chain, optionally after replacing its last blocks. */
interface ChainPart {
  readonly subjects: FeatureSubject[]
  /** Hashes of the blocks that these transactions replace. */
  readonly dropped: readonly string[]
  /** Blocks above this height are replaced. */
  readonly replacesAbove?: number | undefined
}

/** Adds blocks to the chain, and returns their transactions in at least one part. Each reorganisation starts another. */
function chainParts(blocks: readonly AssembledBlock[], chain: TopicChain): ChainPart[] {
  let part: ChainPart = { subjects: [], dropped: [] }
  const parts = [part]
  for (const { height, hash, sinceMs, subjects } of blocks) {
    const placement = hash === undefined || height < 0 ? undefined : chain.place({ height, hash, sinceMs })
    if (placement?.kind === 'outdated') continue
    if (placement?.kind === 'reorganised') {
      part = { subjects: [], dropped: placement.dropped, replacesAbove: height - 1 }
      parts.push(part)
    }
    for (const subject of subjects) part.subjects.push(subject)
  }
  return parts
}

/** The number of blocks that the history of a chain can undo. */
const rememberedBlocks = 128
const rememberedHashes = 4 * rememberedBlocks

/** A block with the timestamp of its first message. */
interface KnownBlock {
  readonly height: number
  readonly hash: string
  readonly sinceMs: number
}

/** The effect of a transaction on the chain in its topic. */
type Placement =
  | { readonly kind: 'part' }
  /** Its block was removed from the chain before the message was read. */
  | { readonly kind: 'outdated' }
  /** Its block replaces the blocks from its height on. */
  | { readonly kind: 'reorganised'; readonly dropped: readonly string[] }

const part: Placement = { kind: 'part' }
const outdated: Placement = { kind: 'outdated' }

/**
 * Tracks the latest blocks of the transactions in a topic, if these include the block hash.
 *
 * After a reorganisation, producers send the replaced heights again. Partitions are read at different speeds, so
 * transactions of the old branch may arrive after those of the new one; message timestamps show the order.
 */
export class TopicChain {
  /** Lowest first. Never mutated, because positions refer to it. */
  #blocks: readonly KnownBlock[]
  /** Times at which blocks were removed from the chain, by hash. */
  readonly #removed = new Map<string, number>()

  constructor(blocks: readonly KnownBlock[] = []) {
    this.#blocks = blocks
  }

  get blocks(): readonly KnownBlock[] {
    return this.#blocks
  }

  /** Adds the block of a transaction. */
  place(block: KnownBlock): Placement {
    const { height, hash, sinceMs } = block
    const last = this.#blocks.at(-1)
    if (last?.hash === hash) return part
    const leftAtMs = this.#removed.get(hash)
    if (leftAtMs !== undefined && sinceMs <= leftAtMs) return outdated
    const index = this.#blocks.findLastIndex((known) => known.height <= height)
    const known = this.#blocks[index]
    if (known?.height !== height) {
      // A block below all known ones is accepted without being recorded.
      if (index >= 0 || this.#blocks.length === 0)
        this.#blocks = this.#blocks.toSpliced(index + 1, 0, block).slice(-rememberedBlocks)
      return part
    }
    if (known.hash === hash) return part
    if (sinceMs < known.sinceMs) {
      this.#remove(hash, known.sinceMs)
      return outdated
    }
    const dropped = this.#blocks.slice(index).map((former) => former.hash)
    for (const former of dropped) this.#remove(former, sinceMs)
    this.#removed.delete(hash)
    this.#blocks = [...this.#blocks.slice(0, index), block]
    return { kind: 'reorganised', dropped }
  }

  #remove(hash: string, atMs: number): void {
    this.#removed.set(hash, atMs)
    const [oldest] = this.#removed.keys()
    if (this.#removed.size > rememberedHashes && oldest !== undefined) this.#removed.delete(oldest)
  }
}
