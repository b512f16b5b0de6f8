import { CodedError } from '@windlass/errors/coded-error'
import type { ChangeContext } from '../../change/change-context.ts'
import { withLock } from '../../records/with-lock.ts'
import type { CheckContext } from '../../verdict/open-checks/check-row.ts'
import { checkTable } from '../../verdict/open-checks/check-table.ts'
import { openChecks } from '../../verdict/open-checks/open-checks.ts'
import { readStoredChecks, storeChecks } from '../../verdict/open-checks/stored-checks.ts'

/**
 * Closes the checks of these components that a user may complete by hand. Throws `ROLLOUT_LOCKED`, or `ROLLOUT_NO_OPEN_CHECK` if
 * a component has no such check; nothing is closed then.
 */
export function closeByHand(context: ChangeContext & CheckContext, components: readonly string[]): Promise<void> {
  const task = async (signal: AbortSignal) => {
    const now = { ...context, signal }
    const open = await openChecks(now, await readStoredChecks(now, now.release))
    const closable = open.filter(({ kind }) => checkTable[kind].isCheckableByHand)
    const subjects = [...new Set(closable.flatMap(({ subject }) => subject ?? []))]
    const wrong = components.find((name) => !subjects.includes(name))
    if (wrong !== undefined)
      throw new CodedError('ROLLOUT_NO_OPEN_CHECK', `${wrong} has no open check that --checked can close.`, {
        hint:
          subjects.length > 0
            ? `These components have one: ${subjects.join(', ')}.`
            : 'Run `windlass verify` without it, and follow the advice for each open check.',
      })
    const closed = closable.filter(({ subject = '' }) => components.includes(subject))
    for (const [kind, checks] of Map.groupBy(closed, (check) => check.kind))
      await checkTable[kind].forget?.(now, checks)
    await storeChecks(
      now,
      now.release,
      open.filter((check) => !closed.includes(check)),
    )
  }
  return withLock({ ...context, task })
}
