import { runsJob } from '@windlass/rollout/job-runs'
import { outdatedOutputs } from '@windlass/rollout/lost-setups'
import type { OutputReplacement } from '@windlass/rollout/plan'
import type { Precaution } from '@windlass/rollout/release-context'
import { usedOutputs } from '@windlass/stack/job-outputs'
import { stackSchema } from '@windlass/stack/stack'
import type { CommandContext } from '../../command.ts'
import { confirmRisk } from '../confirm-risk.ts'

/**
 * Warns before a rollback brings back outputs whose contracts may be gone, or repeats a job on them, and asks in a terminal.
 * Throws `WINDLASS_DECLINED`.
 */
export function confirmReturningOutputs(
  returning: readonly OutputReplacement[],
  yes: boolean,
  context: CommandContext,
): Precaution {
  return async ({ changeContext, plan, rendered, description, releases, isDryRun, say }) => {
    if (returning.length === 0) return
    const outdated = (await outdatedOutputs(changeContext, rendered, [])).map(({ subject }) => subject)
    const repeated = jobsUsing(returning, description).filter((job) => runsJob(plan, job, releases))
    const warning = [
      ...[...new Set(outdated)].map(
        (job) => `These outputs of ${job} are from before a reset or loss of data, so what they name may be gone.`,
      ),
      ...repeated.map(
        (job) =>
          `${job} runs a second time with the earlier outputs, and repeats any transactions that it sends. To skip it, give it \`migrates: true\`.`,
      ),
    ].join(' ')
    if (warning === '') return
    if (isDryRun) return say(warning)
    const remedy = 'Follow the warning, or undo your edits and deploy.'
    await confirmRisk({ warning, question: 'Roll back anyway?', remedy }, yes, context)
  }
}

/** Lists the jobs that use these outputs, except for smoke tests, scheduled jobs and those that declare `migrates`. */
function jobsUsing(returning: readonly OutputReplacement[], description: unknown): readonly string[] {
  const components = stackSchema.safeParse(description).data?.components ?? {}
  return Object.entries(components).flatMap(([name, job]) => {
    if (job.kind !== 'job' || job.after.length > 0 || job.schedule !== undefined || job.migrates !== undefined)
      return []
    const usesOne = usedOutputs(job).some((used) =>
      returning.some(({ component, outputs }) => component === used.job && outputs.includes(used.name)),
    )
    return usesOne ? name : []
  })
}
