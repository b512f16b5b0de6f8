import { syncsAnnotation } from '@windlass/target/ethereum-operations'
import { type ObservedReplica, type Readiness, withCondition } from '@windlass/target/observation'
import type { IContainer, IContainerStatus, IPod } from 'kubernetes-models/v1'
import {
  conditionOf,
  firstSeenMs,
  isTerminating,
  type Live,
  type LiveEvent,
  lastEvent,
  lastSeenMs,
  timeMs,
} from '../api/live/live-object.ts'
import { containersOf } from '../pods/component-pods.ts'
import { type ContainerView, endOf, judgeContainer, judgeSteadiness } from './container.ts'
import { failed, failsAfter, progressing, ready, worst } from './judge.ts'
import { missingObjectIn } from './messages.ts'
import type { PodExplanation, PodLimits } from './object-index.ts'

export interface PodView {
  readonly pod: Live<IPod>
  /** Warnings about this pod. */
  readonly events: readonly LiveEvent[]
  readonly restartBudget: number
  /** The problem of its node, if the node does not respond. */
  readonly lostNode?: string | undefined
  /** The pod's own explanation of why it is not ready. */
  readonly explanation?: PodExplanation | undefined
  readonly nowMs: number
  readonly limits?: Partial<PodLimits>
}

export const defaultLimits: PodLimits = { schedulingMs: 120_000, provisioningMs: 600_000 }
/** A provisioner that works has usually taken up a claim by then. */
const provisionerReactionMs = 8_000

const mountGraceMs = 30_000
/** How long a container without probes must run before it counts as working: a wrong setting ends it at its start. */
const unprobedMs = 5_000
/** That time is shorter beside a container with probes, which take a while too. */
const besideProbedMs = 3_000

/** Whether a pod serves, and if not, what prevents it. */
export function podReadiness(view: PodView): Readiness {
  const { pod } = view
  const createdMs = timeMs(pod.metadata.creationTimestamp)
  const { phase, reason = '', message = '' } = pod.status ?? {}
  // The controller of an evicted pod deletes it, which takes long on a full disk: the eviction explains more.
  const isStopping =
    isTerminating(pod) ||
    (phase === 'Running' && conditionOf(pod, 'DisruptionTarget')?.status === 'True' && view.lostNode === undefined)
  if (isStopping && (phase !== 'Failed' || reason === '' || view.lostNode !== undefined)) {
    // A pod on an unresponsive node stops only when the node is back or is known to be gone.
    const detail = view.lostNode === undefined ? 'is being stopped' : `cannot be stopped while ${view.lostNode}`
    const terminating = { kind: 'terminating', isMachineLost: view.lostNode !== undefined } as const
    return progressing('Terminating', detail, timeMs(pod.metadata.deletionTimestamp) || createdMs, terminating)
  }
  if (phase === 'Failed') return progressing(reason || 'Failed', message || endsOf(view) || reason, createdMs)
  const condition = conditionOf(pod, 'Ready')
  if ((phase === 'Succeeded' && !isService(pod)) || isDone(pod))
    return withCondition({ ...ready('completed', timeMs(condition?.lastTransitionTime)), reason: 'Completed' })
  if (condition?.status === 'True')
    return worst(eachContainer(view, judgeSteadiness)) ?? ready('', timeMs(condition.lastTransitionTime))
  const lostNode = view.lostNode ?? lossShownBy(pod)
  if (lostNode !== undefined) return progressing('NodeLost', lostNode, timeMs(condition?.lastTransitionTime))
  if (isSyncing(pod)) {
    const sinceMs = timeMs(condition?.lastTransitionTime)
    return worst(eachContainer(view, judgeSteadiness)) ?? ready('gets no requests until it is in sync', sinceMs)
  }
  const scheduled = conditionOf(pod, 'PodScheduled')
  if (scheduled?.status !== 'True') return unscheduled(view)
  return worst(eachContainer(view, judgeUnready)) ?? starting(view)
}

/** Recognises a lost machine without the right to read nodes: only the node controller marks a pod as unready without a reason. */
function lossShownBy(pod: Live<IPod>): string | undefined {
  const { status, reason } = conditionOf(pod, 'Ready') ?? {}
  const isMarked = status === 'False' && !reason && conditionOf(pod, 'ContainersReady')?.status === 'True'
  return isMarked ? `its node ${pod.spec?.nodeName} is not ready` : undefined
}

