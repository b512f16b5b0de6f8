import { isCodedError } from '@windlass/errors/coded-error'
import type { Target } from '@windlass/target/target'
import type { Precondition } from './deploy/release-context.ts'
import { refuseOpenRestores } from './plan/restore-record.ts'

/** Refuses a release while a restore is unfinished. A plan only warns. */
export function restorePrecondition(target: Target, signal: AbortSignal, warn?: (text: string) => void): Precondition {
  return async ({ rendered, current }) => {
    const { volumes } = target
    if (
      volumes === undefined ||
      [rendered, current?.rendered].every((one) => !one || volumes.backedUp(one).length === 0)
    )
      return
    await refuseOpenRestores(target, rendered, signal).catch((error: unknown) => {
      if (warn === undefined || !isCodedError(error, 'ROLLOUT_RESTORE_OPEN')) throw error
      warn(`${error.message} A deploy is refused until it is.`)
    })
  }
}

/** Refuses a release whose gates could not log in to its nodes. */
export function loginPrecondition(target: Target): Precondition {
  return async ({ rendered }) => {
    for (const gate of rendered.workloads.flatMap(({ gates }) => gates))
      if (gate.kind === 'chain' && gate.custom?.auth) await target.readSecret?.(gate.custom.auth)
  }
}
