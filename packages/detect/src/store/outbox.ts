import { mkdir, readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { deleteOwn } from '@windlass/data/own-files'
import { systemCode } from '@windlass/errors/describe-error'
import { temporarySuffix, writeAtomically } from '@windlass/service/write-atomically'
import { z } from 'zod'
import { renamedDelivery } from '../analyse/conversions/earlier-stores.ts'
import { oneByOne } from '../read/waiting/wait.ts'
import { FileAlerts } from './file-alerts.ts'
import { scoredTransactionSchema } from './scored-transaction.ts'
import { SentAlerts } from './sent-alerts.ts'

/** Maximum number of deliveries that wait only in memory. */
const maxUnsaved = 10_000

export const deliverySchema = z.object({
  /** The ID is the same for each attempt, so that a receiver can ignore duplicates. */
  id: z.string().regex(/^[0-9a-f]{32}$/),
  /** Digest of the webhook's URL, which may itself contain a key. */
  target: z.string(),
  /** The targets of all webhooks at the time of queuing. Any other webhook is new, and may replace this one. */
  knownTargets: z.array(z.string()).optional(),
  host: z.string(),
  alert: scoredTransactionSchema,
  /** For a withdrawal, the ID with which its alert was sent. */
  withdraws: z.string().optional(),
  attempts: z.int(),
  dueAtMs: z.number(),
  lastError: z.string().optional(),
})

/** An alert to be delivered to one webhook. */
export type Delivery = z.output<typeof deliverySchema>

/** The deliveries that wait, and what was sent. A change holds at once, and {@link save} brings it to the disk. */
export class Outbox {
  readonly sent: SentAlerts
  readonly ofFiles: FileAlerts
  readonly #directory: string
  readonly #deliveries = new Map<string, Delivery>()
  readonly #unsaved = new Set<Delivery>()
  readonly #inOrder = oneByOne()

  constructor(directory: string) {
    this.#directory = directory
    this.sent = new SentAlerts(join(directory, 'sent-alerts'))
    this.ofFiles = new FileAlerts(join(directory, 'file-alerts-1'))
  }

  async load(): Promise<void> {
    await this.sent.load()
    await this.ofFiles.load()
    const names = await readdir(this.#directory).catch((error: unknown) => {
      if (systemCode(error) === 'ENOENT') return []
      throw error
    })
    for (const found of names) {
      const name = await renamedDelivery(this.#directory, found)
      if (!name.endsWith('.json')) continue
      const delivery = deliverySchema.parse(JSON.parse(await readFile(join(this.#directory, name), 'utf8')))
      this.#deliveries.set(delivery.id, delivery)
    }
  }

  get deliveries(): Delivery[] {
    return [...this.#deliveries.values()]
  }

  get isFull(): boolean {
    return this.#unsaved.size >= maxUnsaved
  }

  has(id: string): boolean {
    return this.#deliveries.has(id)
  }

  /** Adds a delivery, or replaces the one with its ID. */
  set(delivery: Delivery): void {
    const replaced = this.#deliveries.get(delivery.id)
    if (replaced !== undefined) this.#unsaved.delete(replaced)
    this.#deliveries.set(delivery.id, delivery)
    this.#unsaved.add(delivery)
  }

  remove(id: string): void {
    const delivery = this.#deliveries.get(id)
    if (delivery === undefined) return
    this.#deliveries.delete(id)
    this.#unsaved.delete(delivery)
    this.#deleteFiles(delivery)
  }

  /** Writes all changes, or rejects; then call again. Nothing is recorded as sent before its delivery is on disk or done. */
  save(): Promise<void> {
    return this.#inOrder(async () => {
      const [sent, ofFiles] = [this.sent.all, this.ofFiles.unsaved]
      if (this.#unsaved.size + sent.length + ofFiles.length === 0) return
      await mkdir(this.#directory, { recursive: true })
      for (const delivery of this.#unsaved) await this.#write(delivery)
      await this.sent.save(sent)
      await this.ofFiles.save(ofFiles)
    })
  }

  async #write(delivery: Delivery): Promise<void> {
    try {
      await writeAtomically({ path: this.#pathOf(delivery), content: Buffer.from(JSON.stringify(delivery)) })
      this.#unsaved.delete(delivery)
    } catch (error) {
      if (this.has(delivery.id)) throw error
    }
    // It may have been delivered meanwhile.
    if (!this.has(delivery.id)) this.#deleteFiles(delivery)
  }

  #deleteFiles(delivery: Delivery): void {
    for (const suffix of ['', temporarySuffix]) deleteOwn(`${this.#pathOf(delivery)}${suffix}`)
  }

  #pathOf({ id }: Delivery): string {
    return join(this.#directory, `${id}.json`)
  }
}
