import { CodedError, isCodedError } from '@windlass/errors/coded-error'
import type { ReleaseFacts } from './release-facts.ts'

interface AccessFacts extends ReleaseFacts {
  readonly isDryRun: boolean
  say(line: string): void
}

/**
 * Opens the copies with the secrets of a release before it depends on them. This runs after the `releaseRules` have passed,
 * and a dry run only announces it. Throws `WINDLASS_COPIES_CLOSED`.
 */
export async function tryCopies({ changeContext, plan, rendered, current, isDryRun, say }: AccessFacts): Promise<void> {
  const { target, signal } = changeContext
  const { volumes } = target
  if (volumes === undefined || current === undefined) return
  // A rollback must work while the destination is down.
  if (plan.intent.kind === 'rollback') return
  for (const component of volumes.changedAccess(current.rendered, rendered)) {
    say(`The secrets of the copies of ${component} change: they are tried first.`)
    if (isDryRun) continue
    await volumes.tryAccess({ rendered, component, report: say, signal }).catch((cause: unknown) => {
      if (!isCodedError(cause)) throw cause
      const message = `Nothing was changed: the new secrets do not open the copies of ${component}. ${cause.message}`
      const hint = 'Add a new password to the copies first, with `restic key add`. --no-backup skips this safety rule.'
      throw new CodedError('WINDLASS_COPIES_CLOSED', message, { hint })
    })
  }
}
