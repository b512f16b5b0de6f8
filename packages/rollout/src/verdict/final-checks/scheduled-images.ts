import type { Resource } from '@windlass/target/resource'
import { workloadsOf } from '../../plan/workloads.ts'
import { isDeploy, reachOf, type VerifiedRun } from '../verified-run.ts'
import { type CheckResult, couldNotCheck, type FinalCheck } from './final-check.ts'

/** Fails a deploy that gives a scheduled job a missing image. No gate sees that, because the first pod starts only on schedule. */
export const scheduledImagesExist: FinalCheck = {
  subject: 'the images of the scheduled jobs',
  appliesTo: (run) => isDeploy(run) && changedCronJobs(run).length > 0,
  start: (run) => ({ finish: () => Promise.all(changedCronJobs(run).map((cronJob) => checkImage(run, cronJob))) }),
}

/** Includes the jobs that an interrupted release has changed, whose images nothing has tested yet. */
function changedCronJobs(run: VerifiedRun): readonly Resource[] {
  const { rendered } = run.plan
  const { operations } = reachOf(run)
  return workloadsOf(rendered)
    .filter(({ kind, isAdopted }) => kind === 'CronJob' && !isAdopted)
    .filter(({ resource }) => operations.some((one) => one.kind === 'apply' && one.resource === resource))
    .flatMap(({ resource }) => rendered.resources.filter(({ id }) => id === resource))
}

async function checkImage({ target, clock, signal }: VerifiedRun, cronJob: Resource): Promise<CheckResult> {
  const { id: resource, component } = cronJob
  const name = `the image of ${component}`
  if (target.cluster === undefined) return couldNotCheck(name, 'this target cannot pull it')
  const image = await target.cluster.missingImageOf(cronJob, signal)
  // This is no pass: only a run shows that the job works, and a note of the verdict says that it has had none.
  if (image === undefined) return { state: 'not-applicable', name }
  const detail = `the image ${image} is not in its registry, so no scheduled run of ${component} could start`
  const hint = 'Push the image, or correct its name.'
  return {
    state: 'failed',
    name,
    fault: { kind: 'missing-image', component, resource },
    failure: { cause: 'gate-failed', component, resource, ordinals: [], detail, hint, atMs: clock.nowMs() },
  }
}
