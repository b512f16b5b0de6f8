import { changesComponent } from '../plan/operation-effect.ts'
import { changesAnything, componentChange, partsOf } from '../records/component-state.ts'
import { readHistory, readIntactReleases } from '../records/history.ts'
import type { Release } from '../records/release.ts'
import { busyError } from '../records/with-lock.ts'
import type { TargetAccess } from '../store/target-context.ts'
import type { ChangeContext, Hold } from './change-context.ts'
import { type ChangeHeading, holdLocks } from './hold-locks.ts'

/** A deploy of single components. Other commands may run between its start and its turn. */
export interface QueuedDeploy {
  readonly names: readonly string[]
  /** The recent releases when the command started. */
  readonly seen: readonly Release[]
}

export async function queueDeploy({ target, signal }: TargetAccess, names: readonly string[]): Promise<QueuedDeploy> {
  return { names, seen: await readIntactReleases({ records: target.records, signal }) }
}

/**
 * Waits for the lock, and runs `task` under it. Throws `ROLLOUT_LOCKED` if another command has changed one of the components
 * meanwhile, because this deploy could undo a repair.
 */
export function inTurn<Result>(
  context: ChangeContext,
  { names, seen, ...heading }: QueuedDeploy & ChangeHeading,
  task: (hold: Hold) => Promise<Result>,
): Promise<Result> {
  return holdLocks([context], { ...heading, supersedes: true, queues: true }, async (hold) => {
    const stored = { records: context.target.records, signal: context.signal }
    const wasKnown = ({ number, status }: Release) =>
      number < (seen[0]?.number ?? 0) ||
      // A later command marks a killed release as interrupted.
      seen.some(
        (one) => one.number === number && (one.status !== 'running' || ['running', 'interrupted'].includes(status)),
      )
    const recent = await readIntactReleases(stored)
    const { releases } = recent.every(wasKnown) ? { releases: [] } : await readHistory({ ...stored, known: seen })
    const lasting = releases.filter(({ status }) => status !== 'rolled-back')
    for (const [index, release] of lasting.entries()) {
      const before = lasting[index - 1] ?? { description: undefined, rendered: { resources: [], workloads: [] } }
      const isChanged = (name: string) =>
        changesAnything(componentChange(before, release, name)) &&
        release.operations.some((one) => changesComponent(one) && partsOf(release, [name]).includes(one.component))
      const changed = wasKnown(release) ? undefined : names.find(isChanged)
      if (changed !== undefined)
        throw busyError(
          `${release.by} has changed ${changed} in release ${release.number}, after this command had started.`,
          'Nothing was changed. See `windlass history`, and deploy again if that does not undo a repair.',
        )
    }
    return task(hold)
  })
}
