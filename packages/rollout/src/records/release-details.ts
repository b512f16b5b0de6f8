import { defineRecord, type StoredRecords } from '@windlass/target/stored-record'
import { z } from 'zod'
import type { Release } from './release.ts'

/* Older commands and watchers refuse a release with unknown fields, so its further facts have a record of their own. */

/** The history keeps 20 releases, and the last good ones however many have failed since. */
const keptReleases = 100

/** Every field is optional, so a new one needs no new version. */
const detailsSchema = z.object({
  /** This version of Windlass has made the release. */
  windlass: z.object({ version: z.string(), commit: z.string().optional() }).optional(),
  /** When the deploy began. Its builds and the releases of its jobs come before this release. */
  startedAtMs: z.number().optional(),
  /** The release has only run the jobs of a first deploy, so it has never served the whole stack. */
  isFirstPart: z.literal(true).optional(),
  /** The variables of `.env` that had no effect. A deploy names each only once. */
  unusedVariables: z.array(z.string()).optional(),
  /** The Git commit that was checked out. `hasEdits` says that tracked files differed from it. */
  commit: z.object({ hash: z.string(), subject: z.string(), hasEdits: z.boolean() }).optional(),
})

/** The fields that a later version has written are kept. */
const recordSchema = z.object({
  version: z.literal(1),
  releases: z.array(z.object({ number: z.int(), createdAtMs: z.number(), details: detailsSchema.loose() })),
})

/** The name must not begin with `release-`, by which the history lists its releases. */
const record = defineRecord({
  name: 'details-of-releases',
  schema: recordSchema,
  onDamage: 'ignore',
  loss: 'The commits of earlier releases are unknown, so an outdated checkout gets no warning.',
})

export type ReleaseDetails = z.infer<typeof detailsSchema>
export type Commit = NonNullable<ReleaseDetails['commit']>

/** Numbers begin again after a history was lost, so the time is part of the key. */
type ReleaseKey = Pick<Release, 'number' | 'createdAtMs'>

async function readRecord(stored: StoredRecords) {
  return (await record.read(stored))?.releases ?? []
}

/** Returns a function that finds the details of a release. They are empty if none were recorded. */
export async function readReleaseDetails(stored: StoredRecords): Promise<(release: ReleaseKey) => ReleaseDetails> {
  const all = await readRecord(stored)
  return ({ number, createdAtMs }) =>
    all.find((one) => one.number === number && one.createdAtMs === createdAtMs)?.details ?? {}
}

/** Stores the details of a release, unless they are empty. */
export async function writeReleaseDetails(
  stored: StoredRecords,
  { number, createdAtMs }: ReleaseKey,
  details: ReleaseDetails,
): Promise<void> {
  if (Object.values(details).every((value) => value === undefined)) return
  const others = (await readRecord(stored)).filter((one) => one.number !== number)
  const releases = [...others, { number, createdAtMs, details }].slice(-keptReleases)
  await record.write(stored, { version: 1, releases })
}

/** Returns `commit 4f2a91c`, or `commit 4f2a91c with edits`. */
export function commitText({ hash, hasEdits }: Commit): string {
  return `commit ${hash.slice(0, 7)}${hasEdits ? ' with edits' : ''}`
}

/** Returns the duration of a finished release, counted from the start of its deploy. */
export function wholeTimeMs(
  { createdAtMs, finishedAtMs }: Release,
  { startedAtMs = createdAtMs }: ReleaseDetails,
): number | undefined {
  return finishedAtMs === undefined ? undefined : finishedAtMs - startedAtMs
}