/** Whether both clients of an Ethereum node answer, and only the probe for its sync fails. */
function isSyncing({ metadata, status }: Live<IPod>): boolean {
  const containers = status?.containerStatuses ?? []
  const hasStarted = containers.every(({ started }) => started) && containers.some(({ ready }) => !ready)
  return hasStarted && metadata.annotations?.[syncsAnnotation] !== undefined
}

/** Message about a claim without a class if the cluster has no default class. */
const noClass = /no storage class is set/

/** Whether a volume cannot be created until someone changes its claim or its class. A provisioner retries the rest. */
export function isHopeless({ message = '' }: LiveEvent): boolean {
  return missing.test(message) || noClass.test(message)
}

/** Events about a pod for which a node is being added: from cluster-autoscaler and from Karpenter. */
const addsMachine = ['TriggeredScaleUp', 'Nominated']

/** Message of the scheduler about claims that must be bound before the pod can be scheduled. */
const unbound = /unbound immediate PersistentVolumeClaims/

function unscheduled({ pod, events, nowMs, limits }: PodView): Readiness {
  const { schedulingMs, provisioningMs, refusalMs = mountGraceMs } = { ...defaultLimits, ...limits }
  const sinceMs = timeMs(pod.metadata.creationTimestamp)
  const { reason, message = '' } = conditionOf(pod, 'PodScheduled') ?? {}
  // Earlier events may be about a previous claim of the same name.
  const ofNow = events.filter((event) => lastSeenMs(event) >= sinceMs)
  const refused = lastEvent(ofNow, ['ProvisioningFailed', 'FailedBinding'])
  const provisioning = lastEvent(ofNow, ['Provisioning'])
  if (refused !== undefined && (provisioning === undefined || isHopeless(refused))) {
    const detail = `${refused.involvedObject.name}: ${refused.message}`
    return failsAfter(isHopeless(refused) ? refusalMs : schedulingMs, nowMs)('NoVolume', detail, sinceMs)
  }
  if (provisioning !== undefined) {
    const detail = `${provisioning.involvedObject.name}: ${refused?.message ?? 'its volume is being created'}`
    return failsAfter(provisioningMs, nowMs)('Provisioning', detail, sinceMs)
  }
  const claims = (pod.spec?.volumes ?? []).flatMap((volume) => volume.persistentVolumeClaim?.claimName ?? [])
  if ((reason === undefined || unbound.test(message)) && claims.length > 0) {
    const hint = nowMs - sinceMs < provisionerReactionMs ? '' : '; check the provisioner of its class'
    const detail = `${claims.join(', ')}: no volume has been created yet${hint}`
    return failsAfter(schedulingMs, nowMs)('NoVolume', detail, sinceMs)
  }
  if (reason !== 'Unschedulable') return progressing('Pending', message || 'waiting for a machine', sinceMs)
  const comesSoon = pod.status?.nominatedNodeName || lastEvent(events, addsMachine)
  if (comesSoon)
    return failsAfter(provisioningMs, nowMs)('AddingMachine', `a machine is being added: ${message}`, sinceMs)
  return failsAfter(schedulingMs, nowMs)('Unschedulable', message, sinceMs)
}

function eachContainer(view: PodView, judge: typeof judgeUnready): readonly Readiness[] {
  const { pod, restartBudget, nowMs, limits } = view
  const scheduledMs = timeMs(conditionOf(pod, 'PodScheduled')?.lastTransitionTime)
  return containerStatuses(pod).flatMap((status) => {
    const given = { status, scheduledMs, restartBudget, nowMs, refusalMs: limits?.refusalMs }
    return judge({ ...given, ...knownOf(status, view) }) ?? []
  })
}

