import { isMadeByWindlass } from '@windlass/target/object-traits'
import { type ObservedReplica, type Readiness, stoppedReadiness, withCondition } from '@windlass/target/observation'
import type { IDaemonSet, IDeployment } from 'kubernetes-models/apps/v1'
import type { IJob } from 'kubernetes-models/batch/v1'
import type { IPod } from 'kubernetes-models/v1'
import { hasEnded, isObserved, type Live, type LiveObject, ownerUid, timeMs } from '../api/live/live-object.ts'
import { appliedAtMs, digestAnnotation, restartBudgetAnnotation } from '../api/ownership.ts'
import { inOrder, presentPods } from '../pods/component-pods.ts'
import { isHeld } from '../pods/held-rollout.ts'
import { hasJobEnded, lingeringSidecars } from '../pods/job-runs.ts'
import { type LiveStatefulSet, ordinalOf, revisionOf } from '../pods/stateful-set.ts'
import {
  hasFoundDoppelganger,
  hasPodEnded,
  isStartedOutside,
  isStoppedPod,
  stoppedCount,
} from '../pods/stopped-pods.ts'
import { withoutReadinessGate } from '../pods/test-pod.ts'
import { failed, progressing, ready, type WorkloadJudge, worst } from './judge.ts'
import { unreachableHostsIn } from './messages.ts'
import type { ObjectIndex } from './object-index.ts'
import { lastEndOf, podReadiness, restartsOf } from './pod.ts'
import { judgeRefusal, type Replicas, refusalOfJob } from './refused-pods.ts'

const revisionAnnotation = 'deployment.kubernetes.io/revision'

/** Ready if all desired pods exist, run the current template and are ready. */
export const judgeDeployment: WorkloadJudge<Live<IDeployment>> = (deployment, index) => {
  // A paused one keeps its revision when its template changes.
  const isPaused = deployment.spec?.paused === true && !deployment.status?.updatedReplicas
  // Each extension of a hold is a generation, during which the new pods must not pass for old ones.
  const moves = (isObserved(deployment) || isHeld(deployment)) && !isPaused
  const sets = index.revisionsOf(deployment)
  // If the number of replicas changes too, the controller reports a generation as observed before it has begun the new revision.
  const current = sets.find(({ metadata }) =>
    [revisionAnnotation, digestAnnotation].every(
      (key) => metadata.annotations?.[key] === deployment.metadata.annotations?.[key],
    ),
  )
  const replicas = presentPods(index.podsOf(deployment)).map((pod, ordinal) => {
    const revision = sets.find(({ metadata }) => metadata.uid === ownerUid(pod))
    const isCurrent = moves && revision !== undefined && revision === current
    return observedReplica(deployment, index, { pod, ordinal, revision, isCurrent, moves })
  })
  return {
    replicas,
    stopped: scaledToZero(deployment, index),
    testPod: observedTestPod(deployment, index, replicas.length),
    ...judgeCount(deployment, index, {
      wanted: deployment.spec?.replicas ?? 1,
      hasOlderReplicaSet: sets.length > 1,
      replicas: moves ? replacing(deployment, replicas) : replicas,
    }),
  }
}

function observedTestPod(deployment: LiveObject, index: ObjectIndex, ordinal: number): ObservedReplica | undefined {
  const pod = index.testPodOf(deployment)
  if (pod === undefined) return undefined
  const replica = observedReplica(deployment, index, { pod: withoutReadinessGate(pod), ordinal })
  const { detail, sinceMs } = replica.readiness
  // No controller replaces it once it has ended, as at its deadline.
  const readiness = hasEnded(pod) ? progressing('Stopped', detail, sinceMs) : replica.readiness
  return { ...replica, readiness, digest: pod.metadata.annotations?.[digestAnnotation] ?? '' }
}

/** Ready if every node that should run a pod has a ready pod of the current template. */
export const judgeDaemonSet: WorkloadJudge<Live<IDaemonSet>> = (set, index) => {
  const observed = isObserved(set)
  const generation = set.metadata.annotations?.['deprecated.daemonset.template.generation']
  const moves = observed && set.spec?.updateStrategy?.type !== 'OnDelete'
  const replicas = presentPods(index.podsOf(set)).map((pod, ordinal) => {
    const { labels = {} } = pod.metadata
    const name = `${set.metadata.name}-${labels['controller-revision-hash']}`
    const revision = index.revisionsOf(set).find(({ metadata }) => metadata.name === name)
    const isCurrent = observed && labels['pod-template-generation'] === generation
    return observedReplica(set, index, { pod, ordinal, revision, isCurrent, moves })
  })
  return {
    replicas,
    ...judgeCount(set, index, {
      wanted: set.status?.desiredNumberScheduled ?? 0,
      replicas: moves ? replacing(set, replicas) : replicas,
    }),
  }
}

