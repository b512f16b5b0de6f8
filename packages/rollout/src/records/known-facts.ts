import { isDeepStrictEqual } from 'node:util'
import { defineRecord, type StoredRecords } from '@windlass/target/stored-record'
import { z } from 'zod'

/* Migrations outlast their releases in the history, so they have a record of their own. */

/** A test request that worked before a migration and failed after it, with the revisions of the workloads that served it. */
const brokenRequestSchema = z.object({
  name: z.string(),
  workloads: z.array(z.object({ id: z.string(), digest: z.string() })).readonly(),
})

/** The backend of a route or check. In a cluster, it may have the name of its Service too, because a chart has several. */
const backendSchema = z.object({ component: z.string().optional(), service: z.string().optional() })

/** A migration job that has started, and how the old version did on its data. */
const migrationSchema = z.object({
  /** The id of the job's resource. */
  job: z.string(),
  component: z.string(),
  /** The components whose data it may have changed. */
  stores: z.array(z.string()).readonly(),
  /** When it started, or when the old version was tested. A backup from before this time lacks the migration. */
  atMs: z.number(),
  oldVersion: z.enum(['untested', 'passes', 'fails']),
  /** The backends whose old version has proved that it works. */
  passed: z.array(backendSchema).readonly(),
  broken: z.array(brokenRequestSchema).readonly(),
})

/** Numbers begin again after a history was lost, so the time is part of the key. A missing list was never recorded. */
const entrySchema = z.looseObject({
  number: z.int(),
  createdAtMs: z.number(),
  migrations: z.array(migrationSchema).readonly().optional(),
})

export type BrokenRequest = z.infer<typeof brokenRequestSchema>
export type Backend = z.infer<typeof backendSchema>
export type Migration = z.infer<typeof migrationSchema>
export type KnownFacts = z.infer<typeof entrySchema>

/** The name must not begin with `release-`, by which the history lists its releases. */
const record = defineRecord({
  name: 'facts-of-releases',
  schema: z.object({ version: z.literal(1), releases: z.array(entrySchema) }),
  isWrittenUnderLock: true,
  onDamage: 'ignore',
  loss: 'Windlass may not know that an earlier version fails on migrated data.',
  remedy: 'Check that yourself before you roll back across a migration.',
})

/** A migration that forbids a rollback is kept beyond this number. */
const keptReleases = 100

export async function readKnownFacts(stored: StoredRecords): Promise<readonly KnownFacts[]> {
  return (await record.read(stored))?.releases ?? []
}

export function isAbout(facts: KnownFacts, { number, createdAtMs }: Pick<KnownFacts, 'number' | 'createdAtMs'>) {
  return facts.number === number && facts.createdAtMs === createdAtMs
}

/** Replaces the migrations of one release. The caller holds the lock. */
export async function writeKnownFacts(stored: StoredRecords, facts: KnownFacts): Promise<void> {
  const all = await readKnownFacts(stored)
  const earlier = all.find((one) => isAbout(one, facts))
  const merged = { ...earlier, ...facts }
  if (isDeepStrictEqual(earlier, merged)) return
  const releases = [...all.filter(({ number }) => number !== facts.number), merged]
    .toSorted((one, other) => one.number - other.number)
    .filter(
      ({ number, migrations }) =>
        Math.abs(facts.number - number) <= keptReleases || migrations?.some(({ oldVersion }) => oldVersion === 'fails'),
    )
  await record.write(stored, { version: 1, releases })
}
