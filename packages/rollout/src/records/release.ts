import { componentsAsStored } from '@windlass/stack/stored-stack'
import { defineRecord } from '@windlass/target/stored-record'
import { z } from 'zod'
import { intentSchema, operationSchema } from '../plan/plan.ts'
import { renderedSchema } from '../plan/rendered-schema.ts'
import { failureSchema } from '../run/rollout-event.ts'
import type { FailedCheck } from './known-facts.ts'

/**
 * State of a release.
 *
 * `running`: in progress, or its command was killed. `applied`: accepted by the target but not verified; the next
 * release verifies it or rolls it back. `rolled-back`: it failed, and the previous state runs again. `failed` and
 * `rollback-failed`: the system was left in its failed state. `removed`: a release that removes everything has
 * finished.
 */
const releaseStatusSchema = z.enum([
  'running',
  'deployed',
  'applied',
  'failed',
  'rolled-back',
  'rollback-failed',
  'interrupted',
  'removed',
])

/** The format of the records of releases that this version writes. It reads all earlier ones too. */
export const releaseFormat = 12

/** A release as stored in the history. It never holds the value of a secret: bodies name secrets by their source. */
export const releaseSchema = z.strictObject({
  number: z.int().min(1),
  status: releaseStatusSchema,
  intent: intentSchema,
  environment: z.string(),
  /** The description that the release was rendered from, as its caller stores it. */
  description: z.unknown(),
  rendered: renderedSchema,
  /** The command that created the release, with user, host and process id. */
  by: z.string(),
  createdAtMs: z.number(),
  finishedAtMs: z.number().optional(),
  /** The plan, stored before the first change. */
  operations: z.array(operationSchema),
  failure: failureSchema.optional(),
  /** A text that explains what happened and why; set if the release did not end as wanted. */
  paragraph: z.string().optional(),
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

export type Release = z.infer<typeof releaseSchema> & {
  /** The history adds these from the record of facts. Read them with `failedChecksOf`. */
  readonly failedChecks?: readonly FailedCheck[] | undefined
}
export type ReleaseStatus = z.infer<typeof releaseStatusSchema>
export type JournalEntry = z.infer<typeof journalEntrySchema>

export const releaseRecord = defineRecord({
  name: 'release-*',
  schema: releaseSchema,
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
export function watcherIn(description: unknown): string | undefined {
  return Object.entries(componentsAsStored(description)).find(([, { kind }]) => kind === 'watcher')?.[0]
}
