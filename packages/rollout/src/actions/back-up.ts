import { CodedError } from '@windlass/errors/coded-error'
import type { BackedUpComponent } from '@windlass/target/volumes'
import { type Unverified, unverifiedIn } from '../plan/unverified.ts'
import { volumesOf } from '../run/volume-operations.ts'
import { operationOnVolumes } from './plan-restore.ts'
import type { BackedUpRelease } from './restore-volumes.ts'
import { type ActionContext, runAction } from './run-action.ts'

/**
 * Takes a backup of one component. One that stops replicas is an action, with the lock and an entry in the history. Returns
 * what that action has not verified. Throws `ROLLOUT_LOCKED`, `ROLLOUT_MIGRATING`, and what the target throws.
 */
export async function backUp(
  context: ActionContext,
  request: {
    readonly release: BackedUpRelease
    readonly backedUp: BackedUpComponent
    readonly report: (wait: string) => void
  },
): Promise<readonly Unverified[]> {
  const { target, signal } = context
  const { release, backedUp, report } = request
  const { rendered } = release
  const { component } = backedUp
  if (!backedUp.stopsReplicas) {
    await volumesOf(target).takeBackup({ rendered, component, report, signal })
    return []
  }
  const operation = {
    ...operationOnVolumes(rendered, backedUp, 'back-up'),
    reason: `${component}: stopping each replica for its copy`,
  }
  const plan = () => ({ rendered, operations: [operation], warnings: [] })
  const result = await runAction(context, { what: `backup ${component}`, release: release.number, plan })
  signal.throwIfAborted()
  if (result.state !== 'failed') return 'action' in result ? unverifiedIn(result.action.paragraph) : []
  throw new CodedError(
    'ROLLOUT_BACKUP_FAILED',
    result.action.failure?.detail ?? `The backup of ${component} has failed.`,
    {
      hint: `\`windlass history --action ${result.action.number}\` has the evidence.`,
    },
  )
}
