import { z } from 'zod'
import { defineRecord } from './records/stored-record.ts'

/** Where a backup is: in the storage of the cluster, outside it, or in a file on a volume for archives. */
export const backupPlaces = ['snapshot', 'copy', 'archive'] as const
export type BackupPlace = (typeof backupPlaces)[number]

/** The result of the last drill of a component: a backup that was restored to prove that it can be. */
const drillSchema = z.object({
  component: z.string(),
  atMs: z.number(),
  from: z.enum(backupPlaces),
  isProven: z.boolean(),
  /** Whether the backup could be read, if that was recorded. */
  isRestored: z.boolean().optional(),
  /** Why the restored data is not proven, or what proves it. */
  detail: z.string(),
  /** Why the data may be corrupt, even if it has passed its checks. */
  unverified: z.string().optional(),
  /** From the start of the restore until the component had passed its checks. */
  tookMs: z.number(),
  /** Age of the backup when the drill began: what a loss at that moment would have cost. */
  lostMs: z.number(),
  allowedTookMs: z.number(),
  allowedLostMs: z.number(),
})

export type Drill = Readonly<z.infer<typeof drillSchema>>

/** Whether a drill proved that a backup can be relied on. */
export function isGoodDrill(drill: Drill): boolean {
  return meetsObjectives(drill) && drill.unverified === undefined
}

/** Whether the restored data passed its checks, within the objectives of its backup. */
export function meetsObjectives({ isProven, tookMs, allowedTookMs, lostMs, allowedLostMs }: Drill): boolean {
  return isProven && tookMs <= allowedTookMs && lostMs <= allowedLostMs
}

export const drillRecord = defineRecord({
  name: 'drilled-*',
  schema: drillSchema,
  onDamage: 'ignore',
  loss: 'The backups of that component count as untested.',
  remedy: 'Run `windlass drill` again.',
})
