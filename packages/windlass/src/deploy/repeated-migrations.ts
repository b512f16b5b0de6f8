import type { DescribedRelease } from '@windlass/rollout/described-release'
import { runsJob } from '@windlass/rollout/job-runs'
import type { Precaution } from '@windlass/rollout/release-context'
import { undoneJobs } from '@windlass/rollout/restored-jobs'
import type { CommandContext } from '../command.ts'
import { confirmRisk } from './confirm-risk.ts'

/**
 * Warns before a release runs a job whose migrations a restore has taken back, and asks whether to go on. One of them may have been the
 * reason for that restore. Throws `WINDLASS_DECLINED`.
 */
export function confirmRepeatedMigrations(yes: boolean, context: CommandContext): Precaution {
  return async ({ changeContext, plan, rendered, description, current, releases, isDryRun, say }) => {
    const jobs = rendered.workloads
      .filter(({ component, rolling }) => rolling.kind === 'once' && runsJob(plan, component, releases))
      .map(({ component }) => component)
    if (jobs.length === 0 || current === undefined) return
    // In a cluster, each revision of a job has its own id, so the components are compared.
    const undoneIn = async (release: DescribedRelease) => {
      const ids = await undoneJobs(changeContext, release, releases)
      const undone = release.rendered.resources.filter(({ id }) => ids.includes(id))
      return jobs.filter((job) => undone.some(({ component }) => component === job))
    }
    const same = await undoneIn({ rendered, description })
    // A job gets a new revision with each change of the service that it runs before, and may still have the same migrations.
    const names = [...new Set([...same, ...(await undoneIn(current))])]
    if (names.length === 0) return
    const remedy = `If one of them has damaged the data, remove it, and include ${names.join(', ')} in the next deploy.`
    const repeated = same.length > 0 ? 'all of them' : 'those that its version of the job still has'
    const warning = `A restore has taken back migrations of ${names.join(', ')}. This release repeats ${repeated}. ${remedy}`
    if (isDryRun) return say(warning)
    await confirmRisk({ warning, question: 'Migrate the restored data?', remedy }, yes, context)
  }
}
