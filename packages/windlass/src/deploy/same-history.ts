import type { Release } from '@windlass/rollout/release'
import type { Precaution } from '@windlass/rollout/release-context'
import { busyError } from '@windlass/rollout/with-lock'

/** Refuses a release that was derived from the history before the lock was taken, if another command has added to it since. */
export function confirmSameHistory(seen: readonly Release[]): Precaution {
  return ({ releases, changeContext, isDryRun }) => {
    const newest = seen.at(-1)
    const isNew = ({ number, status }: Release) =>
      number > (newest?.number ?? 0) ||
      (number === newest?.number && newest.status === 'running' && status === 'deployed')
    const added = releases.findLast((one) => isNew(one) && one.by !== changeContext.holder)
    if (added === undefined || isDryRun) return
    throw busyError(
      `${added.by} has made release ${added.number} after this command had started.`,
      'Nothing was changed. See `windlass history`, and run the command again if it is still needed.',
    )
  }
}
