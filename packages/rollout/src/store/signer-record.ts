import { canonicalJson } from '@windlass/target/canonical-json'
import { claimId, claimSchema, type Holder, holderSchema } from '@windlass/target/claim'
import { defineRecord, type StoredRecords } from '@windlass/target/stored-record'
import { z } from 'zod'

/** A workload that may sign and was started here. It is remembered after its release has left the history. */
const pastSignerSchema = holderSchema.extend({
  /** The places in which its data was seen. */
  filled: z.array(claimSchema),
  /** The data of earlier signers whose key it may have taken over without their votes. */
  supersedes: z.array(claimSchema),
  /** Whether it has stopped signing in a good release. A validator of Ethereum has then exported its history. */
  isRetired: z.boolean(),
  /** Whether one of its replicas is stopped. This stands in for a damaged record of stops. */
  wasStopped: z.boolean().optional(),
})

export type PastSigner = z.infer<typeof pastSignerSchema>

const recordSchema = z.object({ version: z.literal(5), signers: z.array(pastSignerSchema) })

const record = defineRecord({
  name: 'signers',
  schema: recordSchema,
  onDamage: 'ignore',
  loss: 'Only the keys of the last release are protected.',
})

/** The signers in the order in which they last ran; undefined if the record is damaged, which must not prevent a recovery. */
export async function readSigners(stored: StoredRecords): Promise<readonly PastSigner[] | undefined> {
  const { value, damage } = await record.inspect(stored)
  return damage ? undefined : (value?.signers ?? [])
}

export function writeSigners(stored: StoredRecords, signers: readonly PastSigner[]): Promise<void> {
  return record.write(stored, { version: 5, signers: [...signers] })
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
