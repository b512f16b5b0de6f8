import type { Unverified } from '@windlass/facts/gate-state'
import type { Target } from '@windlass/target/target'
import { sentence } from '../findings/finding.ts'
import { withoutRepeats } from '../plan/unverified.ts'
import { checkTable } from '../verdict/open-checks/check-table.ts'
import { openChecksIn } from '../verdict/open-checks/shown-checks.ts'
import { advisedStep, type Trouble } from '../watch/troubles.ts'
import type { WatcherTask, Watching } from './watcher-task.ts'

const name = 'open checks'

/** Judges the open checks against the latest snapshot. It is a separate task, so that a slow check delays no other message. */
export function watchOpenChecks({
  target,
  clock,
  watch,
  words,
}: Pick<Watching, 'clock' | 'watch' | 'words'> & { readonly target: Target }): WatcherTask {
  const troubleOf = ({ kind, subject, what, command, failure }: Unverified): Trouble | undefined => {
    const row = checkTable[kind]
    if (row.incidentCause === undefined) return undefined
    return {
      key: `${kind} ${subject}`,
      component: subject,
      isCritical: row.pages === true,
      facts: sentence(what),
      likely: row.incidentCause,
      next:
        (failure && watch.latest && advisedStep(watch.latest, words)) ??
        words.windlass(command.replace(/^windlass /, '')),
    }
  }
  // The watcher stores no checks, but one that it has found must stay open while its chain is silent.
  let reported: readonly Unverified[] = []
  return {
    name,
    everyMs: 2 * watch.everyMs,
    async run(signal) {
      const { latest } = watch
      if (latest?.releases === undefined || latest.observation === undefined) return
      const open = await openChecksIn({ ...latest, unverified: reported }, { target, clock, signal })
      const troubling = withoutRepeats(open.filter(troubleOf))
      // Keep only state checks. Commands store and close the checks whose lifetime is `event`.
      reported = troubling.filter(({ kind }) => checkTable[kind].lifetime === 'state')
      watch.setFound(
        name,
        troubling.flatMap((check) => troubleOf(check) ?? []),
      )
    },
  }
}
