import { CodedError } from '@windlass/errors/coded-error'
import type { ReleaseRule } from './release-facts.ts'

/** A release that changes a component with `backup` is not verified on a machine that cannot take backups. */
export const backupsCanRun: ReleaseRule = {
  exempts: ['rollback', 'halt'],
  riskOf({ changeContext: { target }, plan, rendered }) {
    const backedUp = target.machine ? (target.volumes?.backedUp(rendered) ?? []) : []
    const names = backedUp
      .filter(({ resource }) => plan.operations.some((one) => one.kind === 'apply' && one.resource === resource))
      .map(({ component }) => component)
    const fault = names.length > 0 ? target.machine?.whyNoBackups() : undefined
    if (fault === undefined) return undefined
    return {
      unverified: [...new Set(names)].map((subject) => ({
        what: `${subject} cannot be backed up: ${fault}`,
        command: 'windlass preflight',
        kind: 'no-backups',
        subject,
      })),
    }
  },
}

/** A replica with backups does not start without its data, so a release that waits for it could only fail. */
export const backedUpDataExists: ReleaseRule = {
  consent: 'new-data',
  warnsInDryRun: true,
  exempts: ['rollback', 'halt'],
  async riskOf({ changeContext: { target }, plan, rendered }) {
    const { volumes } = target
    if (volumes?.whyDataIsMissing === undefined) return undefined
    for (const { component, resource } of volumes.backedUp(rendered)) {
      const isChanged = plan.operations.some((one) => one.resource === resource)
      const hint =
        isChanged && !plan.startsEmpty?.includes(resource) ? await volumes.whyDataIsMissing(resource) : undefined
      if (hint !== undefined)
        return new CodedError('ROLLOUT_DATA_MISSING', `${component} has lost its data. Nothing was changed.`, { hint })
    }
    return undefined
  },
}
