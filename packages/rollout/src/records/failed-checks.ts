import type { Unverified } from '@windlass/facts/gate-state'
import { z } from 'zod'
import type { ReleasePurpose } from '../plan/plan.ts'
import type { Verdict } from './verdict-schema.ts'

/* A release that fails a check and is not undone keeps the status `deployed`, because it runs. Its failed checks mark it as broken. */

/** A route or check that is known to fail on a release. */
export const failedCheckSchema = z.object({
  name: z.string(),
  /** Says how it fails, in a sentence without its full stop. */
  what: z.string(),
  /** Whether an earlier release broke it, and this one has only left it so. */
  isInherited: z.boolean(),
  component: z.string().optional(),
})

export type FailedCheck = z.infer<typeof failedCheckSchema>

/** A release, or an action, which has no `intent`. */
export interface Marked {
  readonly number?: number
  readonly status?: string
  readonly intent?: ReleasePurpose
  readonly failedChecks?: readonly FailedCheck[] | undefined
}

/** Lists the failed checks of a release that has completed. Any other release has its failure in its status. */
export function failedChecksOf({ status = 'deployed', failedChecks = [] }: Marked = {}): readonly FailedCheck[] {
  return status === 'deployed' || status === 'applied' ? failedChecks : []
}

export function isBroken(release: Marked | undefined): boolean {
  return failedChecksOf(release).length > 0
}

/** Finds the open checks that fail this release: most of its real clients have got errors. */
export function clientFailuresOf({ number, intent }: Marked, open: readonly Unverified[]): readonly Unverified[] {
  return open.filter(({ failure }) => intent !== undefined && failure !== undefined && failure.release === number)
}

/** Makes a verdict `failed` for as long as its release has a check that it has broken itself, or fails its clients. */
export function withStandingFailure(verdict: Verdict, release: Marked): Verdict {
  const own = failedChecksOf(release).filter(({ isInherited }) => !isInherited)
  const failures = [...own, ...clientFailuresOf(release, verdict.unverified)]
  if (failures.length === 0 || verdict.outcome === 'failed') return verdict
  return {
    ...verdict,
    outcome: 'failed',
    cause: {
      kind: own.length > 0 ? 'gate-failed' : 'client-errors',
      what: `${failures.map(({ what }) => what).join('; ')}.`,
    },
    whyKept: 'the release was kept when it first failed',
    unverified: verdict.unverified.filter((check) => !own.some(({ what }) => check.what.startsWith(what))),
  }
}
