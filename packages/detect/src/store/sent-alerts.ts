import { readFile } from 'node:fs/promises'
import { systemCode } from '@windlass/errors/describe-error'
import { writeAtomically } from '@windlass/service/write-atomically'
import { z } from 'zod'
import { scoredTransactionSchema } from './scored-transaction.ts'

/** Many more than the alerts of the blocks that a reorganisation can undo. */
const maxKept = 500

const sentSchema = z.object({
  id: z.string(),
  target: z.string(),
  host: z.string(),
  alert: scoredTransactionSchema,
  isWithdrawn: z.boolean(),
})
const fileSchema = z.object({ version: z.literal(1), alerts: z.array(sentSchema) })

type SentAlert = z.output<typeof sentSchema>

/** The latest alerts for webhooks that want withdrawals. They are on disk, because a restart may come between the two. */
export class SentAlerts {
  all: readonly SentAlert[] = []
  readonly #path: string
  #saved = this.all

  constructor(path: string) {
    this.#path = path
  }

  async load(): Promise<void> {
    try {
      this.all = fileSchema.parse(JSON.parse(await readFile(this.#path, 'utf8'))).alerts
      this.#saved = this.all
    } catch (error) {
      if (systemCode(error) !== 'ENOENT') throw error
    }
  }

  /** Adds an alert, or replaces the one with its ID. */
  set(sent: SentAlert): void {
    this.all = [...this.all.filter(({ id }) => id !== sent.id), sent].slice(-maxKept)
  }

  /** Writes a state of {@link all}, unless that was done. Calls must not overlap. */
  async save(alerts: readonly SentAlert[]): Promise<void> {
    if (alerts === this.#saved) return
    await writeAtomically({ path: this.#path, content: Buffer.from(JSON.stringify({ version: 1, alerts })) })
    this.#saved = alerts
  }
}
