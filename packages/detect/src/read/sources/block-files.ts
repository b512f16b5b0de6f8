import { createHash } from 'node:crypto'
import { open, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { CodedError } from '@windlass/errors/coded-error'
import { includedData } from '../included-data.ts'
import { ExportContext, type ExportOptions } from '../tables/export-context.ts'
import { missingTimeHint } from '../tables/join-blocks.ts'
import { isAttackLabel, labelNames } from '../tables/label-column.ts'
import { type BlockPaths, findBlockPaths } from './block-paths.ts'
import { ExportReader, mayHoldTransfers, unreadable } from './exports/export-reader.ts'
import { readRecords } from './exports/read-records.ts'
import type { BlockSource, SourcedBlock, SourceEvents, SourceState } from './source.ts'

/** Special path for the sample of mainnet blocks that ships with the detector. */
export const sampleName = 'mainnet-sample'
/** Special path for the real theft that ships with the detector. */
export const theftSampleName = 'nomad-sample'
const samplePaths = new Map([
  [sampleName, fileURLToPath(new URL(sampleName, includedData))],
  [theftSampleName, fileURLToPath(new URL(`${theftSampleName}/transactions.jsonl.gz`, includedData))],
])

export interface BlockFilesOptions extends Omit<ExportOptions, 'onDamagedRow'> {
  readonly path: string
  readonly name: string
  /** Whether a note for each table says which column was read as what. */
  readonly reportsColumns?: boolean | undefined
  /** Whether damaged rows are skipped and named in the state, instead of ending the reading. */
  readonly skipsDamagedRows?: boolean
  readonly events?: Pick<SourceEvents, 'onSkippedFiles'>
}

/**
 * Reads blocks from a file or from the files of a directory, in the order of the numbers in their names. Files contain
 * blocks in JSON-RPC format or exported tables, which are joined into blocks.
 */
export class BlockFiles implements BlockSource {
  readonly kind = 'blocks'
  readonly name: string
  state: SourceState = { phase: 'waiting' }
  /** Whether the files tell which transactions failed. It is known once they are read. */
  hasStatus = false
  readonly #options: BlockFilesOptions

  constructor(options: BlockFilesOptions) {
    this.#options = options
    this.name = options.name
  }

  /** Whether this is the sample that ships with the detector. */
  get isSample(): boolean {
    return this.#options.path === sampleName
  }

  /** Whether these are any of the data that ship with the detector. */
  get isBundled(): boolean {
    return samplePaths.has(this.#options.path)
  }

  /** Returns a source that reads the same files again, without repeating the notes about them. */
  reopened(): BlockFiles {
    const { events: _events, onNote: _onNote, ...options } = this.#options
    return new BlockFiles(options)
  }

  /** Returns the SHA-256 of the content of all files, as 0x and hex digits. */
  async digest(signal: AbortSignal): Promise<string> {
    const hash = createHash('sha256')
    for (const path of await this.#regularFiles()) {
      await using file = await open(path)
      // Such a stream throws an uncaught error if its signal has already aborted.
      signal.throwIfAborted()
      for await (const chunk of file.createReadStream({ signal, autoClose: false })) hash.update(chunk)
    }
    return `0x${hash.digest('hex')}`
  }

  /** Returns the hashes of the rows that a label column marks as attacks. */
  async attackHashes(signal: AbortSignal): Promise<ReadonlySet<string>> {
    const hashes = new Set<string>()
    for (const path of await this.#regularFiles()) for await (const hash of attacksIn(path, signal)) hashes.add(hash)
    return hashes
  }

  /** Leaves out pipes, which can be read only once. */
  async #regularFiles(): Promise<string[]> {
    const { paths } = await listFiles(this.#options.path)
    const stats = await Promise.all(paths.map((path) => stat(path)))
    return paths.filter((_, index) => stats[index]?.isFile())
  }

  /**
   * @throws CodedError `DETECT_BLOCKS_UNREADABLE` if there are no readable blocks, `DETECT_BLOCK_INVALID` if a block is
   *   invalid.
   */
  async *blocks({ signal }: { readonly signal: AbortSignal }): AsyncGenerator<SourcedBlock> {
    const { path, name, events, reportsColumns = false } = this.#options
    this.state = { phase: 'reading' }
    const { paths, skipped } = await listFiles(samplePaths.get(path) ?? path)
    if (skipped.length > 0) events?.onSkippedFiles(name, skipped)
    const noteDamage = (text: string) => {
      this.state = { ...this.state, damage: this.state.damage ?? text }
    }
    const onDamagedRow = this.#options.skipsDamagedRows ? noteDamage : undefined
    const context = new ExportContext({ ...this.#options, onDamagedRow })
    for (const { file } of this.#options.onNote ? skipped : [])
      if (await mayHoldTransfers(join(path, file), context, signal))
        context.note(`${file} looks like a table too; save it as .csv or .jsonl, or move it out of the folder`, {
          isIncomplete: true,
        })
    const reader = new ExportReader({
      context,
      signal,
      reportsColumns,
      onSkipped: (file) => events?.onSkippedFiles(name, [file]),
    })
    try {
      for await (const block of reader.blocks(paths)) {
        if (signal.aborted) return
        this.state = { ...this.state, height: Number(block.number) }
        yield { block, dropped: [], commit: async () => {} }
      }
    } catch (error) {
      if (signal.aborted) return
      throw error
    }
    if (this.state.height === undefined)
      throw context.hasSkippedRows
        ? withoutTimes(path)
        : unreadable(path, context.firstOmission ?? 'it contains no transactions')
    context.noteAssumedChain()
    context.noteUnusedMappings()
    const { transactions, receiptsWithStatus } = context.seenTables
    this.hasStatus = context.hasStatus || (transactions && receiptsWithStatus)
    this.state = { ...this.state, phase: 'done' }
  }
}

function withoutTimes(path: string): CodedError {
  return new CodedError('DETECT_BLOCKS_UNREADABLE', `cannot read blocks from ${path}: no row has a time`, {
    hint: missingTimeHint,
  })
}

async function listFiles(path: string): Promise<BlockPaths> {
  const found = await findBlockPaths(path).catch((cause: unknown) => {
    throw unreadable(path, 'the file or directory does not exist', cause)
  })
  if (found.paths.length > 0) return found
  throw unreadable(path, 'the directory contains no .json, .jsonl, .ndjson, .csv or .parquet file')
}

/** Yields the hashes of the rows that a table labels as attacks. It reads only the first row if that has no label column. */
async function* attacksIn(path: string, signal: AbortSignal): AsyncGenerator<string> {
  // The reader of the transactions reports damaged rows.
  const context = new ExportContext({ onDamagedRow: () => {} })
  let columns: readonly string[] | undefined
  try {
    for await (const { json } of readRecords(path, { context, signal })) {
      const record: Record<string, unknown> = typeof json === 'object' ? { ...json } : {}
      columns ??= Object.keys(record).filter((name) => labelNames.test(name))
      if (columns.length === 0) return
      if (columns.some((name) => isAttackLabel(record[name])))
        yield String(context.cellsOf(record).get('hash')).toLowerCase()
    }
  } catch {
    // The reader of the transactions reports a damaged file, when it reaches that place.
    signal.throwIfAborted()
  }
}
