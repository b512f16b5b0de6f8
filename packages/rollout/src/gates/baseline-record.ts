import { nodeBaselineSchema } from '@windlass/facts/node-baseline'
import type { RecordStore } from '@windlass/target/record-store'
import { defineRecord } from '@windlass/target/stored-record'
import { z } from 'zod'
import { earlierStopFields } from '../records/conversions/earlier-stops.ts'

/** The state of nodes and disks when the last release passed. */
export const baselineSchema = z.object({
  version: z.literal(5).default(5),
  /** When the stack last started from nothing. What was known of its nodes before then no longer counts. */
  firstAtMs: z.number().optional(),
  /** The keys are the names of the replicas. */
  nodes: z.record(z.string(), nodeBaselineSchema).default({}),
  ...earlierStopFields,
  /** The replicas that started without a conclusive check for a second signer, each with the reason. */
  uncheckedKeys: z.array(z.object({ replica: z.string(), what: z.string(), atMs: z.number().optional() })).optional(),
  /** The URLs of routes that have responded before. If one stops responding, that counts as a hang. */
  answeredRoutes: z.array(z.string()).optional(),
  /** The last good status of each test request, by its id. */
  workingRoutes: z.record(z.string(), z.int()).optional(),
  /** The ids of the test requests that worked when the last change began. A command that finishes that change compares with these. */
  routesBeforeChange: z.array(z.string()).optional(),
  /** The ids of the test requests for which a replica's response does not count, because a release has cut them off at the ingress. */
  ingressOnlyRoutes: z.array(z.string()).optional(),
  /** The URL at which each check has last passed through an ingress, by the id of the check. */
  checkUrls: z.record(z.string(), z.string()).optional(),
  /** The URLs of the routes that failed before the last release too, so that it is not to blame. */
  excusedRoutes: z.array(z.string()).optional(),
  /** The URLs of the routes that began to hang with the last release. */
  silencedRoutes: z.array(z.string()).optional(),
  /** The keys are the names of the volumes or file systems. */
  disks: z.record(z.string(), z.object({ atMs: z.number(), usedBytes: z.number() })).default({}),
})

export type Baseline = z.infer<typeof baselineSchema>

const record = defineRecord({
  name: 'baseline',
  schema: baselineSchema,
  isWrittenUnderLock: true,
  onDamage: 'ignore',
  loss: 'Nodes, routes and disks are not compared with their state after the last release.',
})

/** Returns an empty baseline if there is none, or if it is damaged. The next release writes it again. */
export async function readBaseline(records: RecordStore, signal: AbortSignal): Promise<Baseline> {
  return (await record.read({ records, signal })) ?? baselineSchema.parse({})
}

/** Changes some fields of the baseline, and writes it only if they differ. The caller holds the lock. */
export async function updateBaseline(
  records: RecordStore,
  signal: AbortSignal,
  changesOf: (known: Baseline) => Partial<Baseline>,
): Promise<void> {
  const known = await readBaseline(records, signal)
  const value = { ...known, ...changesOf(known) }
  if (JSON.stringify(value) !== JSON.stringify(known)) await record.write({ records, signal }, value)
}
