import { relative } from 'node:path'
import { fileURLToPath } from 'node:url'
import { CodedError } from '@windlass/errors/coded-error'
import { describeError } from '@windlass/errors/describe-error'
import { includedData } from '../included-data.ts'
import { contentOf } from '../transactions/json-content.ts'
import { type BlockPaths, findBlockPaths } from './block-paths.ts'
import { blocksOf } from './blocks-of-records.ts'
import { type FileRecord, readRecords } from './read-records.ts'
import { SeparateLogs } from './separate-logs.ts'
import type { BlockSource, SourcedBlock, SourceEvents, SourceState } from './source.ts'

/** Special path for the sample of mainnet blocks that ships with the detector. */
export const sampleName = 'mainnet-sample'
const sampleDirectory = fileURLToPath(new URL('mainnet-sample', includedData))

export interface BlockFilesOptions {
  readonly path: string
  readonly name: string
  readonly events?: Pick<SourceEvents, 'onSkippedFiles'>
}

/**
 * Reads blocks from a file or from the files of a directory, in the order of the numbers in their names. Files contain
 * blocks in JSON-RPC format or exported transactions, which are grouped into blocks.
 */
export class BlockFiles implements BlockSource {
  readonly kind = 'blocks'
  readonly name: string
  state: SourceState = { phase: 'waiting' }
  readonly #options: BlockFilesOptions

  constructor(options: BlockFilesOptions) {
    this.#options = options
    this.name = options.name
  }

  /** Whether this is the sample that ships with the detector. */
  get isSample(): boolean {
    return this.#options.path === sampleName
  }

  /**
   * @throws CodedError `DETECT_BLOCKS_UNREADABLE` if there are no readable blocks, `DETECT_BLOCK_INVALID` if a block is
   *   invalid.
   */
  async *blocks({ signal }: { readonly signal: AbortSignal }): AsyncGenerator<SourcedBlock> {
    const { path, name, events } = this.#options
    this.state = { phase: 'reading' }
    const { paths, skipped } = await listFiles(path === sampleName ? sampleDirectory : path)
    if (skipped.length > 0) events?.onSkippedFiles(name, skipped)
    let count = 0
    const logFiles = new Set<string>()
    for (const file of paths) if (/log/i.test(relative(path, file)) && (await hasOnlyLogs(file))) logFiles.add(file)
    await using logRecords = readFiles(logFiles)
    const logs = new SeparateLogs(logRecords)
    for (const file of paths.filter((one) => !logFiles.has(one))) {
      const otherEntities = new Set<string>()
      const before = count
      const onOther = (entity: string, record: FileRecord) => {
        otherEntities.add(entity)
        if (entity === 'log') logs.add(record)
      }
      for await (const block of blocksOf(readFile(file), onOther)) {
        if (signal.aborted) return
        count++
        this.state = { phase: 'reading', height: Number(block.number) }
        yield { block: await logs.join(block), dropped: [], commit: async () => {} }
      }
      if (count === before) events?.onSkippedFiles(name, [{ file, reason: emptyReason(otherEntities) }])
    }
    if (logs.firstInvalid !== undefined) events?.onSkippedFiles(name, [logs.firstInvalid])
    if (count === 0) throw unreadable(path, 'it contains no transactions')
    this.state = { ...this.state, phase: 'done' }
  }
}

function emptyReason(others: ReadonlySet<string>): string {
  return others.size === 0 ? 'empty' : `contains other entities: ${[...others].join(', ')}`
}

async function listFiles(path: string): Promise<BlockPaths> {
  const found = await findBlockPaths(path).catch((cause: unknown) => {
    throw unreadable(path, 'the file or directory does not exist', cause)
  })
  if (found.paths.length > 0) return found
  throw unreadable(path, 'the directory contains no .json, .jsonl, .ndjson, .csv or .parquet file')
}

/** Exporters write the logs of a block after its transactions, so a file that begins with a log has nothing else. */
async function hasOnlyLogs(path: string): Promise<boolean> {
  for await (const { json } of readFile(path)) return 'topics' in Object(contentOf(json))
  return false
}

async function* readFiles(paths: Iterable<string>): AsyncGenerator<FileRecord> {
  for (const path of paths) yield* readFile(path)
}

async function* readFile(path: string): AsyncGenerator<FileRecord> {
  try {
    yield* readRecords(path)
  } catch (cause) {
    throw unreadable(path, `it is neither JSON nor Parquet nor a table: ${describeError(cause).message}`, cause)
  }
}

function unreadable(path: string, why: string, cause?: unknown): CodedError {
  return new CodedError('DETECT_BLOCKS_UNREADABLE', `cannot read blocks from ${path}: ${why}`, {
    hint: `Use a file or directory of eth_getBlockByNumber responses or of ethereum-etl's transactions, or ${sampleName} for the sample that ships with Windlass.`,
    cause,
  })
}
