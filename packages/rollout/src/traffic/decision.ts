import { defineRecord, type StoredRecords } from '@windlass/target/stored-record'
import { z } from 'zod'

/* The command that tries a new version and the people who decide about it talk through two records. */

const stepSchema = z.object({
  release: z.int(),
  /** Id of the gate that waits. */
  gate: z.string(),
  component: z.string(),
  percent: z.int(),
  /** Says what was counted, what it waits for, and what happens without an answer. */
  reason: z.string(),
  /** The deadline at which all traffic returns to the old version, unless the step has passed. */
  backAtMs: z.number().optional(),
})

const decisionSchema = stepSchema.pick({ release: true, gate: true }).extend({
  answer: z.enum(['promote', 'abort']),
  by: z.string(),
})

const stepRecord = defineRecord({
  name: 'traffic-step',
  schema: stepSchema.nullable(),
  onDamage: 'ignore',
  loss: 'A running canary cannot be promoted before its next step.',
})

const decisionRecord = defineRecord({
  name: 'traffic-decision',
  schema: decisionSchema,
  onDamage: 'ignore',
  loss: 'The last decision about a canary has to be made again.',
})

export type TrafficStep = z.infer<typeof stepSchema>
export type TrafficDecision = z.infer<typeof decisionSchema>

/** Stores the current traffic step, or `null` if no decision is pending. */
export function writeStep(stored: StoredRecords, value: TrafficStep | null): Promise<void> {
  return stepRecord.write(stored, value)
}

/** The step that this release is at, if it is trying a new version. */
export async function readStep(
  stored: StoredRecords,
  release: { readonly number: number; readonly status: string; readonly rollback?: unknown } | undefined,
): Promise<TrafficStep | undefined> {
  if (release?.status !== 'running' || release.rollback !== undefined) return undefined
  const data = await stepRecord.read(stored)
  return data?.release === release.number ? data : undefined
}

export function writeDecision(stored: StoredRecords, value: TrafficDecision): Promise<void> {
  return decisionRecord.write(stored, value)
}

/** Reads the decision for this step, if any. An abort also applies to later steps, because the step it targeted may have just passed. */
export async function readDecision(
  stored: StoredRecords,
  { release, gate }: Pick<TrafficDecision, 'release' | 'gate'>,
): Promise<TrafficDecision | undefined> {
  const data = await decisionRecord.read(stored)
  return data?.release === release && (data.gate === gate || data.answer === 'abort') ? data : undefined
}
