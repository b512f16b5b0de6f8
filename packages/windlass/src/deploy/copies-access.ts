import { CodedError, isCodedError } from '@windlass/errors/coded-error'
import type { Preparation } from '@windlass/rollout/release-context'

/** Opens the copies with the secrets of a release before it depends on them. Throws `WINDLASS_COPIES_CLOSED`. */
export const tryCopies: Preparation = async ({
  changeContext: {
    target: { volumes },
    signal,
  },
  plan,
  rendered,
  current,
  isDryRun,
  say,
}) => {
  if (volumes === undefined || current === undefined) return
  // A rollback must work while the destination is down.
  if (plan.intent.kind === 'rollback') return
  for (const component of volumes.changedAccess(current.rendered, rendered)) {
    say(`The secrets of the copies of ${component} change: they are tried first.`)
    if (isDryRun) continue
    await volumes.tryAccess({ rendered, component, report: say, signal }).catch((cause: unknown) => {
      if (!isCodedError(cause)) throw cause
      const message = `Nothing was changed: the new secrets do not open the copies of ${component}. ${cause.message}`
      const hint = 'Add a new password to the copies first, with `restic key add`. --no-backup skips this check.'
      throw new CodedError('WINDLASS_COPIES_CLOSED', message, { hint })
    })
  }
}
