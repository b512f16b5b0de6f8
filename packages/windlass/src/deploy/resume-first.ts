import { maySign } from '@windlass/interfaces/signing'
import type { Preparation } from '@windlass/rollout/release-context'
import { holdersOf } from '@windlass/target/holders-of'
import type { OpenedTarget } from '../target/opened-target.ts'

/**
 * Starts the last release again after a power cut, so that it serves while the next one is built, and also if that build fails. The
 * first step of the plan would start it too. A node or signer that the plan changes must not start in its old version.
 */
export function resumeFirst(target: OpenedTarget): Preparation {
  return async ({ changeContext: { signal }, observation, plan, current, isDryRun, say }) => {
    const isBuilding = (target.builds?.missing(plan.rendered.resources) ?? []).length > 0
    if (!observation.isAllStopped || current === undefined || !isBuilding || isDryRun) return
    const isChanged = (id: string) =>
      plan.operations.some(({ kind, resource }) => resource === id && (kind === 'apply' || kind === 'remove'))
    const guarded = holdersOf(current).filter(({ isChain, signs }) => isChain || maySign(signs))
    if (guarded.some(({ resource }) => isChanged(resource))) return
    say(`starting release ${current.number} again, which serves meanwhile`)
    await target.supervise({ signal })
  }
}