/** A failed pod of an older revision does not fail the workload whose controller replaces it: that may be the repair. */
function replacing({ metadata }: LiveObject, replicas: readonly ObservedReplica[]): readonly ObservedReplica[] {
  return replicas.map((replica) => {
    const { state, detail, sinceMs } = replica.readiness
    if (state !== 'failed' || replica.digest === (metadata.annotations?.[digestAnnotation] ?? '')) return replica
    return { ...replica, readiness: progressing('Updating', `still runs an older revision: ${detail}`, sinceMs) }
  })
}

/** Ready if all desired pods exist and are ready, and all that are not held run the current revision. */
export const judgeStatefulSet: WorkloadJudge<LiveStatefulSet> = (set, index) => {
  const observed = isObserved(set)
  const { type = 'RollingUpdate', rollingUpdate } = set.spec?.updateStrategy ?? {}
  /** Lowest ordinal that the controller updates to the current revision. */
  const partition = type === 'OnDelete' ? Number.POSITIVE_INFINITY : (rollingUpdate?.partition ?? 0)
  const pods = [...index.podsOf(set), ...index.detachedPodsOf(set)]
  // While the template has the gate, a stop is unfinished, and running it again must find its replicas.
  const gated = isStoppedPod(set.spec?.template ?? {})
    ? []
    : pods.filter((pod) => isStoppedPod(pod) || hasFoundDoppelganger(pod))
  const stopped = gated.map((pod) => {
    const sinceMs = timeMs(pod.metadata.creationTimestamp)
    const replica = stoppedReplica(set, ordinalOf(pod), sinceMs)
    return isStoppedPod(pod) ? replica : { ...replica, readiness: stoppedReadiness(sinceMs, 'doppelganger') }
  })
  const replicas = pods
    .filter((pod) => !gated.includes(pod))
    .toSorted((a, b) => ordinalOf(a) - ordinalOf(b))
    .map((pod) => {
      const name = revisionOf(pod)
      const ordinal = ordinalOf(pod)
      const revision = name === undefined ? undefined : index.revisionNamed(name)
      const isCurrent = observed && name !== undefined && name === set.status?.updateRevision
      return observedReplica(set, index, { pod, ordinal, revision, isCurrent, moves: observed && ordinal >= partition })
    })
  return {
    replicas,
    stopped: stopped.length > 0 ? stopped : scaledToZero(set, index),
    ...judgeCount(set, index, { wanted: (set.spec?.replicas ?? 1) - stopped.length, replicas }),
  }
}

/** The replicas of a workload that was stopped as a whole, once all of its pods have ended. */
function scaledToZero(workload: LiveObject, index: ObjectIndex): readonly ObservedReplica[] | undefined {
  const length = stoppedCount(workload)
  if (!length || !index.podsOf(workload).every(hasPodEnded)) return undefined
  return Array.from({ length }, (_, ordinal) => stoppedReplica(workload, ordinal, appliedAtMs(workload)))
}

export function stoppedReplica({ metadata }: LiveObject, ordinal: number, sinceMs: number): ObservedReplica {
  const digest = metadata.annotations?.[digestAnnotation] ?? ''
  const name = `${metadata.name}-${ordinal}`
  return { ordinal, name, digest, readiness: stoppedReadiness(sinceMs), restarts: 0, addresses: {} }
}

/** Judges a pod that was applied directly. No controller replaces it once it has ended. */
export const judgeSinglePod: WorkloadJudge<Live<IPod>> = (pod, index) => {
  const replica = observedReplica(pod, index, { pod, ordinal: 0 })
  const { reason, detail, sinceMs } = replica.readiness
  const readiness = pod.status?.phase === 'Failed' ? failed(reason, detail, sinceMs) : replica.readiness
  return { readiness, replicas: [{ ...replica, readiness }] }
}

