import { mkdir, open } from 'node:fs/promises'
import { join } from 'node:path'
import { mayFail } from '@windlass/errors/may-fail'
import type { Logger } from '@windlass/service/logger'
import { writeAtomically } from '@windlass/service/write-atomically'
import { z } from 'zod'
import { earlierLabels } from '../analyse/conversions/earlier-stores.ts'
import { readIfPresent } from '../read/files/shared-files.ts'
import { hashSchema } from '../read/transactions/hex.ts'
import { oneByOne, pause } from '../read/waiting/wait.ts'
import { type Label, labelSchema } from './label.ts'

/** A line of the journal: a label, or the time at which it was removed. */
const entrySchema = z.union([labelSchema, z.object({ hash: hashSchema, removedAtMs: z.int() })])
type Entry = z.output<typeof entrySchema>

/** Passes the entries of all replicas on. */
export interface SharedJournal {
  /** Returns the entries since the last call; all of them, with `isNew`, if the journal was lost or never read. */
  read(): Promise<{ readonly entries: readonly string[]; readonly isNew: boolean }>
  add(entries: readonly string[]): Promise<void>
}

export interface LabelStoreOptions {
  readonly directory: string
  /** Absent if no other process has labels. */
  readonly shared?: SharedJournal | undefined
  readonly now: () => number
  readonly logger: Logger
}

const exchangeIntervalMs = 2_000

/**
 * The labels that people gave to transactions. All are in memory, at about 2 KB each. A file keeps every change, and
 * replicas exchange their changes; if the shared journal is lost, they fill it again.
 */
export class LabelStore {
  readonly #options: LabelStoreOptions
  readonly #path: string
  readonly #entries = new Map<string, Entry>()
  /** Entries that the shared journal lacks. */
  #unshared: Entry[] = []
  #listed: readonly Label[] = []
  /** When `#listed` must be built again, because a label expires. */
  #listedUntilMs = Number.NEGATIVE_INFINITY
  readonly #inOrder = oneByOne()

  private constructor(options: LabelStoreOptions) {
    this.#options = options
    this.#path = join(options.directory, 'labels.jsonl')
  }

  static async open(options: LabelStoreOptions): Promise<LabelStore> {
    const store = new LabelStore(options)
    await mkdir(options.directory, { recursive: true })
    for (const label of z.array(labelSchema).parse(await earlierLabels(options.directory))) store.#merge(label)
    const entries = entriesOf((await readIfPresent(store.#path))?.toString().split('\n') ?? [])
    for (const entry of entries) store.#merge(entry)
    if (entries.length > 2 * store.#entries.size) {
      const content = Buffer.from(textWith([...store.#entries.values()]))
      // On a full disk, the longer file serves as well.
      await writeAtomically({ path: store.#path, content }).catch(mayFail())
    }
    return store
  }

  /** Returns the labels that have not expired, latest last: the same array until something changes. */
  list(): readonly Label[] {
    if (this.#options.now() < this.#listedUntilMs) return this.#listed
    const labels = [...this.#entries.keys()].flatMap((hash) => this.get(hash) ?? [])
    this.#listed = labels.sort((one, other) => one.labelledAtMs - other.labelledAtMs)
    this.#listedUntilMs = labels.reduce((until, { expiresAtMs = until }) => Math.min(until, expiresAtMs), Infinity)
    return this.#listed
  }

  get(hash: string): Label | undefined {
    const entry = this.#entries.get(hash)
    const isCurrent =
      entry !== undefined && 'label' in entry && !((entry.expiresAtMs ?? Infinity) <= this.#options.now())
    return isCurrent ? entry : undefined
  }

  /** Stores a label, which replaces an earlier one of the transaction. Returns once it is on disk. */
  async set(label: Omit<Label, 'labelledAtMs'>): Promise<Label> {
    const added = { ...label, labelledAtMs: this.#timeOfChange(label.hash) }
    await this.#add([added])
    return added
  }

  /** Stores the labels of different transactions with one write. */
  setAll(labels: readonly Omit<Label, 'labelledAtMs'>[]): Promise<void> {
    return this.#add(labels.map((label) => ({ ...label, labelledAtMs: this.#timeOfChange(label.hash) })))
  }

  /** Returns the removed label, if there was one. */
  async remove(hash: string): Promise<Label | undefined> {
    const label = this.get(hash)
    if (label !== undefined) await this.#add([{ hash, removedAtMs: this.#timeOfChange(hash) }])
    return label
  }

  /** Exchanges changes with other replicas until `signal` aborts. */
  async follow(signal: AbortSignal): Promise<void> {
    while (this.#options.shared !== undefined && !signal.aborted) {
      await this.exchange()
      await pause(exchangeIntervalMs, signal).catch(mayFail())
    }
  }

  /** Reads and sends the latest changes. Tries again later if the shared journal is not available. */
  exchange(): Promise<void> {
    const { shared, logger } = this.#options
    if (shared === undefined) return Promise.resolve()
    return this.#inOrder(async () => {
      const { entries, isNew } = await shared.read()
      const received = entriesOf(entries)
      await this.#append(received.filter((entry) => this.#merge(entry)))
      if (isNew) {
        const versionOf = (entry: Entry) => `${entry.hash} ${timeOf(entry)}`
        const present = new Set(received.map(versionOf))
        this.#unshared = [...this.#entries.values()].filter((entry) => !present.has(versionOf(entry)))
        if (this.#unshared.length > 0)
          logger.warn({ labels: this.#unshared.length }, 'Redis lacks labels that this replica has; adding them')
      }
      await shared.add(this.#unshared.map((entry) => JSON.stringify(entry)))
      this.#unshared = []
    }).catch(mayFail())
  }

  async #add(entries: readonly Entry[]): Promise<void> {
    await this.#inOrder(async () => {
      await this.#append(entries)
      for (const entry of entries) this.#merge(entry)
      this.#unshared.push(...entries)
    })
    await this.exchange()
  }

  /** Later than the last change of the same label, whatever the clocks say. */
  #timeOfChange(hash: string): number {
    const known = this.#entries.get(hash)
    return Math.max(this.#options.now(), known === undefined ? 0 : timeOf(known) + 1)
  }

  /** Returns whether the entry is newer than the known one. */
  #merge(entry: Entry): boolean {
    const known = this.#entries.get(entry.hash)
    if (known !== undefined && timeOf(known) >= timeOf(entry)) return false
    this.#entries.set(entry.hash, entry)
    this.#listedUntilMs = Number.NEGATIVE_INFINITY
    return true
  }

  async #append(entries: readonly Entry[]): Promise<void> {
    if (entries.length === 0) return
    await using file = await open(this.#path, 'a', 0o600)
    await file.appendFile(textWith(entries))
    await file.datasync()
  }
}

/** A line break comes first, so that a line cut off by a crash does not damage the next. */
function textWith(entries: readonly Entry[]): string {
  return entries.map((entry) => `\n${JSON.stringify(entry)}`).join('')
}

/** Leaves out lines that a crash has cut off. */
function entriesOf(lines: readonly string[]): Entry[] {
  return lines.flatMap((line) => {
    try {
      return entrySchema.parse(JSON.parse(line))
    } catch {
      return []
    }
  })
}

function timeOf(entry: Entry): number {
  return 'label' in entry ? entry.labelledAtMs : entry.removedAtMs
}
