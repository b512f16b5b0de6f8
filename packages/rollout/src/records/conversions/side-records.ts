import { ignoreDamage } from '@windlass/target/record-definition'
import type { RecordStore } from '@windlass/target/record-store'
import type { StoredRecords } from '@windlass/target/stored-record'
import { z } from 'zod'
import { failedCheckSchema } from '../failed-checks.ts'
import { detailsSchema } from '../release-details.ts'
import { verdictSchema } from '../verdict-schema.ts'

/* Formats 6 to 11 kept the verdicts, details and failed checks of all releases in these records. Any of them may be lost. */

const releaseKey = { number: z.int(), createdAtMs: z.number() }

export const readVerdicts = readerOf(
  'verdicts',
  z.object({ verdicts: z.array(z.object({ digest: z.string(), verdict: verdictSchema })) }),
)

export const readDetails = readerOf(
  'details-of-releases',
  z.object({ releases: z.array(z.object({ ...releaseKey, details: detailsSchema })) }),
)

export const readFailedChecks = readerOf(
  'facts-of-releases',
  z.object({ releases: z.array(z.object({ ...releaseKey, failedChecks: z.array(failedCheckSchema).optional() })) }),
)

/** The entries of a history are converted together, and share one request. */
function readerOf<Value>(name: string, schema: z.ZodType<Value>) {
  const pending = new WeakMap<RecordStore, Promise<Value | undefined>>()
  return ({ records, signal }: StoredRecords): Promise<Value | undefined> => {
    const reading =
      pending.get(records) ??
      records
        .read({ name, signal })
        .then((content) => schema.safeParse(content).data, ignoreDamage)
        .finally(() => pending.delete(records))
    pending.set(records, reading)
    return reading
  }
}
