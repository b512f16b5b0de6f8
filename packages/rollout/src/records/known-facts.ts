import { isDeepStrictEqual } from 'node:util'
import { defineRecord, type StoredRecords } from '@windlass/target/stored-record'
import { z } from 'zod'

/* What is known about a release has a record of its own, because older commands and watchers refuse a release with unknown fields. */

/** A route or check that is known to fail on a release. */
const failedCheckSchema = z.object({
  name: z.string(),
  /** Says how it fails, in a sentence without its full stop. */
  what: z.string(),
  /** Whether an earlier release broke it, and this one has only left it so. */
  isInherited: z.boolean(),
  component: z.string().optional(),
})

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
  /** Windlass 0.5.0 did not store which requests had failed. */
  broken: z.array(brokenRequestSchema).readonly(),
})

/** Numbers begin again after a history was lost, so the time is part of the key. A missing list was never recorded. */
const entrySchema = z.looseObject({
  number: z.int(),
  createdAtMs: z.number(),
  migrations: z.array(migrationSchema).readonly().optional(),
  failedChecks: z.array(failedCheckSchema).readonly().optional(),
})

export type FailedCheck = z.infer<typeof failedCheckSchema>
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

/** The facts outlast their releases in the history. One that forbids a rollback is kept beyond this number. */
const keptReleases = 100

export async function readKnownFacts(stored: StoredRecords): Promise<readonly KnownFacts[]> {
  return (await record.read(stored))?.releases ?? []
}

export function isAbout(facts: KnownFacts, { number, createdAtMs }: Pick<KnownFacts, 'number' | 'createdAtMs'>) {
  return facts.number === number && facts.createdAtMs === createdAtMs
}

/** Replaces the lists that `facts` has for one release. The caller holds the lock. */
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
