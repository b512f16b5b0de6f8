import { counted } from '@windlass/interfaces/wording'
import type { ICustomResourceDefinition } from 'kubernetes-models/apiextensions.k8s.io/v1'
import type { IHorizontalPodAutoscaler } from 'kubernetes-models/autoscaling/v2'
import type { IIngress } from 'kubernetes-models/networking.k8s.io/v1'
import type { IPodDisruptionBudget } from 'kubernetes-models/policy/v1'
import type { INamespace, IPersistentVolumeClaim, IResourceQuota, IService } from 'kubernetes-models/v1'
import { conditionOf, firstSeenMs, isObserved, type Live, lastEvent, timeMs } from '../api/live/live-object.ts'
import { appliedAtMs } from '../api/ownership.ts'
import { failed, failsAfter, type Judge, progressing, ready } from './judge.ts'
import type { ObjectIndex } from './object-index.ts'
import { defaultLimits, isHopeless } from './pod.ts'

/** Set once provisioning of a volume starts; with some classes, only when the first pod mounts the claim. */
const provisionerAnnotation = 'volume.kubernetes.io/storage-provisioner'
/** How long a claim may be refused by default before it has failed, if no provisioner has begun with its volume. */
const defaultRefusalMs = 60_000

/** Ready if it has its volume, or waits for the first pod that mounts it. */
export const judgeClaim: Judge<Live<IPersistentVolumeClaim>> = (claim, index) => {
  const createdMs = timeMs(claim.metadata.creationTimestamp)
  const { phase, conditions = [] } = claim.status ?? {}
  if (phase === 'Lost') return failed('VolumeLost', `its volume ${claim.spec?.volumeName} no longer exists`, createdMs)
  if (phase === 'Bound') {
    const resizing = conditions.find(
      // This one lasts until a pod mounts the volume again.
      ({ type, status }) => status === 'True' && /Resiz/.test(type) && type !== 'FileSystemResizePending',
    )
    if (resizing === undefined) return ready(`has volume ${claim.spec?.volumeName}`, createdMs)
    const { type, message = 'its volume is being expanded', lastTransitionTime } = resizing
    return progressing(type, message, timeMs(lastTransitionTime))
  }
  const { limits, nowMs } = index.seen
  const { provisioningMs, refusalMs = defaultRefusalMs } = { ...defaultLimits, ...limits }
  const events = index.eventsOf(claim)
  const refused = lastEvent(events, ['ProvisioningFailed', 'FailedBinding'])
  const isBegun = lastEvent(events, ['Provisioning']) !== undefined
  if (isBegun && !(refused && isHopeless(refused)))
    return failsAfter(provisioningMs, nowMs)(
      'Provisioning',
      refused?.message ?? 'its volume is being created',
      createdMs,
    )
  if (refused !== undefined) {
    const sinceMs = firstSeenMs(refused)
    const judge = nowMs - sinceMs > refusalMs ? failed : progressing
    return judge('NoVolume', refused.message ?? '', sinceMs)
  }
  if (claim.metadata.annotations?.[provisionerAnnotation] === undefined && claim.spec?.storageClassName !== '')
    return ready('gets its volume when the first pod mounts it', createdMs)
  return progressing('NoVolume', 'its volume is being created', createdMs)
}

/**
 * How long a controller may take to accept a Service or an Ingress; creating a load balancer may then take longer.
 * Whether there is a controller is checked before a deploy and never waited for.
 */
const controllerMs = 30_000

/**
 * Ready once it has its address and leads to the ready pods behind it. Whether there are any is up to their own
 * workload, which may have to wait for this address.
 */
export const judgeService: Judge<Live<IService>> = (service, index) => {
  const appliedMs = appliedAtMs(service)
  const { type, selector } = service.spec ?? {}
  if (type === 'ExternalName') return ready(`is an alias for ${service.spec?.externalName}`, appliedMs)
  const addresses = (service.status?.loadBalancer?.ingress ?? []).map(({ ip, hostname }) => ip ?? hostname)
  if (type === 'LoadBalancer' && addresses.length === 0) {
    const refusal = lastEvent(index.eventsOf(service), ['SyncLoadBalancerFailed'])?.message
    // A controller adds a finalizer before it starts to create a load balancer.
    const isTaken = refusal !== undefined || (service.metadata.finalizers ?? []).length > 0
    if (isTaken || index.seen.nowMs - appliedMs < controllerMs)
      return progressing('NoAddress', refusal ?? 'waiting for the address of its load balancer', appliedMs)
    return ready('no controller has set its address', appliedMs)
  }
  const at = addresses.length === 0 ? '' : `at ${addresses.join(', ')}, `
  const led = readyEndpoints(service, index)
  const unled = led > 0 ? 0 : index.readyPodsWith(selector ?? {}).length
  if (unled > 0)
    return progressing('NoEndpoints', `has no endpoints, although ${unled} matching pods are ready`, appliedMs)
  return ready(`${at}has ${counted(led, 'endpoint')}`, appliedMs)
}

function readyEndpoints({ metadata }: Live<IService>, index: ObjectIndex): number {
  return index
    .slicesOf(metadata.name)
    .flatMap(({ endpoints }) => endpoints ?? [])
    .filter(({ conditions }) => conditions?.ready !== false).length
}

