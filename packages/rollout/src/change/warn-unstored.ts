import { describeError } from '@windlass/errors/describe-error'
import { mayFail } from '@windlass/errors/may-fail'
import type { HeldChangeContext } from './change-context.ts'

/**
 * Returns a handler for `catch` that warns that `what` could not be stored. The change goes on, and its exit code stays.
 * After the loss of the lock nothing can be stored, and the change reports that itself.
 */
export function warnUnstored(
  { emit, clock, lost }: Pick<HeldChangeContext, 'emit' | 'clock' | 'lost'>,
  what: string,
): (error: unknown) => void {
  return (error) => {
    mayFail()(error)
    if (!lost.aborted) emit({ type: 'record-lost', what, detail: describeError(error).message, atMs: clock.nowMs() })
  }
}
