import { defineRecord } from '@windlass/target/stored-record'
import type { Target } from '@windlass/target/target'
import { z } from 'zod'

/** Which cluster is active. Every cluster keeps this record, and the latest one counts. */
const rolesSchema = z.object({
  version: z.literal(1),
  atMs: z.number(),
  /** The cluster with the newest data. */
  active: z.string(),
  /** A failover that has not moved the data yet. `isLost`: the active cluster takes no last backup. */
  moving: z.object({ to: z.string(), startedAtMs: z.number(), isLost: z.boolean() }).optional(),
  /** For each component that the last failover restored, this has the time of the data and its age at the failover. */
  restored: z.array(z.object({ component: z.string(), atMs: z.number(), lostMs: z.number() })).optional(),
})

export type Roles = z.infer<typeof rolesSchema>

const record = defineRecord({
  name: 'roles',
  schema: rolesSchema,
  onDamage: 'refuse',
  loss: 'This cluster does not know which cluster is active.',
  remedy: 'Delete it, so that the record of another cluster counts.',
})

export async function readRoles({ records }: Target, signal: AbortSignal): Promise<Roles | undefined> {
  return record.read({ records, signal })
}

export function writeRoles({ records }: Target, value: Roles, signal: AbortSignal): Promise<void> {
  return record.write({ records, signal }, value)
}

/** A record that replaces `known`, and those of lost clusters that were made before now. */
export function laterRoles(known: Roles, roles: Omit<Roles, 'version' | 'atMs'>, nowMs: number): Roles {
  return { ...roles, version: 1, atMs: Math.max(known.atMs + 1, nowMs) }
}

/** Whether the records name `to` as the active cluster. One that was lost believes so, too: only the mark knows better. */
export function isBelievedActive(known: Roles, to: string): boolean {
  return known.moving === undefined && known.active === to
}

/**
 * The record of a failover: that of an interrupted one, a new one, or no failover if `to` has the newest data. Pure.
 * `marked` is the cluster that the mark beside the copies names; it is only needed if {@link isBelievedActive}.
 */
export function rolesOfFailover(
  known: Roles,
  options: {
    readonly to: string
    readonly lost: readonly string[]
    readonly marked: string | undefined
    readonly nowMs: number
  },
): Roles {
  const { to, lost, marked, nowMs } = options
  const active = marked ?? known.active
  if (isBelievedActive(known, to) && active === to) return laterRoles(known, known, nowMs)
  const open = known.moving?.to === to ? known.moving : undefined
  const isLost = (open?.isLost ?? false) || lost.includes(active)
  return laterRoles(known, { active, moving: { to, startedAtMs: open?.startedAtMs ?? nowMs, isLost } }, nowMs)
}

/** The clusters that a person has declared off, now or when this failover began. */
export function unseenClusters({ active, moving }: Roles, lost: readonly string[]): readonly string[] {
  return moving?.isLost ? [...new Set([active, ...lost])] : lost
}
