import { setTimeout as delay } from 'node:timers/promises'
import type { ProbeAnswer } from '@windlass/target/observation'
import type { ProbedReplica } from '@windlass/target/target'
import type { IContainer, IPod, IProbe } from 'kubernetes-models/v1'
import { listObjects, readObject } from '../api/live/collection.ts'
import type { Live, LiveEvent } from '../api/live/live-object.ts'
import type { NamespaceScope } from '../api/ownership.ts'
import type { PodCaller } from '../pods/call/pod-caller.ts'
import { checkListening } from '../pods/call/port-forward.ts'
import { knownPort, podsPath } from '../pods/component-pods.ts'
import { restartsOf } from './pod.ts'

interface ContainerProbe {
  readonly scope: NamespaceScope
  readonly caller: PodCaller
  readonly pod: Live<IPod>
  readonly container: string
  readonly probe: IProbe
  readonly signal: AbortSignal
}

/** The way through the API server may take this long, for a request as for an event. */
const transitMs = 3_000
/** A release waits for the next probe of the kubelet only if its period is at most this long. */
const longestPeriodSeconds = 60
/** The kubelet drops events about a pod after a burst of 25, of which the start takes some. */
const reliableEvents = 20

/**
 * Gets a new result of the probe of each ready container of a pod. The status of a pod cannot tell: it stays ready between two
 * probes, and until `failureThreshold` of them have failed. No output of the pod is quoted, because it may contain secrets.
 */
export async function probePod(
  scope: NamespaceScope,
  caller: PodCaller,
  { name, signal }: ProbedReplica,
): Promise<ProbeAnswer> {
  const pod = await readPod(scope, name, signal)
  if (pod === undefined) return { state: 'unknown', detail: 'it no longer exists' }
  const answers = await Promise.all(
    readyContainers(pod).map(async ({ name: container, readinessProbe, livenessProbe }) => {
      const probe = readinessProbe ?? livenessProbe
      if (probe === undefined) return undefined
      const asked = { scope, caller, pod, container, probe, signal }
      return (await askDirectly(asked)) ?? (await awaitKubelet(asked))
    }),
  )
  return answers.find((answer) => answer && answer.state !== 'pass') ?? { state: 'pass' }
}

function readyContainers({ spec, status }: Live<IPod>): readonly IContainer[] {
  const statuses = [...(status?.containerStatuses ?? []), ...(status?.initContainerStatuses ?? [])]
  const names = statuses.filter(({ ready, state }) => ready && state?.running).map(({ name }) => name)
  return [...(spec?.containers ?? []), ...(spec?.initContainers ?? [])].filter(({ name }) => names.includes(name))
}

/** Returns `undefined` if only the kubelet can tell: for a command, gRPC, TLS, or a port that is closed on the pod's loopback. */
async function askDirectly(asked: ContainerProbe): Promise<ProbeAnswer | undefined> {
  const { scope, caller, pod, probe } = asked
  const { httpGet, tcpSocket, timeoutSeconds = 1 } = probe
  const address = httpGet ?? tcpSocket
  if (address === undefined || address.host || httpGet?.scheme === 'HTTPS') return undefined
  const { name, uid } = pod.metadata
  const { port } = knownPort(pod, String(address.port))
  const timeout = AbortSignal.timeout(timeoutSeconds * 1_000 + transitMs)
  const signal = AbortSignal.any([asked.signal, timeout])
  try {
    if (httpGet === undefined) {
      await checkListening(scope.connection, { namespace: scope.namespace, pod: name, port }, signal)
      return { state: 'pass' }
    }
    const { path = '/', httpHeaders = [] } = httpGet
    const headers = Object.fromEntries(httpHeaders.map((header) => [header.name.toLowerCase(), header.value]))
    const request = { method: 'GET', path: path.replace(/^\/?/, '/'), headers } as const
    const { status } = await caller.callPod({ name, uid, ip: pod.status?.podIP, port, request, signal })
    return status >= 200 && status < 400
      ? { state: 'pass' }
      : { state: 'fail', detail: `port ${port} answers ${status}` }
  } catch {
    asked.signal.throwIfAborted()
    return timeout.aborted && httpGet ? { state: 'fail', detail: `port ${port} does not answer in time` } : undefined
  }
}

/** The kubelet reports each failed probe as an event, so a whole period without one means that a probe has passed. */
async function awaitKubelet(asked: ContainerProbe): Promise<ProbeAnswer> {
  const { container, probe, signal } = asked
  const { periodSeconds = 10, timeoutSeconds = 1 } = probe
  if (periodSeconds > longestPeriodSeconds) {
    const detail = `only the kubelet can probe ${container}, and its \`periodSeconds\` exceeds ${longestPeriodSeconds}`
    return { state: 'unknown', detail }
  }
  const before = await failedProbes(asked)
  await delay((periodSeconds + timeoutSeconds) * 1_000 + transitMs, undefined, { signal })
  if ((await failedProbes(asked)) > before) return { state: 'fail', detail: 'the kubelet reports a failed probe' }
  // Without events, only the status can tell, once the threshold has passed.
  const { failureThreshold = 3 } = probe
  const thresholdSeconds =
    before < reliableEvents ? 0 : (failureThreshold - 1) * Math.max(periodSeconds, timeoutSeconds)
  if (thresholdSeconds > longestPeriodSeconds)
    return { state: 'unknown', detail: `the kubelet may have stopped its reports after ${before} failed probes` }
  await delay(thresholdSeconds * 1_000, undefined, { signal })
  return (await isStillReady(asked))
    ? { state: 'pass' }
    : { state: 'unknown', detail: `${container} is no longer ready` }
}

async function isStillReady({ scope, pod, container, signal }: ContainerProbe): Promise<boolean> {
  const now = await readPod(scope, pod.metadata.name, signal)
  if (now === undefined || restartsOf(now) > restartsOf(pod)) return false
  return readyContainers(now).some(({ name }) => name === container)
}

export function readPod(scope: NamespaceScope, name: string, signal: AbortSignal): Promise<Live<IPod> | undefined> {
  return readObject<Live<IPod>>({ connection: scope.connection, path: `${podsPath(scope)}/${name}`, signal })
}

async function failedProbes({ scope: { connection, namespace }, pod, signal }: ContainerProbe): Promise<number> {
  const path = `/api/v1/namespaces/${namespace}/events`
  const fieldSelector = `involvedObject.uid=${pod.metadata.uid},reason=Unhealthy`
  const events = await listObjects<LiveEvent>({ connection, path, fieldSelector, signal })
  return events.reduce((sum, { series, count = 1 }) => sum + (series?.count ?? count), 0)
}
