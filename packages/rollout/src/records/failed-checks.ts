import type { Unverified } from '@windlass/facts/gate-state'
import { failedChecksIn } from './conversions/release-facts.ts'
import type { FailedCheck } from './known-facts.ts'
import type { Release } from './release.ts'
import { withFailedCheckLines } from './released-sentences.ts'
import type { Verdict } from './verdict-schema.ts'

/* A release that fails a check and is not undone keeps the status `deployed`, because it runs. Its failed checks mark it as broken. */

/** A release, or an action, which has no `intent`. */
type Marked = Partial<Pick<Release, 'number' | 'intent' | 'paragraph' | 'failedChecks'>> & { readonly status?: string }

/** Lists the failed checks of a release that has completed. Any other release has its failure in its status. */
export function failedChecksOf({ status = 'deployed', failedChecks, paragraph }: Marked = {}): readonly FailedCheck[] {
  return status === 'deployed' || status === 'applied' ? (failedChecks ?? failedChecksIn(paragraph)) : []
}

export function isBroken(release: Marked | undefined): boolean {
  return failedChecksOf(release).length > 0
}

/** Replaces the failed checks of a release. `writeRelease` stores them. */
export function withFailedChecks(release: Release, checks: readonly FailedCheck[]): Release {
  if (checks.length === 0 && !isBroken(release)) return release
  return { ...release, failedChecks: checks, paragraph: withFailedCheckLines(release.paragraph, checks) }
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
