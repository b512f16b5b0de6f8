import type { ReleaseSummary } from '@windlass/rollout/history'
import { measurementLines } from '@windlass/rollout/measurement'
import { commitText, type ReleaseDetails } from '@windlass/rollout/release-details'
import { isRisk } from '@windlass/rollout/unverified'
import { type Verdict, versionLines } from '@windlass/rollout/verdict-schema'
import { roughDurationText } from './duration-text.ts'
import { tableWithNotes } from './text-layout.ts'

/** A release or an action. */
type Entry = Omit<ReleaseSummary, 'kind' | 'unverified'> & { readonly verdict: Verdict | undefined }

/** Lists the releases with their commits and changes, and then the actions. */
export function briefHistoryLines(
  releases: readonly Entry[],
  actions: readonly Entry[],
  nowMs: number,
): readonly string[] {
  return [
    ...(releases.length > 0 ? entryTable('RELEASE', releases, nowMs) : ['no release yet']),
    ...(actions.length > 0 ? ['', ...entryTable('ACTION', actions, nowMs)] : []),
  ]
}

export function commitLines({ commit }: ReleaseDetails): readonly string[] {
  return commit ? [`${commitText(commit)}: ${commit.subject}`] : []
}

/** Adds the outcome to a status that does not show it: `deployed, verified`. Only the open checks that `count` are mentioned. */
export function statusWithOutcome(
  { status, verdict, isBroken }: Pick<Entry, 'status' | 'verdict' | 'isBroken'>,
  count: (check: Verdict['unverified'][number]) => boolean = () => true,
): string {
  const hasCompleted = ['deployed', 'superseded', 'done'].includes(status)
  if (hasCompleted && verdict?.outcome === 'failed') return `${status}, FAILED`
  if (isBroken) return `${status}, still broken`
  if (verdict?.unverified.some(count)) return `${status}, not verified`
  return hasCompleted && status !== 'done' && verdict?.outcome === 'verified' ? `${status}, verified` : status
}

function entryTable(heading: string, entries: readonly Entry[], nowMs: number): readonly string[] {
  const rows = entries.map(
    ({ number, status, verdict, isBroken, createdAtMs, what, by, commit, changes = [] }, index) => ({
      cells: [
        String(number),
        statusWithOutcome({ status, verdict, isBroken }, isRisk),
        `${roughDurationText(nowMs - createdAtMs)} ago`,
        what,
        by.replace(/^windlass \S+ by (.*) \(process \d+\)$/, '$1'),
      ],
      notes: [
        ...commitLines({ commit }),
        ...changes,
        ...newVersions(verdict, entries.slice(0, index)),
        ...measurementLines(verdict?.testRequests),
      ],
    }),
  )
  return tableWithNotes([heading, 'STATUS', 'WHEN', 'WHAT', 'BY'], rows)
}

/** The versions of clients are named where they have changed. */
function newVersions(verdict: Verdict | undefined, earlier: readonly Entry[]): readonly string[] {
  const before = versionLines(earlier.findLast((entry) => entry.verdict?.versions)?.verdict?.versions)
  return versionLines(verdict?.versions).filter((line) => !before.includes(line))
}
