import { defineRecord, type StoredRecords } from '@windlass/target/stored-record'
import { z } from 'zod'
import { currentConfirmation } from '../../conversions/confirmations.ts'
import type { CheckResult } from '../check-result.ts'

const dayMs = 86_400_000

const confirmationSchema = z.object({
  /** Id of the check. */
  check: z.string(),
  /** `sam on build-3` */
  by: z.string(),
  atMs: z.number(),
  expiresAtMs: z.number(),
  note: z.string().optional(),
  /** The release that ran then. */
  release: z.int(),
  /** A load test has failed, for the reason in `note`. */
  hasFailed: z.boolean().optional(),
})

const record = defineRecord({
  name: 'go-live',
  schema: z.array(confirmationSchema),
  onDamage: 'ignore',
  loss: 'The confirmations of `go-live` have to be given again.',
})

/** What a person, or a load test, has confirmed about a release. */
type Confirmation = z.infer<typeof confirmationSchema>

/** By the id of their check; unreadable ones have to be given again. */
export async function readConfirmations(stored: StoredRecords): Promise<ReadonlyMap<string, Confirmation>> {
  return new Map((await record.read(stored))?.map(currentConfirmation).map((one) => [one.check, one]))
}

/** Remembers that the user has confirmed these checks. Each replaces the earlier confirmation or failure of its check. */
export async function recordConfirmations(
  stored: StoredRecords,
  checks: readonly string[],
  given: Pick<Confirmation, 'by' | 'atMs' | 'release' | 'note' | 'hasFailed'> & { readonly days: number },
): Promise<void> {
  if (checks.length === 0) return
  const { days, ...rest } = given
  const added = checks.map((check) => [check, { check, ...rest, expiresAtMs: given.atMs + days * dayMs }] as const)
  await record.write(stored, [...new Map([...(await readConfirmations(stored)), ...added]).values()])
}

/** Kinds of checks whose result a later release may change. */
const releaseBoundChecks = /^(load-tested|restore-drilled)\//

/** A check that is confirmed, has failed its last attempt, or says why its confirmation no longer counts. It never overrides a failure. */
export function withConfirmation(
  result: CheckResult,
  confirmation: Confirmation | undefined,
  now: { readonly atMs: number; readonly release: number },
): CheckResult {
  if (result.state !== 'confirm' || confirmation === undefined) return result
  const { by, atMs, expiresAtMs, note, release } = confirmation
  if (confirmation.hasFailed)
    return { ...result, state: 'fail', detail: `it failed on ${dateOf(atMs)} with release ${release}: ${note}` }
  const summary = `confirmed by ${by} on ${dateOf(atMs)}${note === undefined ? '' : `: ${note}`}`
  if (expiresAtMs <= now.atMs) return { ...result, detail: `${summary}, which expired on ${dateOf(expiresAtMs)}` }
  if (releaseBoundChecks.test(result.id) && release !== now.release)
    return { ...result, detail: `${summary}, but for release ${release}; now release ${now.release} runs` }
  return { ...result, remedy: undefined, state: 'confirmed', detail: `${summary} (until ${dateOf(expiresAtMs)})` }
}

function dateOf(atMs: number): string {
  return new Date(atMs).toISOString().slice(0, 10)
}
