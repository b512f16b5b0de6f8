import { isTerminating, type LiveObject, timeMs } from '../api/live/live-object.ts'
import { groupOf } from '../api/live/served-kinds.ts'
import { ownGroups } from '../api/live/silent-kinds.ts'
import { appliedAtMs } from '../api/ownership.ts'
import { judgeCronJob } from './cron-job.ts'
import { failed, type Judge, type Judgement, progressing, ready, type WorkloadJudge } from './judge.ts'
import type { AppliedObject, ObjectIndex } from './object-index.ts'
import {
  judgeAutoscaler,
  judgeClaim,
  judgeDefinition,
  judgeDisruptionBudget,
  judgeIngress,
  judgeNamespace,
  judgeQuota,
  judgeService,
} from './objects.ts'
import { judgeDaemonSet, judgeDeployment, judgeJob, judgeSinglePod, judgeStatefulSet } from './workloads.ts'

interface Condition {
  readonly type: string
  readonly status: string
  readonly reason?: string
  readonly message?: string
  readonly lastTransitionTime?: string
  readonly observedGeneration?: number
}

interface Report {
  readonly conditions?: readonly Condition[]
}

/** An object whose controllers report its state in conditions. */
export interface Conditioned extends LiveObject {
  readonly status?: {
    readonly observedGeneration?: number
    readonly conditions?: readonly Condition[]
    /** Routes only: the report of each gateway. */
    readonly parents?: readonly Report[]
    /** Policies of the Gateway API only: the report for each object that they apply to. */
    readonly ancestors?: readonly Report[]
    /** Gateways only. */
    readonly listeners?: readonly Report[]
    /** Monitors, rules and alert routes only: the report of each Prometheus or Alertmanager. */
    readonly bindings?: readonly Report[]
    /** Snapshots only. */
    readonly readyToUse?: boolean
    readonly error?: { readonly message?: string }
  }
}

/** Conditions that mean, if true, that the object works. The first of these types that is present counts. */
const working = ['Ready', 'Available', 'Established', 'Programmed', 'Accepted', 'Synced', 'Succeeded']
/** Conditions that mean, if true, that waiting does not help. */
const broken = ['Failed', 'Stalled']
/** Strimzi reports `NotReady` while it creates a Kafka, and after errors that it retries. */
const isRetried = ({ type, reason = '' }: Condition) => type === 'NotReady' && !reason.startsWith('Invalid')

/** How long a controller may take to report. Whether there is one is checked before a deploy, and never waited for. */
const controllerMs = 30_000

/** Judges an object by the conditions that its controller reports, once they refer to the current generation. */
export const judgeConditions: Judge<Conditioned> = (object, index) => {
  const appliedMs = appliedAtMs(object)
  const { observedGeneration, parents = [], ancestors = [], listeners = [], readyToUse, error } = object.status ?? {}
  const generation = object.metadata.generation ?? 0
  const conditions = [...(object.status?.conditions ?? []), ...conditionsOf([...parents, ...ancestors])]
  const isOld = (seen: number | undefined) => seen !== undefined && seen < generation
  if (isOld(observedGeneration) || conditions.some((condition) => isOld(condition.observedGeneration)))
    return progressing('Pending', 'waiting for its controller', appliedMs)
  const fault = conditions.find(
    ({ type, status }) => (broken.includes(type) || type === 'NotReady') && status === 'True',
  )
  if (fault) {
    const judge = isRetried(fault) ? progressing : failed
    return judge(fault.reason ?? fault.type, fault.message ?? '', timeMs(fault.lastTransitionTime))
  }
  if (readyToUse === true) return ready('can be used', appliedMs)
  if (readyToUse === false) return progressing('NotReady', error?.message ?? 'is being created', appliedMs)
  const rejection = rejectionBy(parents)
  // The Gateway may get its listener in the same release.
  if (rejection)
    return (index.seen.nowMs - appliedMs < refusalMs ? progressing : failed)(
      rejection.reason,
      rejection.detail,
      appliedMs,
    )
  // A controller accepts a route or a listener whose Service or certificate is missing, and serves errors.
  const references = [...conditions, ...conditionsOf(listeners)]
  const unresolved = references.find(({ type, status }) => type === 'ResolvedRefs' && status === 'False')
  if (unresolved) {
    const { reason = 'ResolvedRefs', message = '', lastTransitionTime } = unresolved
    return progressing(reason, message, timeMs(lastTransitionTime))
  }
  for (const type of working) {
    const reported = conditions.filter((condition) => condition.type === type)
    const not = reported.find(({ status }) => status !== 'True')
    if (not) return progressing(not.reason ?? `Not${type}`, not.message ?? '', timeMs(not.lastTransitionTime))
    if (reported[0]) return ready(reported[0].message ?? '', timeMs(reported[0].lastTransitionTime))
  }
  const detail = 'no controller has reported its state'
  if (index.seen.nowMs - appliedMs < controllerMs) return progressing('Pending', detail, appliedMs)
  return ready(detail, appliedMs)
}

interface ExternalSecret extends Conditioned {
  readonly spec?: {
    readonly refreshPolicy?: string
    readonly refreshInterval?: string
    readonly target?: { readonly immutable?: boolean }
  }
  /** `syncedResourceVersion` is the generation of the last sync, a hyphen, and a hash of the labels and annotations. */
  readonly status?: Conditioned['status'] & { readonly syncedResourceVersion?: string }
}