/** Ready once its work is done. Failed attempts count as restarts of the pods that followed them. */
export const judgeJob: WorkloadJudge<Live<IJob>> = (job, index) => {
  const pods = inOrder(index.podsOf(job))
  const attempts = Math.max(0, pods.length - (job.spec?.completions ?? job.spec?.parallelism ?? 1))
  const replicas = pods.slice(attempts).map((pod, ordinal): ObservedReplica => {
    const replica = observedReplica(job, index, { pod, ordinal })
    const readiness = heldBySidecars(job, pod, replica.readiness) ?? replica.readiness
    return { ...replica, readiness, restarts: replica.restarts + attempts }
  })
  const readiness = jobReadiness(job, replicas)
  const refused = pods.length === 0 && readiness.reason === 'Running' ? refusalOfJob(job, index) : undefined
  if (refused) return { readiness: refused, replicas }
  return { readiness, replicas: replicasOfJob(job, readiness, replicas) }
}

function heldBySidecars(job: Live<IJob>, pod: Live<IPod>, { sinceMs }: Readiness): Readiness | undefined {
  const names = lingeringSidecars(job, pod).join(', ')
  const detail = `its work is done, but the sidecar ${names} keeps the job alive; make that a native sidecar, or leave it out`
  return names === '' ? undefined : progressing('SidecarRuns', detail, sinceMs)
}

/**
 * Once a Job has ended, its own result counts: its last pod may be deleted already, or be one of several failed ones.
 */
function replicasOfJob(
  { metadata, status }: Live<IJob>,
  readiness: Readiness,
  replicas: readonly ObservedReplica[],
): readonly ObservedReplica[] {
  // Pods of a Job have no readiness probe, so the API server reports each running one as ready.
  if (!hasJobEnded({ status }))
    return replicas.map((replica) => (replica.readiness.state === 'ready' ? { ...replica, readiness } : replica))
  const end = readiness.state === 'ready' ? withCondition({ ...readiness, reason: 'Completed' }) : readiness
  if (replicas.length > 0) return replicas.map((replica) => ({ ...replica, readiness: end }))
  const digest = metadata.annotations?.[digestAnnotation] ?? ''
  return [{ ordinal: 0, name: metadata.name, digest, readiness: end, restarts: status?.failed ?? 0, addresses: {} }]
}

/** Readiness of a Job from its conditions; before it ends, from whatever keeps its pods from running. */
function jobReadiness(job: Live<IJob>, replicas: readonly ObservedReplica[]): Readiness {
  const conditions = job.status?.conditions ?? []
  const when = (type: string) => conditions.find((condition) => condition.type === type && condition.status === 'True')
  const complete = when('Complete')
  if (complete) return ready('completed', timeMs(complete.lastTransitionTime))
  const bad = worst(replicas.map(withName))
  const failure = when('Failed')
  if (failure) {
    const { reason = 'Failed', message = '', lastTransitionTime } = failure
    const setting = isMadeByWindlass(job) ? 'deadlineSeconds' : 'activeDeadlineSeconds'
    const deadline = `was stopped at its \`${setting}\` of ${job.spec?.activeDeadlineSeconds}`
    const why = reason === 'DeadlineExceeded' ? deadline : message
    return failed(reason, [why, bad?.detail ?? ''].filter(Boolean).join(': '), timeMs(lastTransitionTime))
  }
  const sinceMs = timeMs(job.status?.startTime ?? job.metadata.creationTimestamp)
  if (bad?.state === 'failed') return bad
  if (when('Suspended')) return progressing('Suspended', 'is suspended', sinceMs)
  return progressing('Running', bad === undefined || bad.state === 'ready' ? 'is running' : bad.detail, sinceMs)
}

function judgeCount(workload: LiveObject, index: ObjectIndex, counted: Replicas) {
  return {
    desiredReplicas: counted.wanted,
    readiness: workloadReadiness(workload, index, counted),
    isStartedOutside: isStartedOutside(workload) || undefined,
  }
}

