import { setImmediate as nextTurn } from 'node:timers/promises'
import { describeError } from '@windlass/errors/describe-error'
import { mayFail } from '@windlass/errors/may-fail'
import type { Logger } from '@windlass/service/logger'
import { BlockFiles } from '../../read/sources/block-files.ts'
import { type Source, type SourcedBlock, workOf } from '../../read/sources/source.ts'
import { chainText } from '../../read/transactions/public-chains.ts'
import type { Block } from '../../read/transactions/transaction.ts'
import { pause } from '../../read/waiting/wait.ts'
import type { ChainAnalysis } from '../chain-analysis.ts'

const checkEveryMs = 1_000
/** The first reading of a file waits this long for nodes to name their chains, which saves a second reading. */
const nodePatience = { attempts: 60, pauseMs: 50 }
const ethereumId = 1

interface SeedFile {
  readonly source: BlockFiles
  /** The digest and the chain are known from its first transaction on. */
  known?: { readonly digest: string; readonly chainId: number | undefined }
  problem?: string
}

export interface SeederOptions {
  /** All sources, including those that are only used for training. */
  readonly sources: readonly Source[]
  /** The sources that are scored. */
  readonly readSources: readonly Source[]
  readonly analyses: ReadonlyMap<Source, ChainAnalysis>
  readonly logger: Logger
}

/** Adds the user's files to the histories of the live sources of their chain, while those sources are read. */
export class Seeder {
  readonly #options: SeederOptions
  readonly #live: readonly Source[]
  readonly #files: readonly SeedFile[]

  constructor(options: SeederOptions) {
    this.#options = options
    this.#live = options.readSources.filter((source) => source.kind !== 'blocks' && workOf(source) !== 'scoring')
    const files = options.sources.filter((source) => source instanceof BlockFiles).filter(({ isBundled }) => !isBundled)
    this.#files = this.#live.length === 0 ? [] : files.map((source) => ({ source }))
  }

  /** Whether a history still lacks rows of a file. */
  get isSeeding(): boolean {
    return this.#files.some((file) => this.#isDue(file))
  }

  /** Says for each file which histories contain it, or why none does. */
  get notes(): string[] {
    return this.#files.map((file) => {
      const { source, known, problem } = file
      if (problem !== undefined) return `${source.name} was not added to the history completely: ${problem}`
      if (this.#isDue(file)) return `${source.name} is being added to the history`
      const seeded = this.#live.filter((live) => this.#options.analyses.get(live)?.hasFile(known?.digest ?? ''))
      if (seeded.length > 0)
        return `${source.name} is part of the history of ${seeded.map(({ name }) => name).join(' and ')}`
      if (this.#live.some((live) => this.#chainOf(live) === undefined))
        return `${source.name} is added to the history once a live source shows that it has the same chain`
      return known?.chainId === undefined
        ? `${source.name} is part of no history, because the sources have several chains; give it a column chain_id`
        : `${source.name} is part of no history, because no live source follows ${chainText(known.chainId)}`
    })
  }

  /** Returns whether a source is a file that supplies the history of a live source, or may do so once that names its chain. */
  isHistory(name: string): boolean {
    const file = this.#files.find(({ source }) => source.name === name)
    const maySupply = (live: Source) => this.#chainOf(live) === undefined || this.#belongsTo(file?.known?.chainId, live)
    return file !== undefined && this.#live.some(maySupply)
  }

  /** Passes on the blocks of a source. If it is a file, adds them to the histories that lack it. */
  alongside(source: Source, blocks: AsyncIterable<SourcedBlock>, signal: AbortSignal): AsyncIterable<SourcedBlock> {
    const file = this.#files.find((one) => one.source === source)
    return file === undefined ? blocks : this.#seed(file, blocks, signal)
  }

