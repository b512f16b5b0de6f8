import type { Unverified } from '@windlass/facts/gate-state'
import { type Marked, withStandingFailure } from './failed-checks.ts'
import type { EntryStatus } from './statuses.ts'
import { failed, type Verdict, verified, withUnverifiedChecks } from './verdict-schema.ts'

/** A release or an action, as the history has it. */
export interface HistoryEntry extends Marked {
  readonly status: EntryStatus
  readonly paragraph?: string | undefined
  readonly verdict?: Verdict | undefined
  readonly hasBreakingMigration?: true | undefined
}

/** Returns the verdict of an entry, which its failed checks overrule. One that is still running has none. */
export function verdictOf(entry: HistoryEntry): Verdict | undefined {
  const verdict = entry.verdict ?? plainVerdict(entry.status)
  return verdict && withStandingFailure(verdict, entry)
}

const verdictByStatus: Readonly<Record<Exclude<EntryStatus, 'running'>, Verdict>> = {
  deployed: verified,
  removed: verified,
  done: verified,
  applied: { ...verified, outcome: 'not-verified' },
  interrupted: { ...verified, outcome: 'not-verified', left: 'partial' },
  'rolled-back': { ...failed, left: 'rolled-back' },
  failed: { ...failed, left: 'partial' },
  'rollback-failed': { ...failed, left: 'partial' },
}

/** Returns the verdict with which an entry ends. The command then adds the details, unless it is killed before that. */
export function plainVerdict(status: EntryStatus, unverified: readonly Unverified[] = []): Verdict | undefined {
  return status === 'running' ? undefined : withUnverifiedChecks(verdictByStatus[status], unverified)
}
