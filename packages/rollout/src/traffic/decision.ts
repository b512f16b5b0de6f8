import type { RecordStore } from '@windlass/target/target'
import { z } from 'zod'

/** The command that tries a new version and the people who decide about it talk through these two records. */
const names = { step: 'traffic-step', decision: 'traffic-decision' } as const

const stepSchema = z.object({
  release: z.int(),
  /** Id of the gate that waits. */
  gate: z.string(),
  component: z.string(),
  percent: z.int(),
  /** Says what was counted, what it waits for, and what happens without an answer. */
  reason: z.string(),
  /** When all requests go back at the latest, unless the step has passed. */
  backAtMs: z.number().optional(),
})

const decisionSchema = stepSchema.pick({ release: true, gate: true }).extend({
  answer: z.enum(['promote', 'abort']),
  by: z.string(),
})

export type TrafficStep = z.infer<typeof stepSchema>
export type TrafficDecision = z.infer<typeof decisionSchema>

interface Stored {
  readonly records: RecordStore
  readonly signal: AbortSignal
}

/** `null` says that there is nothing left to decide. */
export function writeStep({ records, signal }: Stored, value: TrafficStep | null): Promise<void> {
  return records.write({ name: names.step, value, signal })
}

/** The step that this release is at, if it is trying a new version. */
export async function readStep(
  { records, signal }: Stored,
  release: { readonly number: number; readonly status: string; readonly rollback?: unknown } | undefined,
): Promise<TrafficStep | undefined> {
  if (release?.status !== 'running' || release.rollback !== undefined) return undefined
  const { data } = stepSchema.safeParse(await records.read({ name: names.step, signal }))
  return data?.release === release.number ? data : undefined
}

export function writeDecision({ records, signal }: Stored, value: TrafficDecision): Promise<void> {
  return records.write({ name: names.decision, value, signal })
}

/** The decision about this step, if there is one. An abort holds for later steps too: its own may have just passed. */
export async function readDecision(
  { records, signal }: Stored,
  { release, gate }: Pick<TrafficDecision, 'release' | 'gate'>,
): Promise<TrafficDecision | undefined> {
  const { data } = decisionSchema.safeParse(await records.read({ name: names.decision, signal }))
  return data?.release === release && (data.gate === gate || data.answer === 'abort') ? data : undefined
}
