import { workloadsOf } from '../plan/workloads.ts'
import type { Failure } from '../run/rollout-event.ts'
import type { RunPlanOptions } from '../run/run-plan.ts'

/**
 * Returns a failure if a deploy gives a scheduled component an image that is known to be missing. No gate sees that, because the
 * first pod starts only on schedule. A rollback is never held up.
 */
export async function missingImageFailure({
  target,
  clock,
  signal,
  stage,
  plan,
}: RunPlanOptions): Promise<Failure | undefined> {
  if (stage !== 'release' || plan.intent?.kind === 'rollback') return undefined
  const queries = workloadsOf(plan.rendered)
    .filter(({ kind, isAdopted }) => kind === 'CronJob' && !isAdopted)
    .filter(({ resource }) => plan.operations.some((one) => one.kind === 'apply' && one.resource === resource))
    .map(async ({ resource, component }): Promise<Failure | undefined> => {
      const cronJob = plan.rendered.resources.find(({ id }) => id === resource)
      const image = cronJob && (await target.missingImageOf?.(cronJob, signal))
      if (image === undefined) return undefined
      return {
        cause: 'gate-failed',
        component,
        resource,
        ordinals: [],
        detail: `the image ${image} is not in its registry, so no scheduled run of ${component} could start`,
        hint: 'Push the image, or correct its name.',
        atMs: clock.nowMs(),
      }
    })
  return (await Promise.all(queries)).find(Boolean)
}
