import {
  type DamagedRecord,
  intentText,
  pruneReleases,
  readHistory,
  readRelease,
  releaseSummary,
  shownStatus,
} from '@windlass/rollout/history'
import type { Release } from '@windlass/rollout/release'
import { type CommandContext, type CommandResult, done } from '../command.ts'
import { onEveryCluster } from '../release/every-cluster.ts'
import { jointHistoryLines, type ReleaseSummary } from '../release/joint-history.ts'
import { openRunningTarget, type RunningFlags } from '../release/running-release.ts'
import { durationText } from '../reporters/duration-text.ts'
import { tableLines } from '../reporters/text-layout.ts'

interface ListedHistory {
  readonly releases: readonly ReleaseSummary[]
  readonly damaged?: readonly { readonly reason: string }[]
}

/** Lists the stored releases, shows one in full, or deletes old ones. */
export const history = onEveryCluster(historyOfTarget, {
  join: ({ release, prune }) => ((release ?? prune) === undefined ? joinedLines : undefined),
})

function joinedLines(clusters: ReadonlyMap<string, ListedHistory>): readonly string[] {
  return [
    ...jointHistoryLines(new Map([...clusters].map(([name, { releases }]) => [name, releases]))),
    ...[...clusters].flatMap(([name, { damaged = [] }]) => damaged.map(({ reason }) => `warning: ${name}: ${reason}`)),
  ]
}

async function historyOfTarget(
  options: RunningFlags & { readonly release: number | undefined; readonly prune?: number },
  context: CommandContext,
): Promise<CommandResult> {
  await using target = await openRunningTarget(options, context, 'history')
  const { records } = target
  const signal = context.interruption.drain
  if (options.prune !== undefined) {
    const pruned = await pruneReleases({ records, signal, keep: options.prune })
    return done({ pruned }, [`deleted ${pruned.length} releases`])
  }
  if (options.release !== undefined) {
    const found = await readRelease({ records, signal, number: options.release })
    const { releases } = await readHistory({ records, signal })
    const listed = releases.find(({ number }) => number === options.release) ?? found.release
    const status = shownStatus(listed, releases)
    const data = { ...found, release: { ...found.release, status } }
    return done(data, releaseLines(found.release, status))
  }
  const { releases, damaged } = await readHistory({ records, signal })
  const rows = releases.map((release) => releaseSummary(release, releases))
  return done(
    {
      target: target.description,
      releases: rows,
      damaged: damaged.length > 0 ? damaged.map(({ record, error }) => ({ record, reason: error.message })) : undefined,
    },
    [
      ...(rows.length === 0
        ? ['no release yet']
        : tableLines([
            ['RELEASE', 'STATUS', 'WHEN', 'TOOK', 'WHAT', 'BY'],
            ...rows.map((row) => [
              String(row.number),
              row.status,
              new Date(row.createdAtMs).toISOString(),
              row.tookMs === undefined ? '-' : durationText(row.tookMs),
              row.what,
              row.by,
            ]),
          ])),
      ...damagedLines(damaged),
    ],
  )
}

function damagedLines(damaged: readonly DamagedRecord[]): readonly string[] {
  return damaged.flatMap(({ error }) => ['', `warning: ${error.message}`, error.hint])
}

function releaseLines(release: Release, status: string): readonly string[] {
  const { number, by, createdAtMs, paragraph, operations } = release
  return [
    `release ${number}: ${status}`,
    `created ${new Date(createdAtMs).toISOString()} by ${by}: ${intentText(release)}`,
    ...(paragraph === undefined ? [] : ['', paragraph]),
    '',
    ...operations.map((operation) => `  ${operation.kind} ${operation.component}: ${operation.reason}`),
  ]
}
