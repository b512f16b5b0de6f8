import { defineRecord, type StoredRecords } from '@windlass/target/stored-record'
import { z } from 'zod'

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

const record = defineRecord({
  name: 'contracts',
  schema: recordSchema,
  onDamage: 'ignore',
  loss: 'A contract that vanishes before the next change is not noticed.',
})

/** An output of a job that was seen to have code on a chain. */
export type KnownContract = z.infer<typeof contractSchema>

export async function readKnownContracts(stored: StoredRecords): Promise<readonly KnownContract[]> {
  return (await record.read(stored))?.contracts ?? []
}

export function writeKnownContracts(stored: StoredRecords, contracts: readonly KnownContract[]): Promise<void> {
  return record.write(stored, { version: 1, contracts: contracts.slice(-keptContracts) })
}
