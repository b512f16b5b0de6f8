import { z } from 'zod'
import type { StoredRecords } from '../store/open-change.ts'
import { isDamage } from '../store/record-damage.ts'

const name = 'contracts'
const keptContracts = 1_000

const contractSchema = z.object({
  /** The components of the chain, and of the job that has written the address. */
  chain: z.string(),
  job: z.string(),
  /** The address in lower case. */
  address: z.string(),
  /** Whether the job can keep files in the user's directory, which `down --volumes` does not delete. */
  mayHaveJournal: z.boolean(),
})
const recordSchema = z.object({ version: z.literal(1), contracts: z.array(contractSchema) })

/** An output of a job that was seen to have code on a chain. */
export type KnownContract = z.infer<typeof contractSchema>

/** Reads the known contracts. A damaged record counts as empty, and the next change records those that have code. */
export async function readKnownContracts({ records, signal }: StoredRecords): Promise<readonly KnownContract[]> {
  const stored = await records.read({ name, signal }).catch((error: unknown) => {
    if (!isDamage(error)) throw error
  })
  return recordSchema.safeParse(stored).data?.contracts ?? []
}

export function writeKnownContracts(
  { records, signal }: StoredRecords,
  contracts: readonly KnownContract[],
): Promise<void> {
  return records.write({ name, value: { version: 1, contracts: contracts.slice(-keptContracts) }, signal })
}
