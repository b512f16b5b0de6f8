import { appendFile, type FileHandle, mkdir, open, readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { deleteOwn } from '@windlass/data/own-files'
import { mayFail } from '@windlass/errors/may-fail'
import { writeAtomically } from '@windlass/service/write-atomically'
import { oneByOne } from '../read/waiting/wait.ts'
import type { FoundScores, ScoreLog } from './score-log.ts'
import {
  jsonOf,
  type ScoredTransaction,
  type ScoredTransactionJson,
  scoredTransactionSchema,
} from './scored-transaction.ts'

const dayMs = 24 * 60 * 60 * 1000
const logFile = /^\d{4}-\d\d-\d\d\.jsonl$/
/** Each line begins like this, with the hash. */
const lineStart = '\n{"hash":"0x'
const keyBytes = 8
/** An entry of the index: the first bytes of the hash and the position of the line. */
const entryBytes = 2 * keyBytes
const chunkBytes = 2 ** 22
const maxLineBytes = 2 ** 16

/**
 * A score log with one file per day, for a detector without Kafka. Beside each file, an index makes every transaction
 * quick to find.
 */
export class ScoreFiles implements ScoreLog {
  readonly #options: { readonly directory: string; readonly days: number; readonly now: () => number }
  readonly #inOrder = oneByOne()
  #open: { readonly name: string; bytes: number } | undefined
  #isClosed = false
  #indexed: Promise<void> | undefined

  constructor(options: { readonly directory: string; readonly days: number; readonly now: () => number }) {
    this.#options = options
  }

  add(scored: readonly ScoredTransaction[]): Promise<void> {
    return this.#inOrder(() => this.#add(scored))
  }

  async #add(scored: readonly ScoredTransaction[]): Promise<void> {
    const name = fileOf(this.#options.now())
    const opened = this.#open?.name === name ? this.#open : await this.#openDay(name)
    // If a write fails, the next one looks up the size of the file again.
    this.#open = undefined
    // The line break comes first: then a line truncated by a crash or a full disk does not damage the next one.
    const lines = Buffer.from(scored.map((one) => `\n${JSON.stringify(jsonOf(one))}`).join(''))
    await appendFile(this.#pathOf(name), lines)
    await appendFile(indexOf(this.#pathOf(name)), indexEntries(lines, opened.bytes))
    this.#open = { name, bytes: opened.bytes + lines.length }
  }

  /** Does nothing: {@link add} has already written. */
  async flush(): Promise<void> {}

  async find(hashes: ReadonlySet<string>): Promise<FoundScores> {
    const found = new Map<string, ScoredTransactionJson>()
    const prefixes = new Set([...hashes].map((hash) => Number.parseInt(hash.slice(2, 10), 16) | 0))
    for (const name of (await this.#days()).reverse()) {
      const path = this.#pathOf(name)
      const index = await readFile(indexOf(path)).catch(() => completeIndex(path))
      await using file = await open(path)
      // The latest score of a transaction comes last.
      for (let at = index.length - (index.length % entryBytes) - entryBytes; at >= 0; at -= entryBytes) {
        if (!prefixes.has(index.readInt32BE(at))) continue
        const scored = parseLine(await lineAt(file, Number(index.readBigUInt64LE(at + keyBytes))))
        if (scored !== undefined && hashes.has(scored.hash) && !found.has(scored.hash)) found.set(scored.hash, scored)
        if (found.size === hashes.size) return found
      }
    }
    return found
  }

  /** Continues the files of a day and deletes expired ones. */
  async #openDay(name: string): Promise<{ readonly bytes: number }> {
    const { directory, days, now } = this.#options
    await mkdir(directory, { recursive: true })
    const oldest = fileOf(now() - days * dayMs)
    const known = await this.#days()
    for (const expired of known.filter((other) => other < oldest)) {
      deleteOwn(this.#pathOf(expired))
      deleteOwn(indexOf(this.#pathOf(expired)))
    }
    await using file = await open(this.#pathOf(name), 'a')
    const { size: bytes } = await file.stat()
    await completeIndex(this.#pathOf(name))
    this.#indexed ??= this.#indexEarlier(known.filter((other) => other >= oldest && other < name))
    return { bytes }
  }

  /** Completes missing indexes in the background, so that the first look-up does not wait for them. */
  async #indexEarlier(days: readonly string[]): Promise<void> {
    for (const day of days.toReversed()) if (!this.#isClosed) await completeIndex(this.#pathOf(day)).catch(mayFail())
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isClosed = true
    await this.#indexed
  }

  /** Returns the names of the log's own files, oldest first. */
  async #days(): Promise<string[]> {
    const names = await readdir(this.#options.directory).catch(mayFail({ fallback: [] }))
    const days: string[] = []
    for (const name of names.filter((name) => logFile.test(name)).sort())
      if (await isLog(this.#pathOf(name))) days.push(name)
    return days
  }

  #pathOf(name: string): string {
    return join(this.#options.directory, name)
  }
}

/** Returns whether the detector wrote a file, and not a user who names files alike. */
async function isLog(path: string): Promise<boolean> {
  await using file = await open(path)
  const { buffer } = await file.read(Buffer.alloc(lineStart.length), 0, lineStart.length, 0)
  return buffer.toString() === lineStart
}

/** @param startBytes Position of the lines in their file. */
function indexEntries(lines: Buffer, startBytes: number): Buffer {
  const entries: Buffer[] = []
  for (let at = lines.indexOf(lineStart); at >= 0; at = lines.indexOf(lineStart, at + 1)) {
    // Unlike `alloc`, this shares memory between small buffers.
    const entry = Buffer.allocUnsafe(entryBytes).fill(0)
    entry.write(lines.toString('latin1', at + lineStart.length, at + lineStart.length + 2 * keyBytes), 'hex')
    entry.writeBigUInt64LE(BigInt(startBytes + at + 1), keyBytes)
    entries.push(entry)
  }
  return Buffer.concat(entries)
}

/** Adds the lines to the index that it lacks, such as the last ones before a crash. */
async function completeIndex(path: string): Promise<Buffer> {
  const stored = await readFile(indexOf(path)).catch(mayFail({ fallback: Buffer.alloc(0) }))
  const known = stored.subarray(0, stored.length - (stored.length % entryBytes))
  await using file = await open(path)
  const entries: Buffer[] = [known]
  const overlap = lineStart.length + 2 * keyBytes
  const indexedBytes = known.length === 0 ? 0 : Number(known.readBigUInt64LE(known.length - keyBytes))
  for (let at = indexedBytes; ; at += chunkBytes) {
    const { buffer, bytesRead } = await file.read(Buffer.alloc(chunkBytes + overlap), 0, chunkBytes + overlap, at)
    // A line that starts in the overlap belongs to the next chunk.
    const found = indexEntries(buffer.subarray(0, bytesRead), at)
    const isNext = found.length > 0 && found.readBigUInt64LE(found.length - keyBytes) > at + chunkBytes
    entries.push(isNext ? found.subarray(0, -entryBytes) : found)
    if (bytesRead < buffer.length) break
  }
  const index = Buffer.concat(entries)
  if (index.length !== stored.length) await writeAtomically({ path: indexOf(path), content: index })
  return index
}

async function lineAt(file: FileHandle, position: number): Promise<string> {
  const { buffer, bytesRead } = await file.read(Buffer.alloc(maxLineBytes), 0, maxLineBytes, position)
  const end = buffer.indexOf('\n')
  return buffer.toString('utf8', 0, end < 0 ? bytesRead : end)
}

/** Returns `undefined` for a truncated line. */
function parseLine(line: string): ScoredTransactionJson | undefined {
  try {
    return scoredTransactionSchema.parse(JSON.parse(line))
  } catch {
    return undefined
  }
}

function fileOf(atMs: number): string {
  return `${new Date(atMs).toISOString().slice(0, 10)}.jsonl`
}

function indexOf(path: string): string {
  return path.replace(/jsonl$/, 'index')
}
