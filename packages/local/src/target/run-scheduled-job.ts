import { CodedError } from '@windlass/errors/coded-error'
import type { BackupContext } from '../backups/backup-context.ts'
import type { Home } from '../files/home.ts'
import { manualRunSuffix, readDesiredSet } from '../state/desired-set.ts'
import type { SetStatus } from '../state/set-status.ts'
import { wantReplaced } from '../state/want.ts'

export function isScheduled(home: Home, id: string): boolean {
  return readDesiredSet(home, id)?.applied[0]?.care.schedule !== undefined
}

/** Runs a scheduled job once its current run has ended, and waits for the result. Throws `LOCAL_RUN_FAILED`. */
export async function runScheduledJob(
  { home, until }: Pick<BackupContext, 'home' | 'until'>,
  { id, ordinal, signal }: { readonly id: string; readonly ordinal: number; readonly signal: AbortSignal },
): Promise<void> {
  await until(id, ({ replicas }) => replicas.every(({ process }) => process === null), signal)
  const { revision } = wantReplaced(home, id, ordinal, { restart: true, suffix: manualRunSuffix }).replica
  const hasSucceeded = ({ component, replicas }: SetStatus) => {
    const seen = replicas.find((one) => one.revision === revision)
    if (seen === undefined || !['Scheduled', 'RunFailed'].includes(seen.readiness.reason)) return false
    if (seen.readiness.state === 'ready' && seen.exits.some((exit) => exit.revision === revision && exit.code === 0))
      return true
    const why = seen.readiness.state === 'failed' ? seen.readiness.detail : 'its supervisor ended meanwhile'
    throw new CodedError('LOCAL_RUN_FAILED', `The run of ${component} failed: ${why}`, {
      hint: `Read \`windlass logs ${component}\`, correct the cause, and run it again.`,
    })
  }
  await until(id, hasSucceeded, signal)
}
