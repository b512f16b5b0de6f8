import { join } from 'node:path'
import { CodedError } from '@windlass/errors/coded-error'
import { lacksSpace } from '@windlass/errors/describe-error'
import { isDiskFull, reserveShare } from '@windlass/local/disk-reserve'

/** Explains a write that has failed because the disk of the local release is full; `undefined` for any other error. */
export function fullDisk(error: unknown, home: string, isFull = isDiskFull): CodedError | undefined {
  // A write to an open file names no path, so the disk itself is asked.
  if (!lacksSpace(error) || !isFull(home)) return undefined
  return new CodedError('WINDLASS_HOME_UNWRITABLE', `Cannot write to ${home}: the disk is full.`, {
    hint: `Free a few MiB on it, and repeat the command. The logs in ${join(home, 'logs')} can be emptied with \`truncate --size 0\`. \`stop\` and \`down\` need no room.`,
    cause: error,
  })
}

/** A failed release and its automatic rollback can take half of the reserve. */
const shareForRelease = 0.75

/** Throws `WINDLASS_HOME_UNWRITABLE` if a new release could use up the reserve that the way back needs. */
export function refuseSpendingReserve(home: string): void {
  if (reserveShare(home) >= shareForRelease) return
  throw new CodedError('WINDLASS_HOME_UNWRITABLE', `Cannot store a release in ${home}: the disk is full.`, {
    hint: 'Nothing was changed. Free some space, and repeat the command. What is left of the reserve is kept for `rollback`, `stop` and `down`.',
  })
}
