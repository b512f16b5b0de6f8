import { systemClock } from '@windlass/facts/clock'
import { removePreparedUpgrade } from '@windlass/rollout/prepared-upgrade'
import { isWatcher } from '@windlass/rollout/with-lock'
import type { CommandContext } from '../../command.ts'
import { sayLines } from '../../reporters/warning-lines.ts'
import type { OpenedTarget } from '../../target/opened-target.ts'

interface Cancelling {
  readonly target: OpenedTarget
  readonly context: CommandContext
}

export async function lockingWatcher({ target, context }: Cancelling) {
  const lease = await target.lock.inspect({ signal: context.interruption.drain })
  return lease && isWatcher(lease) ? lease : undefined
}

/** Removes the prepared upgrade. A release does so only once the checker has passed it. */
export async function cancelUpgrade({ target, context }: Cancelling): Promise<void> {
  await removePreparedUpgrade({ records: target.records, signal: context.interruption.drain })
  sayLines(['no upgrade is prepared any more'], context)
}

/** A watcher that is performing the upgrade holds the lock. It notices the cancellation, and stops in order. */
export async function interruptUpgrade(options: Cancelling): Promise<void> {
  if (!(await lockingWatcher(options))) return
  await cancelUpgrade(options)
  sayLines(['waiting until the watcher releases the lock'], options.context)
  while (await lockingWatcher(options))
    await systemClock.sleep({ ms: 1_000, signal: options.context.interruption.drain })
}
