import { CodedError } from '@windlass/errors/coded-error'
import { readRoles } from '../../records/roles.ts'
import type { StackRule } from './release-facts.ts'

/** Refuses a release that was made while another cluster was active, as one that a rollback returns to may be. */
export const roleRule: StackRule = {
  async riskOf({ stack, changeContext: { target, signal, hold } }) {
    // A dry run knows the roles from all clusters, but has recorded nothing in this one.
    if (hold === undefined) return undefined
    const { cluster, failover } = stack
    // Without `failover`, every cluster runs everything.
    const active = failover?.active ?? cluster
    const roles = active === undefined ? undefined : await readRoles(target, signal)
    if (roles === undefined) return undefined
    if (roles.moving) return openFailover(roles.active, roles.moving.to)
    if (roles.active === active) return undefined
    return new CodedError(
      'WINDLASS_OTHER_ACTIVE',
      `That release has ${active} as the active cluster, not ${roles.active}.`,
      {
        hint: 'Deploy the stack file of that version instead. Only `windlass failover` changes the active cluster.',
      },
    )
  },
}

export function openFailover(active: string, to: string): CodedError {
  return new CodedError('WINDLASS_FAILOVER_OPEN', `The failover from ${active} to ${to} is not finished.`, {
    hint: `Finish it with \`windlass failover --to ${to}\`, or go back with \`--to ${active}\`.`,
  })
}
