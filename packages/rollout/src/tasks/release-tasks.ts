import { mayFail } from '@windlass/errors/may-fail'
import { takeSnapshot } from '../findings/snapshot.ts'
import { readActions } from '../records/action-history.ts'
import { readHistory } from '../records/history.ts'
import { scheduledBackups } from './backup-task.ts'
import { watchOpenChecks } from './open-checks-task.ts'
import { abandonedCanaries, repairs } from './repair-tasks.ts'
import { foreignUpgrades, preparedUpgrades, upgradeWarnings } from './upgrade-tasks.ts'
import type { WatcherTask, Watching } from './watcher-task.ts'
import { withdrawWrongNodes } from './withdraw-task.ts'

/** Returns the tasks that observe the release and keep it running. `onLook` is called after each poll. */
export function releaseTasks(watching: Watching, onLook: () => void): readonly WatcherTask[] {
  const { config, target, clock, watch, save } = watching
  return [
    {
      name: 'look',
      everyMs: watch.everyMs,
      async run(signal) {
        const snapshot = await takeSnapshot({ target, clock, signal, depth: 'everything', sparesWatcher: true })
        const newest = snapshot.releases?.findLast(({ status }) => status !== 'running')?.number ?? 0
        if (newest > watch.lastRelease + 1) {
          const history = await readHistory({ records: target.records, signal }).catch(mayFail())
          watch.noteMissedReleases(history?.releases.filter(({ number }) => number <= newest) ?? [])
        }
        watch.look(snapshot)
        onLook()
        await save()
      },
    },
    {
      name: 'actions',
      everyMs: 2 * watch.everyMs,
      run: async (signal) => watch.noteActions(await readActions({ records: target.records, signal })),
    },
    watchOpenChecks(watching),
    abandonedCanaries(watching),
    repairs(watching),
    upgradeWarnings(watching),
    preparedUpgrades(watching),
    foreignUpgrades(watching),
    ...(config.withdraw ?? []).map((chain) => withdrawWrongNodes(watching, chain)),
    scheduledBackups(watching),
  ]
}
