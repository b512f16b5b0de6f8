import { setTimeout as delay } from 'node:timers/promises'
import { CodedError } from '@windlass/errors/coded-error'
import { quantityOf } from '@windlass/interfaces/quantities'
import { isBlockedBy } from '@windlass/target/condition'
import type { IDeployment } from 'kubernetes-models/apps/v1'
import type { IResourceQuota } from 'kubernetes-models/v1'
import { listObjects, patchObject, readIfAllowed, readObject } from '../../api/live/collection.ts'
import { conditionOf, isObserved, isTerminating, type Live, type LiveEvent } from '../../api/live/live-object.ts'
import { type LivePod, type NamedRequest, podsCollectionOf } from '../../pods/stateful-set.ts'
import { podReadiness } from '../../readiness/pod.ts'

type Amounts = Readonly<Record<string, string | number>>
type SurgeRequest = NamedRequest & { readonly restartBudget: number; readonly now: () => number }

/** This is the annotation of `kubectl rollout restart`, which no deploy takes for a change. */
const restartedAt = 'kubectl.kubernetes.io/restartedAt'
const pollMs = 1_000
/** The cluster autoscaler looks for waiting pods every ten seconds. */
const announcementMs = 30_000
/** The terminating pods of an earlier change count against a quota for about this long. */
const terminationMs = 45_000
const revertMs = 10_000

/**
 * Lets a Deployment replace its pods as in a deploy, and returns once the first old one stops. Its controller completes that even if
 * the command is killed. Until then, the restart is taken back if there is no room for a further pod, which returns `false`, or if
 * the new pod fails, which throws `CLUSTER_REPLICA_NOT_STARTED`.
 */
export async function restartWithSurge(
  request: SurgeRequest,
  deployment: Live<IDeployment>,
  oldPods: readonly LivePod[],
): Promise<boolean> {
  const { connection, namespace, name, signal } = request
  const path = `/apis/apps/v1/namespaces/${namespace}/deployments/${name}`
  const mark = (time: string | null, within: AbortSignal) => {
    const patch = { spec: { template: { metadata: { annotations: { [restartedAt]: time } } } } }
    return patchObject(connection, path, patch, { signal: within })
  }
  const oldIds = oldPods.filter((pod) => !isTerminating(pod)).map(({ metadata }) => metadata.uid)
  const readPods = async () => {
    const pods = await listObjects<LivePod>({ ...podsCollectionOf(request, deployment), connection, signal })
    const present = pods.filter((pod) => !isTerminating(pod))
    return Object.groupBy(present, ({ metadata }) => (oldIds.includes(metadata.uid) ? 'old' : 'added'))
  }
  const readDeployment = () => readObject<Live<IDeployment>>({ connection, path, signal })
  let hasTakenOver = false
  await mark(new Date(request.now()).toISOString(), signal)
  try {
    for (;;) {
      await delay(pollMs, undefined, { signal })
      const { old = [], added = [] } = await readPods()
      hasTakenOver = old.length < oldIds.length
      if (hasTakenOver) return true
      const live = await readDeployment()
      const refusal = live?.status?.conditions?.find(({ reason }) => reason === 'FailedCreate')?.message
      if (refusal !== undefined && (await fitsAfterDeletion(refusal, request))) break
      if (refusal !== undefined) throw notStarted(`A new pod of ${name}`, refusal, { reason: 'FailedCreate' })
      if ((await Promise.all(added.map((pod) => lacksRoom(pod, request)))).includes(true)) break
    }
  } finally {
    const before = deployment.spec?.template.metadata?.annotations?.[restartedAt] ?? null
    if (!hasTakenOver) await mark(before, AbortSignal.timeout(revertMs))
  }
  // The abandoned ReplicaSet or its waiting pod would take the room of the old pod. The controller scales it down only while that is ready.
  const isTakenBack = async () => {
    const live = await readDeployment()
    return (live === undefined || isObserved(live)) && (await readPods()).added === undefined
  }
  while (!(await isTakenBack())) await delay(pollMs, undefined, { signal })
  return false
}

/** Whether a pod fits on no machine, and no autoscaler has announced one in time. Throws if it has failed for another reason. */
async function lacksRoom(
  pod: LivePod,
  { connection, namespace, restartBudget, now, signal }: SurgeRequest,
): Promise<boolean> {
  const path = `/api/v1/namespaces/${namespace}/events`
  const fieldSelector = `involvedObject.uid=${pod.metadata.uid}`
  const isWaiting = conditionOf(pod, 'PodScheduled')?.reason === 'Unschedulable'
  const events = isWaiting
    ? await listObjects<LiveEvent>({ connection, path, fieldSelector, ifAllowed: true, signal })
    : []
  const readiness = podReadiness({ pod, events, restartBudget, nowMs: now() })
  const { state, reason, detail, sinceMs } = readiness
  if (isWaiting && !isBlockedBy({ readiness }, 'adding-machine')) return now() - sinceMs > announcementMs
  if (state !== 'failed') return false
  throw notStarted(pod.metadata.name, detail, { pod: pod.metadata.name, reason })
}

/** Whether the API server has refused a pod only because a quota is full. An exceeded quota would refuse a replacement too. */
async function fitsAfterDeletion(
  refusal: string,
  { connection, namespace, now, signal }: SurgeRequest,
): Promise<boolean> {
  const [, quota, used = '', limited = ''] = /exceeded quota: (\S+), .* used: (\S+), limited: (\S+)/.exec(refusal) ?? []
  if (quota === undefined) return false
  const amountsIn = (list: string): Amounts => Object.fromEntries(list.split(',').map((item) => item.split('=')))
  const isWithinLimits = (usage: Amounts) =>
    Object.entries(amountsIn(limited)).every(([name, limit]) => quantityOf(usage[name] ?? 0) <= quantityOf(limit))
  if (isWithinLimits(amountsIn(used))) return true
  const path = `/api/v1/namespaces/${namespace}/resourcequotas/${quota}`
  for (const endMs = now() + terminationMs; now() < endMs; ) {
    await delay(pollMs, undefined, { signal })
    const live = await readIfAllowed<Live<IResourceQuota>>({ connection, path, signal })
    if (typeof live === 'string') return live === 'missing'
    if (isWithinLimits(live.status?.used ?? {})) return true
  }
  return false
}

function notStarted(subject: string, why: string, details: Readonly<Record<string, string>>): CodedError {
  return new CodedError('CLUSTER_REPLICA_NOT_STARTED', `${subject} could not be started: ${why}`, {
    hint: 'The old pods go on serving. Correct the cause, and restart again.',
    details,
  })
}
