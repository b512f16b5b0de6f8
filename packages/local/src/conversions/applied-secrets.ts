import type { RevisionRecord } from '../state/revision-record.ts'

/**
 * Whether `.env` may supply a secret whose last value is not on record. Up to 0.3.0, only its first value was recorded, and which variables
 * `.env` had ever supplied: the values of `ofDotenv`.
 */
export function mayReplaceUnrecorded(
  revisions: RevisionRecord,
  { id, part, variable, value }: Readonly<Record<'id' | 'part' | 'variable' | 'value', string>>,
  ofDotenv: Readonly<Record<string, string>>,
): boolean {
  const first = revisions.baselineOf(id).parts[part]
  return first === undefined || first === revisions.fingerprint(value) || Object.values(ofDotenv).includes(variable)
}
