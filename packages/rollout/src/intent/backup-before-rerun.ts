import type { HeldChangeContext } from '../change/change-context.ts'
import type { RunnablePlan } from '../plan/action-operation.ts'
import { expectedRelease } from '../records/history.ts'
import type { Release } from '../records/release.ts'
import { migratingJobs, pendingMigrations } from '../records/restored-jobs.ts'
import { noConsents } from '../store/consent.ts'
import { backUpOrRefuse, stopNotice } from './backup-first.ts'

/**
 * Backs up restored data before a restart repeats a migration on it, as a deploy would. That migration may have been the reason for
 * the restore. Throws `WINDLASS_BACKUP_FAILED`.
 */
export async function backUpBeforeRerun(
  context: HeldChangeContext,
  { plan, releases }: { readonly plan: RunnablePlan; readonly releases: readonly Release[] },
  report: (line: string) => void,
): Promise<void> {
  const running = expectedRelease(releases)
  if (running === undefined) return
  const restarted = new Set(plan.operations.map(({ resource }) => resource))
  if (!migratingJobs(running).some(({ resource }) => restarted.has(resource.id))) return
  const pending = await pendingMigrations(context, running, releases)
  const release = { rendered: running.rendered, isApplied: true }
  for (const backedUp of context.target.volumes?.backedUp(running.rendered) ?? []) {
    const { component } = backedUp
    const job = pending.find((one) => one.component === component && restarted.has(one.job.id))?.job
    if (job === undefined) continue
    report(
      `${component} is backed up first: ${job.component} runs the migrations of release ${running.number} on its restored data.${stopNotice(backedUp)}`,
    )
    await backUpOrRefuse(context, {
      release,
      backedUp,
      report,
      consents: noConsents,
      beforeRelease: { isHalted: false },
    })
  }
}