/** Facts beyond its status that explain why a container ended or does not start. */
function knownOf(status: IContainerStatus, { pod, events, explanation }: PodView) {
  const { name, state } = status
  const { containers = [], initContainers = [] } = pod.spec ?? {}
  const container = [...containers, ...initContainers].find((candidate) => candidate.name === name)
  const memoryLimit = container?.resources?.limits?.['memory']
  const refusal = events.find(({ message }) => message === `Error: ${state?.waiting?.message}`)
  const ofPull = events.filter(({ message = '' }) => message.startsWith(`Failed to pull image "${container?.image}"`))
  return {
    refusedMs: refusal && firstSeenMs(refusal),
    pullError: lastEvent(ofPull, ['Failed'])?.message,
    lastLines: explanation?.lastLines?.[name],
    fatalProbe: fatalProbeOf(pod, status, events),
    memoryLimit: memoryLimit?.toString(),
    unprobedMs: !isService(pod) || isProbed(container) ? 0 : containers.some(isProbed) ? besideProbedMs : unprobedMs,
  }
}

function isProbed({ startupProbe, readinessProbe, livenessProbe }: Partial<IContainer> = {}): boolean {
  return [startupProbe, readinessProbe, livenessProbe].some((probe) => probe !== undefined)
}

/** A container that is ready is not the reason why its pod is not. */
function judgeUnready(container: ContainerView): Readiness | undefined {
  return container.status.ready ? undefined : judgeContainer(container)
}

/** How the failed containers of a pod ended. */
function endsOf(view: PodView): string {
  return containerStatuses(view.pod)
    .filter(({ state }) => state?.terminated && state.terminated.exitCode !== 0)
    .map((status) => `${status.name} ${endOf({ status, ...knownOf(status, view) })}`)
    .join('; ')
}

/** Whether all its containers have completed their work; the phase shows that a moment later. */
function isDone(pod: Live<IPod>): boolean {
  return (pod.status?.containerStatuses ?? []).length > 0 && containerStatuses(pod).length === 0
}

/** Statuses of containers that still matter: one that has done its work does not, however many attempts that took. */
function containerStatuses(pod: Live<IPod>): readonly IContainerStatus[] {
  const hasWork = ({ state }: IContainerStatus) => state?.terminated?.exitCode !== 0
  const { initContainerStatuses = [], containerStatuses = [] } = pod.status ?? {}
  return [
    ...initContainerStatuses.filter(hasWork),
    ...(isService(pod) ? containerStatuses : containerStatuses.filter(hasWork)),
  ]
}

/** Whether its containers are restarted whenever they end. */
function isService({ spec }: Live<IPod>): boolean {
  return (spec?.restartPolicy ?? 'Always') === 'Always'
}

const missing = /not found|references non-existent/

/** Readiness of a pod whose containers have no problem: a volume is not available yet, or a probe does not pass yet. */
function starting({ pod, events, explanation, nowMs, limits }: PodView): Readiness {
  const runs = pod.status?.containerStatuses?.some(({ state }) => state?.running) ?? false
  if (!runs) {
    const sinceMs = timeMs(conditionOf(pod, 'PodScheduled')?.lastTransitionTime)
    const mount = lastEvent(events, ['FailedMount', 'FailedAttachVolume', 'FailedCreatePodSandBox'])
    if (mount === undefined) return progressing('Starting', 'its containers are being created', sinceMs)
    const detail = `${mount.message}${sourcesOf(pod, mount.message)}`
    const hopeless =
      mount.reason === 'FailedMount' && missing.test(detail) && nowMs - sinceMs > (limits?.refusalMs ?? mountGraceMs)
    return hopeless
      ? failed('VolumeMissing', detail, sinceMs, missingObjectIn(detail))
      : progressing('Mounting', detail, sinceMs)
  }
  const sinceMs = timeMs(conditionOf(pod, 'Ready')?.lastTransitionTime)
  const ofKubelet = isProbedByCommand(pod) ? undefined : lastEvent(events, ['Unhealthy'])?.message
  // The condition of a pod that was never ready is older than its containers.
  const wasReady = (pod.status?.containerStatuses ?? []).every(
    ({ state }) => state?.running && timeMs(state.running.startedAt) < sinceMs,
  )
  const detail = explanation?.probe ?? ofKubelet ?? 'its probes do not pass yet'
  return progressing('NotReady', detail, sinceMs, { kind: 'probe-fails', wasReady })
}

/** Whether the events about its probes contain output of a program in the pod. */
export function isProbedByCommand({ spec }: Live<IPod>): boolean {
  return (spec?.containers ?? []).some(({ startupProbe, livenessProbe, readinessProbe }) =>
    [startupProbe, livenessProbe, readinessProbe].some((probe) => probe?.exec !== undefined),
  )
}

