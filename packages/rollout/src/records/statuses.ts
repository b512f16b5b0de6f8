import { z } from 'zod'

/**
 * State of a release.
 *
 * `running`: in progress, or its command was killed. `applied`: accepted by the target but not verified; the next
 * release verifies it or rolls it back. `rolled-back`: it failed, and the previous state runs again. `failed` and
 * `rollback-failed`: the system was left in its failed state. `removed`: a release that removes everything has
 * finished.
 */
export const releaseStatusSchema = z.enum([
  'running',
  'deployed',
  'applied',
  'failed',
  'rolled-back',
  'rollback-failed',
  'interrupted',
  'removed',
])

/** State of an action. `running`: in progress, or its command was killed. */
export const actionStatusSchema = z.enum(['running', 'done', 'failed', 'interrupted'])

export type EntryStatus = z.infer<typeof releaseStatusSchema | typeof actionStatusSchema>
