import { z } from 'zod'
import { secretValueSourceSchema } from './secret-source.ts'

/** How the data of a process set is copied with restic. */
export const localBackupSchema = z.strictObject({
  /** The repository is `STACK-COMPONENT-backup` below `to`. */
  to: z.string(),
  stack: z.string(),
  environment: z.string(),
  /** By the variable of restic, or `ssh-key`. */
  secrets: z.record(z.string(), secretValueSourceSchema),
  /** Set by the target: what stands for the value of each secret. */
  values: z.record(z.string(), z.string()).optional(),
  hostKey: z.string().optional(),
  /** Omitted if copies are never deleted. */
  keep: z.strictObject({ days: z.int(), weeks: z.int(), months: z.int() }).optional(),
  /** What makes a copy consistent: `before` and `after`, a snapshot that Windlass's node serves, a stop, or a dump. */
  method: z.enum(['commands', 'node', 'stop', 'dump']),
  /** For a compose service: the paths of the mounts to copy; all that it writes to if omitted. */
  paths: z.array(z.string()).optional(),
  before: z.array(z.string()).optional(),
  after: z.array(z.string()).optional(),
  /** A dump has either a preset, or the commands `dump` and `load`. */
  preset: z.enum(['postgres', 'mongodb']).optional(),
  dump: z.array(z.string()).optional(),
  load: z.array(z.string()).optional(),
  offlineLoad: z.boolean().optional(),
})

export type LocalBackup = z.infer<typeof localBackupSchema>