  /** Reads a file again whenever a history lacks it, as after a rebalance or a reset of the chain, until `signal` aborts. */
  async keepSeeded(signal: AbortSignal): Promise<void> {
    while (this.#files.length > 0 && !signal.aborted) {
      for (const file of this.#files)
        try {
          if (!this.#isDue(file)) continue
          for await (const _ of this.#seed(file, file.source.reopened().blocks({ signal }), signal)) {
            if (!this.#isDue(file)) break
            await nextTurn()
          }
        } catch (error) {
          if (!signal.aborted)
            this.#options.logger.error({ err: error, source: file.source.name }, 'cannot add the file to the history')
        }
      await pause(checkEveryMs, signal).catch(mayFail())
    }
  }

  async *#seed(file: SeedFile, blocks: AsyncIterable<SourcedBlock>, signal: AbortSignal): AsyncGenerator<SourcedBlock> {
    let pass: SeedingPass | undefined
    try {
      for await (const sourced of blocks) {
        if (sourced.block.transactions.length > 0) pass ??= await this.#startPass(file, sourced.block, signal)
        pass?.add(sourced.block)
        yield sourced
      }
    } catch (error) {
      file.problem = describeError(error).message
      throw error
    }
    if (pass === undefined) file.problem = 'it contains no transactions'
    if (!signal.aborted) pass?.finish()
  }

  async #startPass(file: SeedFile, first: Block, signal: AbortSignal): Promise<SeedingPass> {
    const isWaiting = ({ kind, state }: Source) => kind === 'node' && state.phase === 'waiting'
    for (let attempt = 0; attempt < nodePatience.attempts && this.#live.some(isWaiting); attempt++)
      await pause(nodePatience.pauseMs, signal)
    const chainId = first.transactions.find((transaction) => transaction.chainId !== undefined)?.chainId
    const digest = await file.source.digest(signal)
    const attacks = await file.source.attackHashes(signal)
    file.known = { digest, chainId }
    const targets = this.#lacking(file).map((target) => ({ ...target, generation: target.analysis.generation }))
    // A history that was replaced or reverted meanwhile has lost rows, and gets another pass.
    const intact = () => targets.filter(({ analysis, generation }) => analysis.generation === generation)
    let added = 0
    return {
      add: ({ transactions }) => {
        for (const { analysis, live } of intact()) {
          const id = this.#chainOf(live)?.id
          const liveId = id ?? ethereumId
          // A row without a chain ID gets the prices of the history that it joins.
          for (const transaction of transactions)
            if ((transaction.chainId ?? liveId) === liveId)
              added += Number(
                analysis.seed({ ...transaction, chainId: transaction.chainId ?? id }, attacks.has(transaction.hash)),
              )
        }
      },
      finish: () => {
        for (const { analysis } of intact()) analysis.addFile(digest)
        if (intact().length > 0)
          this.#options.logger.info({ source: file.source.name, transactions: added }, 'added the file to the history')
      },
    }
  }

  #isDue(file: SeedFile): boolean {
    return file.problem === undefined && (file.known === undefined || this.#lacking(file).length > 0)
  }

  /** Returns the histories of a file's chain that do not contain all of it. */
  #lacking({ known }: SeedFile): { readonly live: Source; readonly analysis: ChainAnalysis }[] {
    return this.#live.flatMap((live) => {
      const analysis = this.#options.analyses.get(live)
      if (known === undefined || !analysis?.isResumed || analysis.hasFile(known.digest)) return []
      return this.#belongsTo(known.chainId, live) ? [{ live, analysis }] : []
    })
  }

  /** A file that names no chain belongs to the chain of the live sources, if they have only one. */
  #belongsTo(chainId: number | undefined, live: Source): boolean {
    if (chainId === undefined && this.#live.length === 1)
      return live.kind !== 'node' || this.#chainOf(live) !== undefined
    const idOf = (source: Source) => this.#chainOf(source) && (this.#chainOf(source)?.id ?? ethereumId)
    if (chainId !== undefined) return chainId === idOf(live)
    return idOf(live) !== undefined && this.#live.every((other) => idOf(other) === idOf(live))
  }

  #chainOf(live: Source): ChainAnalysis['chain'] {
    return this.#options.analyses.get(live)?.chain
  }
}

/** One reading of a file. */
interface SeedingPass {
  add(block: Block): void
  /** Notes in the histories that they contain the whole file. */
  finish(): void
}
