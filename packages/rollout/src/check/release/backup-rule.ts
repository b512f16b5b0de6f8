import type { ReleaseRule } from './release-facts.ts'

/** A release that changes a component with `backup` is not verified on a machine that cannot take backups. */
export const backupsCanRun: ReleaseRule = {
  exempts: ['rollback', 'halt'],
  riskOf({ changeContext: { target }, plan, rendered }) {
    const backedUp = target.whyNoBackups ? (target.volumes?.backedUp(rendered) ?? []) : []
    const names = backedUp
      .filter(({ resource }) => plan.operations.some((one) => one.kind === 'apply' && one.resource === resource))
      .map(({ component }) => component)
    const fault = names.length > 0 ? target.whyNoBackups?.() : undefined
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
