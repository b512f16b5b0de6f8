import type { Stack } from '@windlass/stack/stack'
import { stackSchema } from '@windlass/stack/stack'
import { componentsIn } from '@windlass/stack/stored-stack'
import { defineRecord } from '@windlass/target/stored-record'
import { z } from 'zod'
import { intentSchema, operationSchema } from '../plan/plan.ts'
import { renderedSchema } from '../plan/rendered-schema.ts'
import { failureSchema } from '../run/rollout-event.ts'
import { currentRelease } from './conversions/history-entries.ts'
import { failedCheckSchema } from './failed-checks.ts'
import { detailsSchema, type ReleaseDetails } from './release-details.ts'
import { releaseStatusSchema } from './statuses.ts'
import { verdictSchema } from './verdict-schema.ts'

/** The format of the records of releases that this version writes. It reads all earlier ones too. */
export const releaseFormat = 12

/** A release as stored in the history. It never holds the value of a secret: bodies name secrets by their source. */
export const releaseSchema = z.strictObject({
  format: z.literal(releaseFormat),
  number: z.int().min(1),
  status: releaseStatusSchema,
  intent: intentSchema,
  environment: z.string(),
  /** The stack that the release was rendered from. A removal has none, nor has a release that was recovered from the running state. */
  description: stackSchema.optional(),
  rendered: renderedSchema,
  /** The command that created the release, with user, host and process id. */
  by: z.string(),
  createdAtMs: z.number(),
  finishedAtMs: z.number().optional(),
  /** The plan, stored before the first change. */
  operations: z.array(operationSchema),
  failure: failureSchema.optional(),
  /** Tells people what happened and why, if the release did not end as wanted. `paragraphOf` adds the facts below. */
  paragraph: z.string().optional(),
  /** Read it with `verdictOf`. An invalid one must not cost the release. */
  verdict: verdictSchema.optional().catch(undefined).optional(),
  /** Read them with `failedChecksOf`. */
  failedChecks: z.array(failedCheckSchema).readonly().optional(),
  /** The previous version fails on the data that this release has migrated. */
  hasBreakingMigration: z.literal(true).optional(),
  details: detailsSchema.loose().optional() as z.ZodOptional<z.ZodType<ReleaseDetails>>,
  /** The runbook for the failure, if there is one. */
  runbook: z.string().optional(),
  /** Name of the record with the evidence. */
  evidence: z.string().optional(),
  /** The rollback, planned after the release had failed; without `to` everything was removed. */
  rollback: z.strictObject({ to: z.int().optional(), operations: z.array(operationSchema) }).optional(),
})

export const journalEntrySchema = z.strictObject({
  stage: z.enum(['release', 'rollback', 'removal', 'verification', 'action']),
  operation: z.string(),
  startedAtMs: z.number(),
  finishedAtMs: z.number().optional(),
})

export type Release = Omit<z.infer<typeof releaseSchema>, 'format'>
export type ReleaseStatus = z.infer<typeof releaseStatusSchema>
export type JournalEntry = z.infer<typeof journalEntrySchema>

export const releaseRecord = defineRecord({
  name: 'release-*',
  schema: releaseSchema,
  convert: currentRelease,
  onDamage: 'refuse',
  isHistory: true,
  isWrittenUnderLock: true,
  loss: 'There is no rollback to that release.',
  remedy: 'Deploy the stack file again, which records a new release, or roll back to an intact one.',
})

export const journalRecord = defineRecord({
  name: 'journal-*',
  schema: z.array(journalEntrySchema),
  onDamage: 'ignore',
  isHistory: true,
  loss: 'The times of the steps of that release are unknown.',
})

export const evidenceRecord = defineRecord({
  name: 'evidence-*',
  schema: z.unknown(),
  onDamage: 'ignore',
  isHistory: true,
  loss: 'The logs of that failure are gone.',
})

/** Names of the records of a release. They sort in the order of the releases. */
export const recordPrefixes = {
  release: releaseRecord.nameOf(),
  journal: journalRecord.nameOf(),
  evidence: evidenceRecord.nameOf(),
}

export function recordName(kind: keyof typeof recordPrefixes, release: number): string {
  return `${recordPrefixes[kind]}${String(release).padStart(6, '0')}`
}

export function releaseNumber(name: string): number {
  return Number(name.slice(name.lastIndexOf('-') + 1))
}

/** A chain that a rollback does not revert, because its rules have changed since. */
export interface KeptChain {
  readonly component: string
  /** First block that the earlier rules would judge differently. */
  readonly fromHeight: number
  /** Release whose rules the chain keeps. */
  readonly release: number
}

/** Says why the chain is kept, as a phrase that follows its name. */
export function keptReason({ fromHeight, release }: KeptChain): string {
  return `keeps the rules of release ${release}: they change at height ${fromHeight}, and a node with the earlier rules would fork`
}

/** These phrases follow `release 2` in a sentence about its status. */
export const statusInWords: Readonly<Record<Release['status'], string>> = {
  running: 'is being rolled out',
  deployed: 'is deployed',
  applied: 'was applied',
  failed: 'has failed',
  'rolled-back': 'failed and was rolled back',
  'rollback-failed': 'failed, and so did its rollback',
  interrupted: 'was interrupted',
  removed: 'was removed',
}

/** Returns the ids of the resources that these releases were to apply. */
export function changedBy(releases: readonly Release[]): readonly string[] {
  return releases.flatMap(({ operations }) =>
    operations.flatMap(({ kind, resource }) => (kind === 'apply' ? resource : [])),
  )
}

/** Name of the watcher in the description of a release; `undefined` if it has none. */
export function watcherIn(description: Stack | undefined): string | undefined {
  return Object.entries(componentsIn(description)).find(([, { kind }]) => kind === 'watcher')?.[0]
}

/** Returns the duration of a finished release, counted from the start of its deploy. */
export function wholeTimeMs({ createdAtMs, finishedAtMs, details }: Release): number | undefined {
  return finishedAtMs === undefined ? undefined : finishedAtMs - (details?.startedAtMs ?? createdAtMs)
}
