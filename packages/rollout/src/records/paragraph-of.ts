import { unverifiedLine } from '../plan/unverified.ts'
import { failedChecksOf } from './failed-checks.ts'
import { type HistoryEntry, verdictOf } from './verdicts.ts'

/** Returns the remark about a release whose migration has broken the old version. */
export function migrationRemarks({ hasBreakingMigration }: HistoryEntry): readonly string[] {
  const remark =
    'The previous version fails on the data that this release has migrated, so a rollback needs the earlier data too.'
  return hasBreakingMigration ? [remark] : []
}

/** Puts the end of a release or an action into words: its failed checks, what happened, and what is not verified. */
export function paragraphOf(entry: HistoryEntry, verdict = verdictOf(entry)): string | undefined {
  const failed = failedChecksOf(entry).map(
    ({ name, what, isInherited }) =>
      `${isInherited ? 'still failing' : 'failed'} check \`${name}\`: ${what.replaceAll(/\s+/g, ' ')}`,
  )
  const lines = [
    ...failed,
    entry.paragraph ?? [],
    ...migrationRemarks(entry),
    ...(verdict?.unverified.map(unverifiedLine) ?? []),
  ]
  return [...new Set(lines.flat())].join('\n').trim() || undefined
}