/** The readiness of a workload, by that of its replicas and by their number. */
function workloadReadiness(workload: LiveObject, index: ObjectIndex, counted: Replicas): Readiness {
  const { wanted, replicas } = counted
  const appliedMs = appliedAtMs(workload)
  if (!isObserved(workload)) return progressing('Pending', 'waiting for its controller', appliedMs)
  // An outdated pod only waits for its successor, whose state says more.
  const waits = ({ reason }: Readiness) => Number(reason === 'Updating')
  const bad = worst(replicas.map(withName).toSorted((a, b) => waits(a) - waits(b)))
  if (bad?.state === 'failed') return bad
  const { length } = replicas
  // An outdated replica serves until a current pod replaces it, and that pod may be the refused one.
  if (length < wanted || replicas.some(({ readiness }) => readiness.reason === 'Updating')) {
    const refused = judgeRefusal(workload, index, counted)
    if (refused !== undefined) return refused
  }
  if (bad !== undefined && bad.state !== 'ready') return bad
  if (length < wanted) return progressing('Starting', `${length} of ${wanted} pods exist`, appliedMs)
  if (length > wanted) return progressing('Stopping', `${length - wanted} surplus pods are stopping`, appliedMs)
  const sinceMs = Math.max(0, ...replicas.map(({ readiness }) => readiness.sinceMs))
  return ready(wanted === 0 ? 'no replicas desired' : `${length} of ${wanted} pods are ready`, sinceMs || appliedMs)
}

function withName({ name, readiness }: ObservedReplica): Readiness {
  return { ...readiness, detail: readiness.detail === '' ? name : `${name}: ${readiness.detail}` }
}

/** A pod of a workload, with what is known of its revision. */
interface WorkloadPod {
  readonly pod: Live<IPod>
  readonly ordinal: number
  /** The ControllerRevision or ReplicaSet that it was created from, if that still exists. */
  readonly revision?: LiveObject | undefined
  /** Whether the controller is known to have created it from the current template, as all pods of some kinds are. */
  readonly isCurrent?: boolean
  /** Whether the controller replaces it on its own if it is outdated. */
  readonly moves?: boolean
}

/** Describes a pod of a workload as one of its replicas. */
export function observedReplica(workload: LiveObject, index: ObjectIndex, member: WorkloadPod): ObservedReplica {
  const { pod, ordinal, revision, moves = false } = member
  const { name, uid } = pod.metadata
  const isCurrent = (member.isCurrent ?? true) || isOfOnlyTemplate(workload, pod)
  const { explanations, nowMs, limits = {}, memoryBytes } = index.seen
  const found = podReadiness({
    pod,
    events: [...index.eventsOf(pod), ...index.claimEventsOf(pod)],
    restartBudget: restartBudgetOf(workload),
    lostNode: index.lostNodeOf(pod),
    explanation: explanations.get(uid),
    nowMs,
    limits,
  })
  const updates = moves && !isCurrent && found.state === 'ready'
  return {
    ordinal,
    name,
    digest: podDigest(workload, revision, isCurrent),
    readiness: updates ? progressing('Updating', 'still runs an older revision', found.sinceMs) : found,
    unreachableHosts: found.state === 'ready' ? undefined : unreachableHostsIn(found.detail),
    restarts: restartsOf(pod),
    ...lastEndOf(pod, explanations.get(uid), index.eventsOf(pod)),
    memoryBytes: memoryBytes.get(name),
    addresses: {},
  }
}

/**
 * Whether the workload has had only one template since before the pod was created. The controller confirms the pod's
 * template only some time after the pod appears. Older pods may be left over from an earlier workload of the same name.
 */
function isOfOnlyTemplate(workload: LiveObject, pod: LiveObject): boolean {
  const { generation, creationTimestamp } = workload.metadata
  return generation === 1 && timeMs(pod.metadata.creationTimestamp) >= timeMs(creationTimestamp)
}

/** Enough for a start that needs three attempts; the kubelet takes half a minute until the last one. */
const defaultRestartBudget = 2

/** Restarts of a container above which a replica of a workload has failed; for a Job, at least its `backoffLimit`. */
export function restartBudgetOf({
  metadata,
  spec,
}: LiveObject & { readonly spec?: Readonly<Record<string, unknown>> }): number {
  const budget = Number(metadata.annotations?.[restartBudgetAnnotation] ?? defaultRestartBudget)
  return Math.max(budget, Number(spec?.['backoffLimit'] ?? 0))
}

/**
 * Digest of what a pod runs: that of its workload if the pod was created from the current template, otherwise that of
 * its revision. If the template changed but the digest did not, the name of the revision is appended.
 */
function podDigest(workload: LiveObject, revision: LiveObject | undefined, isCurrent: boolean): string {
  const applied = workload.metadata.annotations?.[digestAnnotation] ?? ''
  if (isCurrent) return applied
  const digest = revision?.metadata.annotations?.[digestAnnotation] ?? ''
  return digest === applied ? `${digest}/${revision?.metadata.name ?? 'unknown'}` : digest
}