/** Ready once its present generation is synced. Its conditions name no generation, so they stay `Ready` after an edit. */
const judgeExternalSecret: Judge<ExternalSecret> = (object, index) => {
  const readiness = judgeConditions(object, index)
  const { refreshPolicy = 'Periodic', refreshInterval = '1h', target } = object.spec ?? {}
  const syncsOnce =
    target?.immutable ||
    refreshPolicy === 'CreatedOnce' ||
    (refreshPolicy === 'Periodic' && !/[1-9]/.test(refreshInterval))
  const synced = Number.parseInt(object.status?.syncedResourceVersion ?? '', 10)
  const isBehind = !syncsOnce && synced < (object.metadata.generation ?? 0)
  if (!isBehind || readiness.state !== 'ready') return readiness
  return progressing('Pending', 'waiting for its operator to sync the edit', appliedAtMs(object))
}

/** The reasons of the Gateway API for which waiting does not help. Some controllers send them without a message. */
const rejections: Readonly<Record<string, string>> = {
  NoMatchingParent: 'its Gateway has no listener with the `sectionName` or `port` in `parentRefs`',
  NoMatchingListenerHostname: 'no listener of its Gateway serves its `hostnames`',
  NotAllowedByListeners: 'no listener of its Gateway allows routes from this namespace',
}

/** Says why a route is rejected, if none of its Gateways has accepted it. */
function rejectionBy(parents: readonly Report[]): { readonly reason: string; readonly detail: string } | undefined {
  const reasons = conditionsOf(parents).flatMap(({ type, reason = '' }) => (type === 'Accepted' ? reason : []))
  const [reason = ''] = reasons
  const detail = rejections[reason]
  return detail && reasons.every((one) => one in rejections) ? { reason, detail } : undefined
}

/** How long an object may be refused: the Secret that it names may be created at the same time. */
const refusalMs = 30_000

/**
 * Judges a monitor, a rule or an alert route, whose operator may report whether a Prometheus or an Alertmanager uses it.
 * Not every version does, so nothing waits for the report.
 */
export const judgeBindings: Judge<Conditioned> = (object, index) => {
  const { generation = 0 } = object.metadata
  const refusal = conditionsOf(object.status?.bindings ?? []).find(
    ({ type, status, observedGeneration = generation }) =>
      type === 'Accepted' && status === 'False' && observedGeneration >= generation,
  )
  if (refusal === undefined) return ready('exists', appliedAtMs(object))
  const { reason = 'NotAccepted', message = '', lastTransitionTime } = refusal
  const sinceMs = timeMs(lastTransitionTime)
  return (index.seen.nowMs - sinceMs < refusalMs ? progressing : failed)(reason, message, sinceMs)
}

function conditionsOf(reports: readonly Report[]): readonly Condition[] {
  return reports.flatMap(({ conditions = [] }) => conditions)
}

type Kind = AppliedObject['kind']

/**
 * Kinds, by group and name, whose readiness requires more than existence. The casts rely on the API server to return
 * objects of these types.
 */
const judges = {
  '/Namespace': judgeNamespace,
  '/PersistentVolumeClaim': judgeClaim,
  '/ResourceQuota': judgeQuota,
  '/Service': judgeService,
  'apiextensions.k8s.io/CustomResourceDefinition': judgeDefinition,
  'apiregistration.k8s.io/APIService': judgeConditions,
  'autoscaling/HorizontalPodAutoscaler': judgeAutoscaler,
  'external-secrets.io/ExternalSecret': judgeExternalSecret,
  'networking.k8s.io/Ingress': judgeIngress,
  'policy/PodDisruptionBudget': judgeDisruptionBudget,
} as unknown as Readonly<Record<string, Judge<LiveObject>>>

const workloadJudges = {
  '/Pod': judgeSinglePod,
  'apps/DaemonSet': judgeDaemonSet,
  'apps/Deployment': judgeDeployment,
  'apps/StatefulSet': judgeStatefulSet,
  'batch/CronJob': judgeCronJob,
  'batch/Job': judgeJob,
} as unknown as Readonly<Record<string, WorkloadJudge<LiveObject>>>

function judgeOf(kind: Kind): WorkloadJudge<LiveObject> | undefined {
  const name = `${groupOf(kind.apiVersion)}/${kind.kind}`
  const judge = judges[name] ?? customJudge(kind)
  return workloadJudges[name] ?? (judge && ((object, index) => ({ readiness: judge(object, index), replicas: [] })))
}

function customJudge({ apiVersion, silent = false, hasStatus = false }: Kind): Judge<LiveObject> | undefined {
  if (ownGroups.has(groupOf(apiVersion))) return undefined
  if (!silent) return judgeConditions
  return hasStatus ? judgeBindings : undefined
}

/** Whether judging the objects of a kind requires more than their metadata. */
export function isJudgedByContent(kind: Kind): boolean {
  return judgeOf(kind) !== undefined
}

/** Readiness and replicas of an applied object. */
export function judge({ kind, object }: AppliedObject, index: ObjectIndex): Judgement {
  const judgement = judgeOf(kind)?.(object, index)
  const appliedMs = appliedAtMs(object)
  if (isTerminating(object) && judgement?.readiness.state !== 'failed') {
    const readiness = progressing('Terminating', 'is being deleted', timeMs(object.metadata.deletionTimestamp))
    return { replicas: [], ...judgement, readiness }
  }
  return judgement ?? { readiness: ready('exists', appliedMs), replicas: [] }
}