/** Ready once a controller has reported an address, or if none does so in time. */
export const judgeIngress: Judge<Live<IIngress>> = (ingress, index) => {
  const appliedMs = appliedAtMs(ingress)
  const addresses = (ingress.status?.loadBalancer?.ingress ?? []).map(({ ip, hostname }) => ip ?? hostname)
  if (addresses.length > 0) return ready(`at ${addresses.join(', ')}`, appliedMs)
  const detail = 'no controller has reported an address'
  return index.seen.nowMs - appliedMs < controllerMs
    ? progressing('NoAddress', detail, appliedMs)
    : ready(detail, appliedMs)
}

type Autoscaler = Live<IHorizontalPodAutoscaler>

/** Metrics of new pods are available only after this time. */
const metricsMs = 180_000
const targetMs = 30_000

/** Ready once it reaches its scale target. Whether it gets metrics is checked before a deploy, and never waited for. */
export const judgeAutoscaler: Judge<Autoscaler> = (autoscaler, index) => {
  const appliedMs = appliedAtMs(autoscaler)
  const able = conditionOf(autoscaler, 'AbleToScale')
  if (able === undefined) return progressing('Pending', 'waiting for the state of its target', appliedMs)
  if (able.status !== 'True') {
    // A restore recreates the target, and the autoscaler notices that only at its next sync.
    const { kind, name } = autoscaler.spec?.scaleTargetRef ?? {}
    const target = index.seen.applied.find((one) => one.kind.kind === kind && one.object.metadata.name === name)
    const sinceMs = Math.max(
      timeMs(able.lastTransitionTime),
      appliedMs,
      timeMs(target?.object.metadata.creationTimestamp),
    )
    const judge = index.seen.nowMs - sinceMs > targetMs ? failed : progressing
    return judge(able.reason ?? 'NoTarget', able.message ?? '', sinceMs)
  }
  const unmeasured = unmeasuredSince(autoscaler)
  if (unmeasured) return ready(`has no metrics: ${unmeasured.message}`, unmeasured.sinceMs)
  const { currentReplicas = 0, desiredReplicas = 0 } = autoscaler.status ?? {}
  return ready(`has ${currentReplicas} of ${desiredReplicas} desired replicas`, appliedMs)
}

/** Why the autoscaler scales nothing, if it still has no metrics when it should have some. */
export function idleness(autoscaler: Autoscaler, nowMs: number): string | undefined {
  const unmeasured = unmeasuredSince(autoscaler)
  if (unmeasured === undefined || nowMs - unmeasured.sinceMs <= metricsMs) return undefined
  return `The autoscaler ${autoscaler.metadata.name} does not scale, because it has no metrics: ${unmeasured.message}`
}

function unmeasuredSince(autoscaler: Autoscaler): { readonly message: string; readonly sinceMs: number } | undefined {
  const active = conditionOf(autoscaler, 'ScalingActive')
  if (active?.status !== 'False' || active.reason === 'ScalingDisabled') return undefined
  const sinceMs = Math.max(timeMs(active.lastTransitionTime), appliedAtMs(autoscaler))
  return { message: active.message ?? '', sinceMs }
}

/** Ready once the API server serves the kind that it defines. */
export const judgeDefinition: Judge<Live<ICustomResourceDefinition>> = (definition) => {
  const names = conditionOf(definition, 'NamesAccepted')
  if (names?.status === 'False')
    return failed(names.reason ?? 'NamesTaken', names.message ?? '', timeMs(names.lastTransitionTime))
  const established = conditionOf(definition, 'Established')
  if (established?.status === 'True') return ready('its kind is served', timeMs(established.lastTransitionTime))
  return progressing('NotEstablished', 'its kind is not served yet', appliedAtMs(definition))
}

/** Ready once it is in force. The number of allowed disruptions depends on the pods, and is only reported. */
export const judgeDisruptionBudget: Judge<Live<IPodDisruptionBudget>> = (budget) => {
  const appliedMs = appliedAtMs(budget)
  if (!isObserved(budget)) return progressing('Pending', 'is not active yet', appliedMs)
  const { disruptionsAllowed = 0, currentHealthy = 0, expectedPods = 0 } = budget.status ?? {}
  const detail = `${currentHealthy} of ${expectedPods} pods are healthy, ${disruptionsAllowed} may be evicted`
  return ready(detail, appliedMs)
}

/** Ready unless it is being deleted. */
export const judgeNamespace: Judge<Live<INamespace>> = ({ metadata, status }) => {
  if (status?.phase !== 'Terminating') return ready('is active', timeMs(metadata.creationTimestamp))
  const held = (status.conditions ?? [])
    .filter((condition) => condition.status === 'True')
    .map(({ message }) => message)
  const detail = ['is being deleted', ...held].join(': ')
  return failed('Terminating', detail, timeMs(metadata.deletionTimestamp))
}

/** Ready once the server has measured the current usage: until then, new pods are refused. */
export const judgeQuota: Judge<Live<IResourceQuota>> = (quota) => {
  const appliedMs = appliedAtMs(quota)
  const { hard, used = {} } = quota.status ?? {}
  if (hard === undefined) return progressing('Pending', 'usage has not been calculated yet', appliedMs)
  const parts = Object.entries(hard).map(([name, amount]) => `${name} ${used[name] ?? 0} of ${amount}`)
  return ready(parts.join(', '), appliedMs)
}
