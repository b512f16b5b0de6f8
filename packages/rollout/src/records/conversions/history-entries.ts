import { currentDescription } from '@windlass/stack/stored-description'
import { digestOf } from '@windlass/target/canonical-json'
import type { StoredRecords } from '@windlass/target/stored-record'
import { z } from 'zod'
import { actionStatusSchema, releaseStatusSchema } from '../statuses.ts'
import { type Verdict, verified } from '../verdict-schema.ts'
import { plainVerdict } from '../verdicts.ts'
import { withResourceFacts } from './resource-facts.ts'
import { factsIn, withFields } from './sentences.ts'
import { readDetails, readFailedChecks, readVerdicts } from './side-records.ts'

const operationsSchema = z.array(z.looseObject({ kind: z.string(), reason: z.string() }))

const entrySchema = z.looseObject({
  number: z.int(),
  status: releaseStatusSchema.or(actionStatusSchema),
  createdAtMs: z.number(),
  paragraph: z.string().optional(),
})

const actionSchema = entrySchema.extend({ version: z.literal(1) })
const releaseSchema = entrySchema.extend({ format: z.never().optional(), operations: operationsSchema })

/** Converts the record of an action up to format 11. Any other content stays as it is. */
export async function currentAction(content: unknown, stored: StoredRecords): Promise<unknown> {
  const action = actionSchema.safeParse(content).data
  if (action === undefined) return content
  const { rest, unverified } = factsIn(action.paragraph)
  const verdict = (await recordedVerdict(action, stored)) ?? plainVerdict(action.status, unverified)
  return { ...action, version: 2, paragraph: rest, verdict }
}

/** Converts the record of a release up to format 11, which had no number. Any other content stays as it is. */
export async function currentRelease(content: unknown, stored: StoredRecords): Promise<unknown> {
  const release = releaseSchema.safeParse(content).data
  if (release === undefined) return content
  const { number, createdAtMs, status, paragraph } = release
  const isOwn = (one: { number: number; createdAtMs: number }) =>
    one.number === number && one.createdAtMs === createdAtMs
  const [recorded, details, checks] = await Promise.all([
    recordedVerdict(release, stored),
    readDetails(stored),
    // A release without a paragraph has no failed checks.
    paragraph === undefined ? undefined : readFailedChecks(stored),
  ])
  const { rest, unverified, failedChecks, hasBreakingMigration, isRecovered } = factsIn(paragraph)
  const derived = isRecovered ? { ...verified, outcome: 'not-verified' } : plainVerdict(status, unverified)
  return {
    ...release,
    format: 12,
    description: currentDescription(release['description']),
    rendered: withResourceFacts(release['rendered']),
    operations: release.operations.map(withEffect),
    paragraph: rest,
    verdict: recorded ?? derived,
    failedChecks: checks?.releases.find(isOwn)?.failedChecks ?? failedChecks,
    hasBreakingMigration,
    details: details?.releases.find(isOwn)?.details,
  }
}

/** A verdict was stored under a digest of its entry, and held only until the entry was written again. */
async function recordedVerdict(
  entry: z.infer<typeof entrySchema>,
  stored: StoredRecords,
): Promise<Verdict | undefined> {
  const { number, status, createdAtMs, paragraph = '' } = entry
  const digest = digestOf([number, status, createdAtMs, paragraph])
  const verdict = (await readVerdicts(stored))?.verdicts.findLast((one) => one.digest === digest)?.verdict
  return verdict && { ...verdict, unverified: verdict.unverified.map(withFields) }
}

function withEffect(operation: z.infer<typeof operationsSchema>[number]): unknown {
  const isCreation = operation.kind === 'apply' && operation.reason.includes(' is created')
  return isCreation ? { ...operation, effect: 'create' } : operation
}
