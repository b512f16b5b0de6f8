import { scryptSync } from 'node:crypto'
import { mkdir, readFile } from 'node:fs/promises'
import { dirname } from 'node:path'
import { mayFail } from '@windlass/errors/may-fail'
import { jsonIn } from '@windlass/interfaces/json-text'
import {
  type BlockRange,
  blockRangeSchema,
  type UnreadBlocks,
  unreadBlocksSchema,
} from '@windlass/interfaces/stream-status'
import { writeAtomically } from '@windlass/service/write-atomically'
import { z } from 'zod'
import { oneByOne } from '../waiting/wait.ts'

const maxRanges = 100

const partSchema = z.enum(['logs', 'state'])
/** The data that a node may offer besides blocks. */
export type Part = z.output<typeof partSchema>

const coverageSchema = z.object({
  version: z.literal(1),
  hosts: z.string(),
  urlsDigest: z.string().optional(),
  offered: z.array(partSchema),
  unread: z.array(unreadBlocksSchema),
  gaps: z.array(blockRangeSchema).default([]),
})

/**
 * Remembers across restarts which blocks were not read completely, and what the nodes have ever offered. The latter
 * tells a provider that fails from one that has no logs or balances at all.
 */
export class Coverage {
  offered = new Set<Part>()
  /** The unread blocks, oldest first. */
  unread: readonly UnreadBlocks[] = []
  /** The skipped blocks whose logs are still to be searched, oldest first. */
  gaps: BlockRange[] = []
  /** Whether an earlier run has read blocks from exactly these addresses. */
  wasRead = false
  readonly #path: string | undefined
  readonly #inOrder = oneByOne()
  readonly #urlsDigest: string
  readonly #hosts: string
  #savedText = ''

  /** @param path Without one, nothing is stored. */
  constructor(path: string | undefined, urls: readonly string[]) {
    this.#path = path
    this.#urlsDigest = scryptSync(urls.join(' '), path ?? '', 8).toString('hex')
    this.#hosts = urls.map((url) => new URL(url).host).join(' ')
  }

  /** A missing or damaged file must not stop the reading: the log names the unread blocks too. */
  async load(): Promise<void> {
    if (this.#path === undefined) return
    const stored = coverageSchema.safeParse(
      jsonIn(await readFile(this.#path, 'utf8').catch(mayFail({ fallback: '' }))),
    ).data
    this.wasRead = stored?.urlsDigest === this.#urlsDigest
    this.gaps = stored?.gaps ?? []
    this.unread = stored?.unread ?? []
    this.offered = new Set(stored?.hosts === this.#hosts ? stored.offered : [])
  }

  save(): Promise<void> {
    return this.#inOrder(() => this.#write())
  }

  async #write(): Promise<void> {
    if (this.#path === undefined) return
    const text = JSON.stringify({
      version: 1,
      hosts: this.#hosts,
      urlsDigest: this.#urlsDigest,
      offered: [...this.offered],
      unread: this.unread,
      gaps: this.gaps,
    })
    if (text === this.#savedText) return
    await mkdir(dirname(this.#path), { recursive: true })
    await writeAtomically({ path: this.#path, content: Buffer.from(text) })
    this.#savedText = text
  }

  /** After a crash, the same blocks may be skipped again. The new gap then replaces the stored one. */
  addGap(gap: BlockRange, atMs: number): void {
    const isOther = ({ from, to }: BlockRange) => from < gap.from || to > gap.to
    const reason = `the detector was far behind, so only the logs of monitored contracts are searched there, which show no coins, views, calls without logs or attacks on others; \`windlass scan ${gap.from}..${gap.to}\` reads everything`
    this.gaps = [...this.gaps.filter(isOther), { ...gap }]
    this.unread = [...this.unread.filter(isOther), { ...gap, reason, atMs }].slice(-maxRanges)
  }

  addUnread(height: number, reason: string, atMs: number): void {
    const joined = this.unread.find(({ from, to }) => height >= from && height <= to + 1)
    // The reason of a gap also holds for the blocks within it.
    if (joined !== undefined && height <= joined.to) return
    const range = { from: joined?.from ?? height, to: Math.max(height, joined?.to ?? 0), reason, atMs }
    this.unread = [...this.unread.filter((other) => other !== joined), range].slice(-maxRanges)
  }
}
