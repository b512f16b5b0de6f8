import { isCodedError } from '@windlass/errors/coded-error'
import { describeError } from '@windlass/errors/describe-error'
import { firstLine } from '@windlass/interfaces/log-text'
import { nextRunMs } from '@windlass/stack/schedule'
import { backUp } from '../intent/back-up.ts'
import { expectedRelease, readRecentReleases } from '../records/history.ts'
import { openRestores } from '../store/restore-record.ts'
import type { Trouble } from '../watch/troubles.ts'
import { actionContext } from './repair-tasks.ts'
import type { WatcherTask, Watching } from './watcher-task.ts'

/** A backup that has failed is tried again after this time, if its schedule does not come first. */
const retryMs = 30 * 60_000

/** Takes the backups of one machine when they are due, also one that was missed while the machine was off. */
export function scheduledBackups(watching: Watching): WatcherTask {
  const { config, target, watch, words, clock, backedUpAtMs } = watching
  const failed = new Map<string, { readonly atMs: number; readonly trouble: Trouble }>()
  const notes = new Map<string, readonly string[]>()
  const started = new Set<string>()
  // At boot the watcher starts first, and a backup must not interrupt the recovery of a database.
  const hasStarted = (component: string) => {
    const observed = watch.latest?.observation?.resources.find((one) => one.component === component)
    if (observed && observed.readiness.state !== 'progressing') started.add(component)
    return started.has(component)
  }
  return {
    name: 'scheduled backups',
    everyMs: 15_000,
    async run(signal) {
      for (const { component, schedule } of config.backups) {
        const lastMs = await backedUpAtMs?.(component, signal)
        if (schedule === undefined || lastMs === undefined || !hasStarted(component)) continue
        // Clear the failure if a manual backup has succeeded since.
        if ((failed.get(component)?.atMs ?? 0) < lastMs) failed.delete(component)
        const failedMs = failed.get(component)?.atMs
        const dueMs =
          failedMs === undefined
            ? nextRunMs(schedule, lastMs)
            : Math.min(failedMs + retryMs, nextRunMs(schedule, failedMs))
        if (
          clock.nowMs() < dueMs ||
          (await target.lock.inspect({ signal })) ||
          (await openRestores(target, signal)).length > 0
        )
          continue
        const release = expectedRelease(await readRecentReleases({ records: target.records, signal }))
        const backedUp =
          release && target.volumes?.backedUp(release.rendered).find((one) => one.component === component)
        if (release === undefined || backedUp === undefined) continue
        try {
          const unverified = await backUp(actionContext(watching, signal), {
            release: { ...release, isApplied: true },
            backedUp,
            report: () => undefined,
          })
          failed.delete(component)
          notes.set(
            component,
            unverified.map(({ what }) => `the last scheduled backup is not verified: ${what}`),
          )
        } catch (error) {
          signal.throwIfAborted()
          if (isCodedError(error, 'ROLLOUT_LOCKED')) continue
          const facts = `The backup of ${component} has failed.`
          const likely = firstLine(describeError(error).message)
          const trouble = {
            key: `${component} backup run`,
            component,
            isCritical: false,
            facts,
            likely,
            next: words.windlass(`backup ${component}`),
          }
          failed.set(component, { atMs: clock.nowMs(), trouble })
        }
      }
      watch.setFound(
        'scheduled backups',
        [...failed.values()].map(({ trouble }) => trouble),
        [...notes.values()].flat(),
      )
    },
  }
}
