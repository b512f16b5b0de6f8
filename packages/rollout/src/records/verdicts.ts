import { digestOf } from '@windlass/target/canonical-json'
import { defineRecord, type StoredRecords } from '@windlass/target/stored-record'
import { z } from 'zod'
import type { Action } from './action-history.ts'
import { migratedCheck } from './conversions/open-checks.ts'
import { unrecordedVerdict } from './conversions/unrecorded-verdict.ts'
import { withStandingFailure } from './failed-checks.ts'
import type { Release } from './release.ts'
import { type Verdict, verdictSchema } from './verdict-schema.ts'

/* Verdicts have a record of their own, because older commands and watchers refuse a release with unknown fields. */

/** The history keeps as many releases, and as many actions. */
const keptOfEachKind = 20

const recordSchema = z.object({
  version: z.literal(1),
  verdicts: z.array(
    z.object({ of: z.enum(['release', 'action']), number: z.int(), digest: z.string(), verdict: verdictSchema }),
  ),
})

const record = defineRecord({
  name: 'verdicts',
  schema: recordSchema,
  onDamage: 'ignore',
  loss: 'Earlier verdicts come from the history, with fewer details.',
})

/** A release or an action, as the history has it. Only a release has an `intent`. */
export type HistoryEntry = Pick<Release | Action, 'number' | 'status' | 'createdAtMs' | 'paragraph'> &
  Partial<Pick<Release, 'intent'>>

/** Finds the verdict of an entry. One that is still running has none. */
export type Verdicts = (entry: HistoryEntry) => Verdict | undefined

/** An older command may rewrite an entry, and its verdict no longer holds then. */
function fingerprintOf({ number, status, createdAtMs, paragraph }: HistoryEntry): string {
  return digestOf([number, status, createdAtMs, paragraph ?? ''])
}

async function readRecord(stored: StoredRecords) {
  return (await record.read(stored))?.verdicts ?? []
}

export async function readVerdicts(stored: StoredRecords): Promise<Verdicts> {
  const byDigest = new Map((await readRecord(stored)).map(({ digest, verdict }) => [digest, verdict]))
  return (entry) => {
    const verdict = byDigest.get(fingerprintOf(entry))
    if (verdict === undefined) return unrecordedVerdict(entry)
    return withStandingFailure({ ...verdict, unverified: verdict.unverified.map(migratedCheck) }, entry)
  }
}

export async function writeVerdict(stored: StoredRecords, entry: HistoryEntry, verdict: Verdict): Promise<void> {
  const { number } = entry
  const of = entry.intent ? 'release' : 'action'
  const kept = (await readRecord(stored)).filter(
    (other) => other.of !== of || (other.number !== number && Math.abs(number - other.number) <= keptOfEachKind),
  )
  await record.write(stored, { version: 1, verdicts: [...kept, { of, number, digest: fingerprintOf(entry), verdict }] })
}
