import { nextRunMs } from '@windlass/stack/schedule'
import type { ObservedReplica, ObservedResource } from '@windlass/target/observation'
import type { Rendered } from '@windlass/target/resource'
import { objectBody } from '@windlass/target/resource-body'
import { objectName } from '@windlass/target/resource-id'
import { z } from 'zod'
import { workloadsOf } from './workloads.ts'

const scheduleSchema = z.object({
  schedule: z.string(),
  timeZone: z.string().nullish(),
  startingDeadlineSeconds: z.number().nullish(),
  suspend: z.boolean().nullish(),
})

type JobSchedule = z.infer<typeof scheduleSchema>

/** Returns the schedule of a resource that is a scheduled job, on either target. The CronJob of a backup is none. */
export function scheduleOf(rendered: Rendered, id: string): JobSchedule | undefined {
  const body = objectBody(rendered.resources.find((resource) => resource.id === id)?.body)
  const { data } = scheduleSchema.safeParse(body.spec ?? body)
  return data && workloadsOf(rendered).some(({ resource, isJob }) => resource === id && isJob) ? data : undefined
}

/** Returns the one replica by which operations name a scheduled job. */
export function replicaOfJob({
  id,
  replicas,
  stopped = [],
}: ObservedResource): Pick<ObservedReplica, 'ordinal' | 'name'> {
  return { ordinal: 0, name: [...replicas, ...stopped][0]?.name ?? objectName(id) }
}

/** Says when a stopped job runs if it is resumed now. Only Kubernetes makes up for a missed run. */
export function resumptionInWords(job: JobSchedule, observed: ObservedResource, nowMs: number): string {
  const { name } = replicaOfJob(observed)
  const runAfter = (atMs: number) => nextRunMs(job.schedule, atMs, job.timeZone ?? undefined)
  const { condition } = observed.readiness
  const lastMs = (condition.kind === 'ready' && condition.lastScheduleMs) || nowMs
  const deadlineMs = (job.startingDeadlineSeconds ?? Number.POSITIVE_INFINITY) * 1_000
  if (runAfter(Math.max(lastMs, nowMs - deadlineMs)) <= nowMs) return `${name} has missed a run, which starts now.`
  const nextMs = runAfter(nowMs)
  if (!Number.isFinite(nextMs)) return `Windlass cannot read the schedule of ${name}, so a missed run may start now.`
  return `No missed run of ${name} follows. It runs next at ${new Date(nextMs).toISOString().slice(0, 16)}Z.`
}
