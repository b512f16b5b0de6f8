import { canonicalJson } from '@windlass/target/canonical-json'
import { claimId, claimSchema, type Holder, holderSchema } from '@windlass/target/claim'
import type { RecordStore } from '@windlass/target/target'
import { z } from 'zod'
import { isDamage } from './record-damage.ts'

/** A workload that may sign and was started here. It is remembered after its release has left the history. */
const pastSignerSchema = holderSchema.extend({
  /** The places in which its data was seen. */
  filled: z.array(claimSchema),
  /** The data of earlier signers whose key it may have taken over without their votes. */
  supersedes: z.array(claimSchema),
  /** Whether it has stopped signing in a good release. A validator of Ethereum has then exported its history. */
  isRetired: z.boolean(),
  /** Whether one of its replicas is stopped. Earlier commands read this, and it stands in for a damaged record of stops. */
  wasStopped: z.boolean().optional(),
})

export type PastSigner = z.infer<typeof pastSignerSchema>

const recordSchema = z.object({ version: z.literal(5), signers: z.array(pastSignerSchema) })
const name = 'signers'

interface Stored {
  readonly records: RecordStore
  readonly signal: AbortSignal
}

/** The signers in the order in which they last ran; undefined if the record is damaged, which must not prevent a recovery. */
export async function readSigners({ records, signal }: Stored): Promise<readonly PastSigner[] | undefined> {
  try {
    const stored = await records.read({ name, signal })
    return stored === undefined ? [] : recordSchema.safeParse(stored).data?.signers
  } catch (error) {
    if (isDamage(error)) return undefined
    throw error
  }
}

export function writeSigners({ records, signal }: Stored, signers: readonly PastSigner[]): Promise<void> {
  return records.write({ name, value: { version: 5, signers }, signal })
}

/** Appends signers that run now. Each replaces the entry of the same workload with the same keys and data. */
export function withLatest(signers: readonly PastSigner[], latest: readonly PastSigner[]): readonly PastSigner[] {
  return latest.reduce((all, next) => [...all.filter((earlier) => !repeats(next, earlier)), next], signers)
}

function repeats(next: Holder, earlier: Holder): boolean {
  const placeOf = ({ id, data, inputs, slashingHistory }: Holder) =>
    canonicalJson([id, data.map(claimId), inputs.map(claimId), slashingHistory?.client ?? null])
  return placeOf(next) === placeOf(earlier) && earlier.keys.every((key) => next.keys.includes(key))
}
