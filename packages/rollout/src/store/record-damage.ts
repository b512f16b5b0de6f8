import { CodedError } from '@windlass/errors/coded-error'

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
