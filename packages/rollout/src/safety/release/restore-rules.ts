import { runsJob } from '../../records/job-runs.ts'
import { undoneJobs } from '../../records/restored-jobs.ts'
import { readStandingChange } from '../../records/standing-change.ts'
import { openRestores, unfinishedChange } from '../../store/restore-record.ts'
import type { ReleaseRule } from './release-facts.ts'

/** No release runs while a restore is unfinished, because its claims may be missing. */
export const restoresAreFinished: ReleaseRule = {
  warnsInDryRun: true,
  async riskOf({ changeContext: { target, signal }, rendered, current }) {
    if ([rendered, current?.rendered].every((one) => !one || !target.volumes?.backedUp(one).length)) return undefined
    const runs = (component: string) => rendered.workloads.some((workload) => workload.component === component)
    return (await openRestores(target, signal, runs))[0]
  },
}

/** A release takes the place of a change that has restored data only if it repeats the migrations that this data lacks. */
export const dataFitsPrograms: ReleaseRule = {
  async riskOf({ changeContext, plan, rendered, description, releases }) {
    const stored = { records: changeContext.target.records, signal: changeContext.signal }
    const open = await readStandingChange(stored)
    if (!open?.isIndivisible || open.by === changeContext.holder) return undefined
    const isRun = (id: string) =>
      plan.rendered.resources.some((one) => one.id === id && runsJob(plan, one.component, releases))
    return (await undoneJobs(changeContext, { rendered, description }, releases)).every(isRun)
      ? undefined
      : unfinishedChange(open, stored)
  },
}
