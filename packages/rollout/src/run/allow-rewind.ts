import { rewindConsentFile } from '@windlass/interfaces/rewind-consent'
import type { AnyOperation } from '../plan/action-operation.ts'
import { volumesOf } from './choose-backups.ts'
import type { WaitContext } from './replacement-decision.ts'

/**
 * Passes the user's consent on to the nodes that an operation is about to start, so that they may remove the blocks that
 * contradict their genesis. It lies in their data and not in their settings, which a rollback would bring back.
 */
export async function allowRewind(operation: AnyOperation, { plan, target, signal }: WaitContext): Promise<void> {
  const { resource, component } = operation
  const text = plan.clearance?.rewinds?.get(resource)
  if (text === undefined) return
  const { rendered } = plan
  const volumes = volumesOf(target)
  const { replicas = [] } = volumes.withData(rendered).find((one) => one.resource === resource) ?? {}
  const task = { kind: 'write', name: rewindConsentFile, text } as const
  for (const { name, ordinal } of replicas)
    if (operation.kind !== 'replace-replica' || operation.ordinal === ordinal)
      await volumes.workOnData?.({ rendered, component, replica: name, task, report() {}, signal })
}
