import type { IJob } from 'kubernetes-models/batch/v1'
import type { IPod } from 'kubernetes-models/v1'
import { type Live, timeMs } from '../api/live/live-object.ts'

const endings: ReadonlySet<string> = new Set(['Complete', 'Failed'])

export function hasJobEnded({ status }: { readonly status?: IJob['status'] }): boolean {
  return status?.conditions?.some(({ type, status }) => endings.has(type) && status === 'True') ?? false
}

const stuckReasons = /^(ErrImage|ImagePullBackOff|InvalidImageName|CreateContainer)/
/** A first pull may fail, and a quota may be full for a moment. */
const retryMs = 20_000
/** An autoscaler may need this long to add a machine. */
const schedulingMs = 600_000

/** Says why the pod of an unfinished Job does not start, or returns undefined if it runs or may still start. */
export function whyRunIsStuck(
  job: Live<IJob>,
  { pods, nowMs }: { readonly pods: readonly Live<IPod>[]; readonly nowMs: number },
): string | undefined {
  const ageMs = nowMs - timeMs(job.metadata.creationTimestamp)
  if (hasJobEnded(job) || job.spec?.suspend || ageMs < retryMs) return undefined
  if (pods.some(({ status }) => status?.phase === 'Running')) return undefined
  if (pods.length === 0 && !job.status?.active && !job.status?.failed && !job.status?.succeeded)
    return 'the cluster has created no pod for it, as when a quota or a policy refuses that'
  const waiting = pods
    .flatMap(({ status }) => [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])])
    .map(({ state }) => state?.waiting)
    .find((one) => stuckReasons.test(one?.reason ?? ''))
  if (waiting) return waiting.message ?? waiting.reason
  const conditions = ageMs < schedulingMs ? [] : pods.flatMap(({ status }) => status?.conditions ?? [])
  return conditions.find(({ reason }) => reason === 'Unschedulable')?.message
}

/** Names the containers that do the work of a Job. All others in its pods are sidecars. */
export function workContainers({ spec }: Live<IJob>): readonly string[] {
  const main = spec?.template?.metadata?.annotations?.['kubectl.kubernetes.io/default-container']
  return main ? [main] : (spec?.template?.spec?.containers ?? []).map(({ name }) => name)
}

/** Names the sidecars that keep a pod of a Job alive although its work has ended. */
export function lingeringSidecars(job: Live<IJob>, { status }: Live<IPod>): readonly string[] {
  const { work = [], sidecars = [] } = Object.groupBy(status?.containerStatuses ?? [], ({ name }) =>
    workContainers(job).includes(name) ? 'work' : 'sidecars',
  )
  if (work.length === 0 || work.some(({ state }) => state?.terminated?.exitCode !== 0)) return []
  return sidecars.filter(({ state }) => state?.running).map(({ name }) => name)
}
