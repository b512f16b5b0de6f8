import type { Action } from '../action-history.ts'
import { withStandingFailure } from '../failed-checks.ts'
import type { Release } from '../release.ts'
import { recoveredParagraph } from '../released-sentences.ts'
import { failed, type Verdict, verified, withUnverifiedChecks } from '../verdict-schema.ts'
import { unverifiedIn } from './open-checks.ts'

/** Derives the verdict of an entry from its status and its paragraph: up to format 5 there was no record, and that may be lost. */
export function unrecordedVerdict({
  status,
  paragraph,
}: Pick<Release | Action, 'status' | 'paragraph'>): Verdict | undefined {
  // A release that was recovered from the running state has passed no check.
  if (status === 'deployed' && paragraph === recoveredParagraph) return { ...verified, outcome: 'not-verified' }
  const unverifiedChecks = unverifiedIn(paragraph)
  switch (status) {
    case 'running':
      return undefined
    case 'deployed':
    case 'removed':
    case 'done':
      return withStandingFailure(withUnverifiedChecks(verified, unverifiedChecks), { paragraph })
    case 'applied':
      return withUnverifiedChecks({ ...verified, outcome: 'not-verified' }, unverifiedChecks)
    case 'interrupted':
      return withUnverifiedChecks({ ...verified, outcome: 'not-verified', left: 'partial' }, unverifiedChecks)
    case 'rolled-back':
      return withUnverifiedChecks({ ...failed, left: 'rolled-back' }, unverifiedChecks)
    case 'failed':
    case 'rollback-failed':
      return withUnverifiedChecks({ ...failed, left: 'partial' }, unverifiedChecks)
  }
}
