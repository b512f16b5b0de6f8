import { CodedError } from '@windlass/errors/coded-error'
import { isRecord } from '@windlass/interfaces/json-text'
import { z } from 'zod'

/** Describes one kind of record that Windlass keeps for itself. */
export interface RecordDefinition<Value = unknown> {
  /** The name of the record, in which `*` stands for a key such as a component or a number. */
  readonly name: string
  /** The schema includes the version, if the record has one. A higher one, or a number in `format`, marks a later format. */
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
    message: `The record ${place} cannot be read: it is damaged. ${loss}`,
    hint: remedy ?? 'Windlass writes it again when it has something to record, and keeps a copy.',
  }
}

/** Returns the error for a record that its schema has rejected, if a later version of Windlass has written it. */
export function laterFormatError(
  { schema }: RecordDefinition,
  content: unknown,
  place: string,
): CodedError | undefined {
  const stored = isRecord(content) ? content : {}
  const issues = schema.safeParse(content).error?.issues ?? []
  const isAboveKnown = (key: string) => {
    const number = stored[key]
    const isBelow = (known: unknown) => typeof number === 'number' && Number(known) < number
    return issues.some((one) => one.code === 'invalid_value' && one.path.join() === key && one.values.every(isBelow))
  }
  const knowsFormat = schema instanceof z.ZodObject && 'format' in schema.shape
  // Damage adds no fields, but a later version adds settings.
  const hasFurtherFields = issues.length > 0 && issues.every(({ code }) => code === 'unrecognized_keys')
  const hasLaterFormat =
    typeof stored['format'] === 'number' && (!knowsFormat || isAboveKnown('format') || hasFurtherFields)
  if (!hasLaterFormat && !isAboveKnown('version')) return undefined
  return new CodedError('ROLLOUT_LATER_FORMAT', `A later version of Windlass has written the record ${place}.`, {
    hint: 'Upgrade Windlass. Until then, `stop`, `down` and `logs` work.',
    details: { record: place },
  })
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

/** Error codes of record stores which mean that the record itself cannot be read. */
const damageCodes: ReadonlySet<string> = new Set([
  'ROLLOUT_RECORD_INVALID',
  'ROLLOUT_LATER_FORMAT',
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
