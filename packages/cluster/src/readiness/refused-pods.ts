import type { ObservedReplica, Readiness } from '@windlass/target/observation'
import type { IDeployment } from 'kubernetes-models/apps/v1'
import {
  firstSeenMs,
  isTerminating,
  type Live,
  type LiveObject,
  lastEvent,
  lastSeenMs,
  timeMs,
} from '../api/live/live-object.ts'
import { appliedAtMs } from '../api/ownership.ts'
import { failed, progressing } from './judge.ts'
import { refusalIn } from './messages.ts'
import type { ObjectIndex } from './object-index.ts'

/** How long the creation of pods may be refused: pods that are being deleted may make room. */
const refusalMs = 15_000
/**
 * Pods may be refused for longer if there are as many older pods as desired: one of them has to go first, and they
 * serve meanwhile.
 */
const surgeRefusalMs = 90_000

export interface Replicas {
  /** The desired number. */
  readonly wanted: number
  readonly replicas: readonly ObservedReplica[]
  readonly hasOlderReplicaSet?: boolean
}

/** Returns the readiness of a workload whose controller is refused a pod, and `undefined` if it is not. */
export function judgeRefusal(workload: LiveObject, index: ObjectIndex, counted: Replicas): Readiness | undefined {
  const { nowMs, limits } = index.seen
  const { wanted, replicas } = counted
  const refused = refusalOf(workload, index)
  if (refused === undefined) return undefined
  const { detail, sinceMs } = refused
  const isFinal =
    limits?.refusalMs === undefined && /exceeded quota/i.test(detail) && makesRoom(workload, index, counted)
      ? outlastsOldPods(workload, index, { ...refused, replicas })
      : nowMs - sinceMs > (limits?.refusalMs ?? (replicas.length < wanted ? refusalMs : surgeRefusalMs))
  return (isFinal ? failed : progressing)('FailedCreate', detail, sinceMs, refusalIn(detail))
}

/** Returns the readiness of a Job that is refused its pod. Unless the user has set a limit, it waits for room, as it does under Helm. */
export function refusalOfJob(job: LiveObject, index: ObjectIndex): Readiness | undefined {
  const { nowMs, limits } = index.seen
  const refused = refusalOf(job, index)
  if (refused === undefined) return undefined
  const { detail, sinceMs } = refused
  const isFinal = nowMs - sinceMs > (limits?.refusalMs ?? Number.POSITIVE_INFINITY)
  return (isFinal ? failed : progressing)('FailedCreate', detail, sinceMs, refusalIn(detail))
}

/** Whether a Deployment is replacing its pods, and has begun to remove the old ones. */
function makesRoom(
  workload: LiveObject,
  index: ObjectIndex,
  { wanted, replicas, hasOlderReplicaSet = false }: Replicas,
): boolean {
  const isOutdated = ({ readiness }: ObservedReplica) => readiness.reason === 'Updating'
  const current = replicas.filter((one) => !isOutdated(one)).map(({ name }) => name)
  const isScaledUp = index
    .podsOf(workload)
    .some(
      ({ metadata }) => current.includes(metadata.name) && timeMs(metadata.creationTimestamp) < appliedAtMs(workload),
    )
  return hasOlderReplicaSet && !isScaledUp && (replicas.length < wanted || current.length > 0)
}

/**
 * Whether a pod was refused again after the removed ones had ended. An ending pod still counts against a quota, and a ReplicaSet then
 * tries again ever more slowly. So the age of a refusal does not show that there is still no room.
 */
function outlastsOldPods(
  workload: LiveObject,
  index: ObjectIndex,
  { sinceMs, lastMs, replicas }: { readonly sinceMs: number; readonly lastMs: number } & Pick<Replicas, 'replicas'>,
): boolean {
  const current = replicas.map(({ readiness }) => readiness).filter(({ reason }) => reason !== 'Updating')
  if (index.podsOf(workload).some(isTerminating) || current.some(({ state }) => state !== 'ready')) return false
  const { minReadySeconds = 0, template } = (workload as Live<IDeployment>).spec ?? {}
  const endingMs = 1_000 * (minReadySeconds + (template?.spec?.terminationGracePeriodSeconds ?? 30))
  return lastMs - Math.max(sinceMs, ...current.map((one) => one.sinceMs)) > endingMs + refusalMs
}

/** Why pods have been refused since the workload was applied and got its last pod, in the words of the event. */
function refusalOf(workload: LiveObject, index: ObjectIndex) {
  const podsMs = index.podsOf(workload).map(({ metadata }) => timeMs(metadata.creationTimestamp))
  const fromMs = Math.max(appliedAtMs(workload), ...podsMs)
  const refused = lastEvent(index.eventsOf(workload), ['FailedCreate'])
  if (refused === undefined || lastSeenMs(refused) < fromMs) return undefined
  const detail = (refused.message ?? '').replace(/^(\(combined from similar events\): )?(Error creating: )?/, '')
  return { detail, sinceMs: Math.max(firstSeenMs(refused), fromMs), lastMs: lastSeenMs(refused) }
}
