import { hash } from 'node:crypto'
import { appendFile, mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import { mayFail } from '@windlass/errors/may-fail'
import { writeAtomically } from '@windlass/service/write-atomically'
import { z } from 'zod'
import { readIfPresent } from '../read/files/shared-files.ts'
import { oneByOne } from '../read/waiting/wait.ts'

/** What identifies an ordered transaction. Its fees are no part of it, so that they can be raised. */
export interface Announcement {
  readonly from: string
  readonly nonce: bigint
  readonly to: string | null
  readonly valueWei: bigint
  readonly input: string
}

/** Whichever of the two methods first sees a transaction decides for good whether it was announced. */
export interface AnnouncementStore {
  /** Returns once an announcement is stored; `false` if its transaction was read before without one. */
  announce(announcement: Announcement): Promise<boolean>
  /** Notes that a transaction was read, and returns whether it was announced before. */
  read(transaction: Announcement): Promise<boolean>
}

/** The announcements of a nonce are kept this long after it is read, since a reorganisation or a crash repeats blocks. */
export const keptAfterReadSeconds = 7 * 86_400

export interface AnnouncementKeys {
  /** The sender and nonce, which several announcements may share. */
  readonly slot: string
  /** The digest of the rest. */
  readonly digest: string
}

export function keysOf({ from, nonce, to, valueWei, input }: Announcement): AnnouncementKeys {
  const content = `${to} ${valueWei} ${input}`.toLowerCase()
  return { slot: `${from.toLowerCase()}:${nonce}`, digest: hash('sha256', content) }
}

/** A line of the journal, which replaces the earlier ones of its slot. */
const entrySchema = z.object({
  slot: z.string(),
  /** Whether each digest was announced. */
  verdicts: z.record(z.string(), z.boolean()),
  readAtMs: z.number().optional(),
})
type Entry = z.output<typeof entrySchema>

/** The journal is written again once it has grown by its live entries and this many lines. */
const spareLines = 1_000

/** Keeps the announcements of a detector without Redis in memory, and in a journal. */
export class AnnouncementFile implements AnnouncementStore {
  readonly #directory: string
  readonly #path: string
  readonly #now: () => number
  readonly #entries = new Map<string, Entry>()
  readonly #inOrder = oneByOne()
  /** The first write removes what has expired since the last run. */
  #linesLeft = 0

  private constructor(directory: string, now: () => number) {
    this.#directory = directory
    this.#path = join(directory, 'announcements.jsonl')
    this.#now = now
  }

  static async open(directory: string, now: () => number): Promise<AnnouncementFile> {
    const store = new AnnouncementFile(directory, now)
    const lines = (await readIfPresent(store.#path))?.toString().split('\n') ?? []
    for (const entry of lines.flatMap(parseEntry)) store.#entries.set(entry.slot, entry)
    return store
  }

  /** The announcements whose nonce has not been read. */
  get pending(): AnnouncementKeys[] {
    return [...this.#entries.values()].flatMap(({ slot, verdicts, readAtMs }) =>
      readAtMs === undefined ? Object.keys(verdicts).map((digest) => ({ slot, digest })) : [],
    )
  }

  async announce(announcement: Announcement): Promise<boolean> {
    const { entry, isAnnounced } = this.#decide(announcement, true)
    await this.#write(entry)
    return isAnnounced
  }

  async read(transaction: Announcement): Promise<boolean> {
    const { entry, isAnnounced } = this.#decide(transaction, false)
    // A full disk must not delay the verdict.
    await this.#write(entry).catch(mayFail())
    return isAnnounced
  }

  #decide(announcement: Announcement, isAnnouncing: boolean): { entry: Entry; isAnnounced: boolean } {
    const { slot, digest } = keysOf(announcement)
    const entry = this.#entries.get(slot) ?? { slot, verdicts: {} }
    this.#entries.set(slot, entry)
    // The same nonce may be used again on another chain.
    if (!isAnnouncing || entry.readAtMs !== undefined) entry.readAtMs = this.#now()
    entry.verdicts[digest] ??= isAnnouncing
    return { entry, isAnnounced: entry.verdicts[digest] }
  }

  #write(entry: Entry): Promise<void> {
    return this.#inOrder(async () => {
      if (this.#linesLeft-- > 0) return appendFile(this.#path, lineOf(entry), { mode: 0o600, flush: true })
      for (const { slot, readAtMs = Number.POSITIVE_INFINITY } of this.#entries.values())
        if (this.#now() - readAtMs > 1_000 * keptAfterReadSeconds) this.#entries.delete(slot)
      await mkdir(this.#directory, { recursive: true })
      await writeAtomically({
        path: this.#path,
        content: Buffer.from([...this.#entries.values()].map(lineOf).join('')),
      })
      this.#linesLeft = this.#entries.size + spareLines
    })
  }
}

/** A line break comes first, so that a line cut off by a crash does not damage the next. */
function lineOf(entry: Entry): string {
  return `\n${JSON.stringify(entry)}`
}

/** Leaves out a line that a crash has cut off. */
function parseEntry(line: string): Entry[] {
  try {
    return [entrySchema.parse(JSON.parse(line))]
  } catch {
    return []
  }
}
