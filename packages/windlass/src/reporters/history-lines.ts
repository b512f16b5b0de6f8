import { durationText, roughDurationText } from '@windlass/interfaces/duration-text'
import type { ReleaseSummary } from '@windlass/rollout/history'
import { measurementLines } from '@windlass/rollout/measurement'
import { commitText, type ReleaseDetails } from '@windlass/rollout/release-details'
import { isRisk } from '@windlass/rollout/unverified'
import { type Verdict, versionLines } from '@windlass/rollout/verdict-schema'
import type { CommandContext } from '../command.ts'
import { tableWithNotes } from './text-layout.ts'

/** A release or an action. */
type Entry = Omit<ReleaseSummary, 'kind' | 'unverified'> & {
  readonly verdict: Verdict | undefined
  readonly finishedAtMs?: number | undefined
}

/** Lists the releases with their commits and changes, and then the actions. */
export function historyLines(
  releases: readonly Entry[],
  actions: readonly Entry[],
  context: Pick<CommandContext, 'isVerbose'>,
): readonly string[] {
  return [
    ...(releases.length > 0 ? entryTable('RELEASE', releases, context) : ['no release yet']),
    ...(actions.length > 0 ? ['', ...entryTable('ACTION', actions, context)] : []),
  ]
}

export function commitLines({ commit }: ReleaseDetails): readonly string[] {
  return commit ? [`${commitText(commit)}: ${commit.subject}`] : []
}

/** Adds the outcome to a status that does not show it: `deployed, verified`. Only the open checks that are a risk count. */
function statusWithOutcome({ status, verdict, isBroken }: Pick<Entry, 'status' | 'verdict' | 'isBroken'>): string {
  const hasCompleted = ['deployed', 'superseded', 'done'].includes(status)
  if (hasCompleted && verdict?.outcome === 'failed') return `${status}, FAILED`
  if (isBroken) return `${status}, still broken`
  if (verdict?.unverified.some(isRisk)) return `${status}, not verified`
  return hasCompleted && status !== 'done' && verdict?.outcome === 'verified' ? `${status}, verified` : status
}

/** Lists releases or actions. `--verbose` adds the exact times, the open checks and all versions of clients below each row. */
export function entryTable(
  heading: string,
  entries: readonly Entry[],
  { isVerbose }: Pick<CommandContext, 'isVerbose'>,
): readonly string[] {
  const rows = entries.map((entry, index) => {
    const { number, verdict, createdAtMs, what, by, changes = [] } = entry
    return {
      cells: [
        String(number),
        statusWithOutcome(entry),
        `${roughDurationText(Date.now() - createdAtMs)} ago`,
        what,
        by.replace(/^windlass \S+ by (.*) \(process \d+\)$/, '$1'),
      ],
      notes: [
        ...commitLines(entry),
        ...changes,
        ...newVersions(verdict, isVerbose ? [] : entries.slice(0, index)),
        ...measurementLines(verdict?.testRequests),
        ...(isVerbose ? detailLines(entry) : []),
      ],
    }
  })
  return tableWithNotes([heading, 'STATUS', 'WHEN', 'WHAT', 'BY'], rows)
}

function detailLines(entry: Entry): readonly string[] {
  const { createdAtMs, finishedAtMs, by, verdict, tookMs = finishedAtMs && finishedAtMs - createdAtMs } = entry
  const took = tookMs === undefined ? '' : `, took ${durationText(tookMs)}`
  return [
    `created ${new Date(createdAtMs).toISOString()} by ${by}${took}`,
    ...(verdict?.unverified ?? []).map(({ what }) => `not verified: ${what}`),
  ]
}

/** The versions of clients are named where they have changed. */
function newVersions(verdict: Verdict | undefined, earlier: readonly Entry[]): readonly string[] {
  const before = versionLines(earlier.findLast((entry) => entry.verdict?.versions)?.verdict?.versions)
  return versionLines(verdict?.versions).filter((line) => !before.includes(line))
}
