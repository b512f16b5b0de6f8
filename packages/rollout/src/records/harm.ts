import type { Unverified } from '@windlass/facts/gate-state'
import type { Verdict } from './verdict-schema.ts'

/*
 * Harm is an open check that the change itself has caused, and that is certain: a route that no longer works, lost blocks. The code
 * that finds a check marks it with `isHarm`, because only that knows the state before the change.
 */

/** Fails a completed change that has left harm behind. That never causes a rollback. */
export function failedByHarm(verdict: Verdict): Verdict {
  const harms = verdict.unverified.filter(({ isHarm }) => isHarm)
  if (harms.length === 0 || verdict.outcome === 'failed' || verdict.left !== undefined) return verdict
  return {
    ...verdict,
    outcome: 'failed',
    cause: { kind: 'harm', component: harms[0]?.subject, what: `${harms.map(({ what }) => what).join('; ')}.` },
    whyKept: 'Windlass cannot tell whether going back would help',
  }
}

/** Marks the checks that continue one of the `earlier` harms. */
export function withHarmsOf(earlier: readonly Unverified[], checks: readonly Unverified[]): readonly Unverified[] {
  const continues = ({ kind, subject }: Unverified) =>
    earlier.some((one) => one.isHarm && one.kind === kind && one.subject === subject)
  return checks.map((check) => (continues(check) ? { ...check, isHarm: true } : check))
}

/** Returns a check as a later change sees it, which is not its cause. */
export function withoutHarm({ isHarm: _, ...check }: Unverified): Unverified {
  return check
}
