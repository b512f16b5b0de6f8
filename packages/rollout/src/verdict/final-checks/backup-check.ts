import { describeError } from '@windlass/errors/describe-error'
import type { Rendered } from '@windlass/target/resource'
import { isDeploy, type VerifiedRun } from '../verified-run.ts'
import { type FinalCheck, passedUnless } from './final-check.ts'

/** A release must not make a backup impossible that worked before it, as a second mount does for a dump. */
export const backupsStillWork: FinalCheck = {
  subject: 'the backups',
  appliesTo: (run) => isDeploy(run) && run.target.volumes?.checkBackup !== undefined,
  async start(run) {
    const before = run.previous ? await backupFaults(run, run.previous.rendered) : []
    const working = before.filter(({ fault }) => fault === undefined).map(({ component }) => component)
    return {
      async finish() {
        if (working.length === 0) return [{ state: 'not-applicable' }]
        const after = await backupFaults(run, run.plan.rendered)
        const broken = after.filter(({ component, fault }) => fault !== undefined && working.includes(component))
        return passedUnless(
          broken.map(({ component, fault }) => ({
            what: `${component} can no longer be backed up: ${fault}`,
            command: `windlass backup ${component}`,
            kind: 'backup',
            subject: component,
          })),
        )
      },
    }
  },
}

/** Checks the backup of each component that the plan changes. */
function backupFaults({ target: { volumes }, plan, signal }: VerifiedRun, rendered: Rendered) {
  const isChanged = (id: string) => plan.operations.some(({ kind, resource }) => kind === 'apply' && resource === id)
  const changed = volumes?.backedUp(rendered).filter(({ resource }) => isChanged(resource)) ?? []
  const checks = changed.map(async ({ component }) => {
    const checked = volumes?.checkBackup?.({ rendered, component, report: () => undefined, signal })
    return {
      component,
      fault: await checked?.then(
        () => undefined,
        (error: unknown) => describeError(error).message,
      ),
    }
  })
  return Promise.all(checks)
}
