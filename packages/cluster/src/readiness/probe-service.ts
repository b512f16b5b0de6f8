import { isCodedError } from '@windlass/errors/coded-error'
import type { ProbeAnswer } from '@windlass/target/observation'
import type { IEndpointSlice } from 'kubernetes-models/discovery.k8s.io/v1'
import type { IPod, IService } from 'kubernetes-models/v1'
import { listObjects, readObject } from '../api/live/collection.ts'
import type { Live } from '../api/live/live-object.ts'
import type { NamespaceScope } from '../api/ownership.ts'
import { checkListening, type PodPort } from '../pods/call/port-forward.ts'
import { containersOf, podsPath } from '../pods/component-pods.ts'

const connectMs = 10_000

/** `isUnused`: the pod declares the port, and refuses connections to it. */
type PortAnswer = ProbeAnswer & { readonly isUnused?: boolean }

/**
 * Checks that each TCP port of a Service leads to a pod that listens. Kubernetes accepts any selector and any `targetPort`.
 * Charts often list ports of features that are switched off. So the Service fails only if all of its ports do, and beside one that
 * works, it may have ports that its pods declare without listening.
 */
export async function probeService(scope: NamespaceScope, name: string, signal: AbortSignal): Promise<ProbeAnswer> {
  const { connection, namespace } = scope
  const path = `/api/v1/namespaces/${namespace}/services/${name}`
  const { spec } = (await readObject<Live<IService>>({ connection, path, signal })) ?? {}
  if (spec?.selector === undefined || spec.type === 'ExternalName') return { state: 'pass' }
  const slices = await listObjects<Live<IEndpointSlice>>({
    connection,
    path: `/apis/discovery.k8s.io/v1/namespaces/${namespace}/endpointslices`,
    labelSelector: `kubernetes.io/service-name=${name}`,
    signal,
  })
  const ports = spec.ports?.filter(({ protocol }) => protocol === 'TCP') ?? []
  const answers = await Promise.all(
    ports.map(async (served): Promise<PortAnswer> => {
      const [backend] = slices.flatMap((slice) => backendIn(slice, served.name ?? '') ?? [])
      if (backend === undefined) return { state: 'fail', detail: `port ${served.port} leads to no ready pod` }
      // A watcher has no right to forward ports.
      return scope.isWatcher ? { state: 'pass' } : probeBackend(scope, { namespace, ...backend }, signal)
    }),
  )
  const works = answers.some(({ state }) => state === 'pass')
  const [detail] = answers.flatMap((one) => (one.state === 'pass' || (works && one.isUnused) ? [] : one.detail))
  if (detail === undefined) return { state: 'pass' }
  return { state: answers.every(({ state }) => state === 'fail') ? 'fail' : 'unknown', detail }
}

async function probeBackend(scope: NamespaceScope, backend: PodPort, signal: AbortSignal): Promise<PortAnswer> {
  const { connection } = scope
  try {
    await checkListening(connection, backend, AbortSignal.any([signal, AbortSignal.timeout(connectMs)]))
    return { state: 'pass' }
  } catch (error) {
    signal.throwIfAborted()
    if (isCodedError(error, 'CLUSTER_FORBIDDEN')) return { state: 'unknown', detail: 'you may not forward ports' }
    const pod = await readObject<Live<IPod>>({ connection, path: `${podsPath(scope)}/${backend.pod}`, signal })
    const detail = `port ${backend.port} of ${backend.pod} took no connection`
    if (!isCodedError(error, 'CLUSTER_NOT_LISTENING') || pod === undefined) return { state: 'unknown', detail }
    // The way through the API server reaches only the loopback of a pod. A port that it names may be open on its own address.
    return namesPort(pod, backend.port) ? { state: 'unknown', detail, isUnused: true } : { state: 'fail', detail }
  }
}

function namesPort(pod: Live<IPod>, port: number): boolean {
  return containersOf(pod).some(
    ({ ports = [], readinessProbe: probe }) =>
      ports.some(({ containerPort }) => containerPort === port) || (probe?.httpGet ?? probe?.tcpSocket)?.port === port,
  )
}

function backendIn({ endpoints, ports }: Live<IEndpointSlice>, portName: string) {
  const pod = endpoints?.find(({ conditions }) => conditions?.ready !== false)?.targetRef?.name
  const port = ports?.find(({ name = '' }) => name === portName)?.port
  return pod && port ? { pod, port } : undefined
}
