import type { ProbeAnswer } from '@windlass/target/target'
import type { IEndpointSlice } from 'kubernetes-models/discovery.k8s.io/v1'
import type { IService } from 'kubernetes-models/v1'
import { listObjects, readObject } from '../api/live/collection.ts'
import type { Live } from '../api/live/live-object.ts'
import type { Place } from '../api/ownership.ts'
import { checkListening } from '../pods/call/port-forward.ts'

const connectMs = 10_000

/** Checks that each TCP port of a Service leads to a pod that listens. Kubernetes accepts any selector and any `targetPort`. */
export async function probeService(
  { connection, namespace }: Place,
  name: string,
  signal: AbortSignal,
): Promise<ProbeAnswer> {
  const path = `/api/v1/namespaces/${namespace}/services/${name}`
  const { spec } = (await readObject<Live<IService>>({ connection, path, signal })) ?? {}
  if (spec?.selector === undefined || spec.type === 'ExternalName') return { state: 'pass' }
  const slices = await listObjects<Live<IEndpointSlice>>({
    connection,
    path: `/apis/discovery.k8s.io/v1/namespaces/${namespace}/endpointslices`,
    labelSelector: `kubernetes.io/service-name=${name}`,
    signal,
  })
  for (const served of spec.ports?.filter(({ protocol }) => protocol === 'TCP') ?? []) {
    const [backend] = slices.flatMap((slice) => backendIn(slice, served.name ?? '') ?? [])
    if (backend === undefined) return { state: 'fail', detail: `port ${served.port} leads to no ready pod` }
    try {
      await checkListening(
        connection,
        { namespace, ...backend },
        AbortSignal.any([signal, AbortSignal.timeout(connectMs)]),
      )
    } catch {
      signal.throwIfAborted()
      // The way through the API server reaches only programs that listen on the loopback of their pod too.
      return { state: 'unknown', detail: `port ${backend.port} of ${backend.pod} took no connection` }
    }
  }
  return { state: 'pass' }
}

function backendIn({ endpoints, ports }: Live<IEndpointSlice>, portName: string) {
  const pod = endpoints?.find(({ conditions }) => conditions?.ready !== false)?.targetRef?.name
  const port = ports?.find(({ name = '' }) => name === portName)?.port
  return pod && port ? { pod, port } : undefined
}
