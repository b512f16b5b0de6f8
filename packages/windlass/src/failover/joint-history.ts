import { partsOf } from '@windlass/rollout/component-state'
import { type ReleaseSummary, readHistory, releaseSummary } from '@windlass/rollout/history'
import { changesComponent } from '@windlass/rollout/operation-effect'
import type { Release } from '@windlass/rollout/release'
import { type CommandContext, usageError } from '../command.ts'
import type { RunningFlags } from '../load/running-release.ts'
import { tableWithNotes } from '../reporters/text-layout.ts'
import { openClusters, silentCluster } from './clusters.ts'

/** The releases that one command made, by cluster. Each cluster numbers its own. */
type JointRelease = { readonly first: ReleaseSummary; readonly clusters: Map<string, ReleaseSummary> }

/** Joins the histories of clusters; the oldest first. `by` names the process, and so tells commands apart. */
function joinHistories(histories: ReadonlyMap<string, readonly ReleaseSummary[]>): readonly JointRelease[] {
  const all = [...histories].flatMap(([cluster, releases]) => releases.map((release) => ({ cluster, release })))
  const joined: JointRelease[] = []
  for (const { cluster, release } of all.toSorted((a, b) => a.release.createdAtMs - b.release.createdAtMs)) {
    const last = joined.at(-1)
    if (last?.first.by === release.by && !last.clusters.has(cluster)) last.clusters.set(cluster, release)
    else joined.push({ first: release, clusters: new Map([[cluster, release]]) })
  }
  return joined
}

/** One row for each command, with its release in each cluster. */
export function jointHistoryLines(histories: ReadonlyMap<string, readonly ReleaseSummary[]>): readonly string[] {
  const names = [...histories.keys()]
  const rows = joinHistories(histories).map(({ first, clusters }) => ({
    cells: [
      ...names
        .map((name) => clusters.get(name))
        .map((release) => (release ? `${release.number} ${release.status}${release.isBroken ? ', broken' : ''}` : '-')),
      new Date(first.createdAtMs).toISOString(),
      first.what,
      first.by,
    ],
    notes: first.changes ?? [],
  }))
  return rows.length === 0 ? ['no release yet'] : tableWithNotes([...names, 'WHEN', 'WHAT', 'BY'], rows)
}

/**
 * The clusters that still have the last change: one that it did not reach must keep its release. A rollback that did
 * not reach them all is continued. Throws if `number` is not the same release in all clusters.
 */
export function clustersToRollBack(
  histories: ReadonlyMap<string, readonly ReleaseSummary[]>,
  number: number | undefined,
): readonly string[] {
  const joined = joinHistories(histories)
  const names = [...histories.keys()]
  if (number !== undefined) {
    if (joined.some(({ clusters }) => names.every((name) => clusters.get(name)?.number === number))) return names
    const hint = `See \`windlass history\`, and name one cluster: --env ENV/${names[0]}.`
    throw usageError(`Release ${number} is not the same one in all clusters.`, hint)
  }
  const runsIn = (name: string) => (release: JointRelease) =>
    (release.clusters.get(name)?.status ?? 'rolled-back') !== 'rolled-back'
  const change = joined.findLast(
    (release) => release.first.kind !== 'rollback' && names.some((name) => runsIn(name)(release)),
  )
  const holders = (release: JointRelease | undefined) =>
    names.filter((name) => release !== undefined && joined.findLast(runsIn(name)) === release)
  return [holders(change), holders(joined.at(-1))].find(({ length }) => length > 0) ?? names
}

/** Reads the histories for {@link clustersToRollBack}. Throws `WINDLASS_CLUSTER_SILENT`. */
export async function rollbackClusters(
  {
    file,
    env = '',
    release,
    component,
  }: RunningFlags & { readonly release: number | undefined; readonly component?: readonly string[] | undefined },
  context: CommandContext,
): Promise<readonly string[]> {
  await using clusters = await openClusters({ file, environment: env }, context)
  for (const [name, reason] of clusters.silent)
    throw silentCluster(name, reason, `Roll back the others one by one: --env ${env}/CLUSTER.`)
  const histories = clusters.answering.map(async ({ name, target }) => {
    const { releases } = await readHistory({ records: target.records, signal: context.interruption.drain })
    // With --component, the last change is that of those components.
    const counts = (one: Release) =>
      release !== undefined ||
      component === undefined ||
      one.operations.some(
        (operation) => changesComponent(operation) && partsOf(one, component).includes(operation.component),
      )
    return [name, releases.filter(counts).map((one) => releaseSummary(one, releases))] as const
  })
  return clustersToRollBack(new Map(await Promise.all(histories)), release)
}