/** Names the Secrets and ConfigMaps in a volume that cannot be mounted: the kubelet reports only the volume. */
function sourcesOf({ spec }: Live<IPod>, message = ''): string {
  const name = /volume "([^"]+)"/.exec(message)?.[1]
  const volume = spec?.volumes?.find((candidate) => candidate.name === name)
  const { secret, configMap, projected } = volume ?? {}
  const secrets = [secret?.secretName, ...(projected?.sources ?? []).map((source) => source.secret?.name)]
  const configMaps = [configMap?.name, ...(projected?.sources ?? []).map((source) => source.configMap?.name)]
  const named = (kind: string, names: typeof secrets) => names.filter(Boolean).map((one) => `${kind} ${one}`)
  const found = [...named('secret', secrets), ...named('config map', configMaps)]
  return found.length === 0 ? '' : `, of ${found.join(', ')}`
}

/** How the previous run of a restarted container ended; of several containers, the latest end. */
export function lastEndOf(
  pod: Live<IPod>,
  explanation: PodExplanation | undefined,
  events: readonly LiveEvent[] = [],
): Pick<ObservedReplica, 'lastEnd' | 'lastRunMs' | 'wasOutOfMemory'> {
  const [latest] = lastingStatuses(pod)
    .flatMap((status) => (status.lastState?.terminated ? [{ status, end: status.lastState.terminated }] : []))
    .toSorted((a, b) => timeMs(b.end.finishedAt) - timeMs(a.end.finishedAt))
  if (latest === undefined) return {}
  const { status, end } = latest
  const previous = { ...status, state: {} }
  const fatalProbe = fatalProbeOf(pod, previous, events)
  const detail = endOf({ status: previous, fatalProbe, lastLines: explanation?.lastLines?.[status.name] })
  const atMs = timeMs(end.finishedAt)
  const wasOutOfMemory = end.reason === 'OOMKilled' || undefined
  return { lastEnd: { atMs, detail }, lastRunMs: atMs - timeMs(end.startedAt), wasOutOfMemory }
}

/** Total number of restarts of its containers. */
export function restartsOf(pod: Live<IPod>): number {
  return lastingStatuses(pod).reduce((sum, { restartCount }) => sum + restartCount, 0)
}

/** A sidecar is listed among the init containers, but runs and crashes like the others. */
function lastingStatuses({ spec, status }: Live<IPod>): readonly IContainerStatus[] {
  const isSidecar = ({ name }: IContainerStatus) =>
    spec?.initContainers?.some((one) => one.name === name && one.restartPolicy === 'Always')
  return [...(status?.initContainerStatuses?.filter(isSidecar) ?? []), ...(status?.containerStatuses ?? [])]
}

/** A program ends with one of these when the kubelet stops it. */
const stoppedCodes = [0, 137, 143]

/** Describes the probe for which the kubelet has stopped the last run of a container, if it has. */
function fatalProbeOf(pod: Live<IPod>, status: IContainerStatus, events: readonly LiveEvent[]): string | undefined {
  const end = status.state?.terminated ?? status.lastState?.terminated
  if (end === undefined || end.reason === 'OOMKilled' || !stoppedCodes.includes(end.exitCode)) return undefined
  const container = containersOf(pod).find(({ name }) => name === status.name)
  const ofRun = events
    .filter(({ involvedObject }) => involvedObject.fieldPath?.endsWith(`{${status.name}}`))
    .filter((event) => lastSeenMs(event) >= timeMs(end.startedAt) && firstSeenMs(event) <= timeMs(end.finishedAt))
  for (const kind of ['liveness', 'startup'] as const) {
    const probe = container?.[`${kind}Probe`]
    const failed = `${kind} probe failed`
    const failures = ofRun.filter(({ message }) => message?.toLowerCase().startsWith(failed))
    const times = failures.reduce((sum, { series, count = 1 }) => sum + (series?.count ?? count), 0)
    if (probe === undefined || times < (probe.failureThreshold ?? 3)) continue
    // The output of a command may contain secrets.
    const answer = probe.exec
      ? undefined
      : lastEvent(failures, ['Unhealthy'])
          ?.message?.slice(failed.length + 1)
          .trim()
    return answer ? `its ${failed} (${answer})` : `its ${failed}`
  }
  return undefined
}
