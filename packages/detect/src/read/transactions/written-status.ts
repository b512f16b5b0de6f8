const words = {
  failed: /^(0|0\.0|0x00?|f|false|error|revert|reverted|fail|failed|failure)$/i,
  succeeded: /^(1|1\.0|0x0?1|t|true|yes|ok|success(ful)?|succeeded|completed?|confirmed|executed|mined|settled)$/i,
  /** No receipt has such a status, but a ledger may. */
  unpaid: /^(cancell?ed|rejected|declined|blocked|dropped|replaced|expired|pending|queued)($|[ _-])/i,
}
const meanings = Object.keys(words) as (keyof typeof words)[]

/** Reads a status in any of the forms that clients and exporters write. Returns `undefined` for an unknown one. */
export function statusOf(value: unknown): keyof typeof words | undefined {
  if (value === undefined || typeof value === 'object') return undefined
  return meanings.find((meaning) => words[meaning].test(String(value)))
}

/** Returns whether the status of a receipt says that its call failed. Any other value counts as success. */
export function isFailure(status: unknown): boolean {
  return statusOf(status) === 'failed'
}
