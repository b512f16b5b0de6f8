import { CodedError } from '@windlass/errors/coded-error'
import type { z } from 'zod'

/** Describes one kind of record that Windlass keeps for itself. */
export interface RecordDefinition<Value = unknown> {
  /** The name of the record, in which `*` stands for a key such as a component or a number. */
  readonly name: string
  /** The schema includes the version, if the record has one. A record of a later version does not match, and counts as damaged. */
  readonly schema: z.ZodType<Value>
  /** Whether a damaged record reads as a missing one, or fails whatever needs it. */
  readonly onDamage: 'ignore' | 'refuse'
  /** A sentence that says what the user loses with it. */
  readonly loss: string
  /** What the user can do about it. By default, nothing is needed. */
  readonly remedy?: string
}

/** The value is undefined if the record is missing or damaged. */
export interface InspectedRecord<Value> {
  readonly value?: Value | undefined
  readonly damage?: CodedError | undefined
}

export function describeDamage({ loss, remedy }: RecordDefinition, place: string): Record<'message' | 'hint', string> {
  return {
    message: `The record ${place} cannot be read: it is damaged, or a newer version of Windlass wrote it. ${loss}`,
    hint: remedy ?? 'Windlass writes it again when it has something to record, and keeps a copy.',
  }
}

const reportedMs = 7 * 86_400_000

/** Names the copy of a damaged record that is about to be replaced. */
export function copyNameOf(name: string): string {
  return `damaged-${Date.now()}-${name}`
}

/** Returns the name of the record that a copy was made of, for a week. */
export function recentlyReplaced(copyName: string): string | undefined {
  const [, atMs, name] = /^damaged-(\d+)-(.+)$/.exec(copyName) ?? []
  return Date.now() - Number(atMs) < reportedMs ? name : undefined
}

/** Error codes of record stores which mean that the record itself is damaged. */
const damageCodes: ReadonlySet<string> = new Set([
  'ROLLOUT_RECORD_INVALID',
  'CLUSTER_RECORD_DAMAGED',
  'LOCAL_STATE_UNREADABLE',
])

export function isDamage(error: unknown): error is CodedError {
  return error instanceof CodedError && damageCodes.has(error.code)
}

/** Lets a damaged record count as missing, so that it blocks no recovery. Throws any other error again. */
export function ignoreDamage(error: unknown): undefined {
  if (!isDamage(error)) throw error
}
