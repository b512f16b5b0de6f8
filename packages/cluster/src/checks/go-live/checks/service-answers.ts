import { describeError } from '@windlass/errors/describe-error'
import type { IEndpointSlice } from 'kubernetes-models/discovery.k8s.io/v1'
import type { IService } from 'kubernetes-models/v1'
import type { Live } from '../../../api/live/live-object.ts'
import { checkListening } from '../../../pods/call/port-forward.ts'
import { fails, type Outcome, passes } from '../../check-result.ts'
import type { CheckOf, GoLiveLook } from '../go-live-check.ts'

const answerMs = 5_000
/** A proxy before the API server may leave a WebSocket without any answer. */
const connectMs = 25_000

/** Sends a request to a pod behind the Service, through the API server. */
export async function checkService(look: GoLiveLook, check: CheckOf<'service-answers'>): Promise<Outcome> {
  const { path } = check
  const endpoint = await endpointOf(look, check)
  if (typeof endpoint === 'string') return fails(endpoint)
  if (path === undefined) {
    const taken = await takesConnections(look, endpoint)
    return taken === true ? passes(`${endpoint.pod} accepts connections`) : fails(`${endpoint.pod}: ${taken}`)
  }
  const reply = await ask(look, { ...endpoint, path })
  if (typeof reply === 'string') return fails(reply)
  const detail = `${endpoint.pod} answers ${path} with status ${reply.status}`
  return reply.status < 400 ? passes(detail) : fails(detail)
}

/** Sends one GET request. Returns the reason if there is no answer. */
export async function ask(
  { caller, facts }: Pick<GoLiveLook, 'caller' | 'facts'>,
  { pod, uid, port, path }: ServiceEndpoint & { readonly path: string },
): Promise<{ readonly status: number; readonly body: string } | string> {
  const signal = AbortSignal.any([facts.signal, AbortSignal.timeout(answerMs)])
  try {
    return await caller.callPod({ name: pod, uid, port, request: { method: 'GET', path }, signal })
  } catch (error) {
    facts.signal.throwIfAborted()
    return `${pod} does not answer ${path}: ${describeError(error).message}`
  }
}

/** A pod behind a Service, and the port that the Service routes to. */
interface ServiceEndpoint {
  readonly pod: string
  readonly uid: string
  readonly port: number
}

/** A ready pod behind a port of a Service, or the reason why there is none. */
export async function endpointOf(
  { facts }: GoLiveLook,
  { service, port }: { readonly service: string; readonly port: number | string },
): Promise<ServiceEndpoint | string> {
  const [services, slices] = await Promise.all([
    facts.inNamespace<Live<IService>>('services'),
    facts.inNamespace<Live<IEndpointSlice>>('endpointslices', 'apis/discovery.k8s.io/v1'),
  ])
  const found = services.find(({ metadata }) => metadata.name === service)
  if (found === undefined) return `there is no Service ${service}`
  const wanted = found.spec?.ports?.find((one) => one.port === port || one.name === port)
  if (wanted === undefined) return `the Service ${service} has no port ${port}`
  const own = slices.filter(({ metadata }) => metadata.labels?.['kubernetes.io/service-name'] === service)
  for (const slice of own) {
    const target = slice.ports?.find(({ name = '' }) => name === (wanted.name ?? ''))?.port
    const ready = slice.endpoints?.find(({ conditions, targetRef }) => conditions?.ready !== false && targetRef?.name)
    const { name, uid } = ready?.targetRef ?? {}
    if (target !== undefined && name !== undefined && uid !== undefined) return { pod: name, uid, port: target }
  }
  return `the Service ${service} has no ready endpoint`
}

/**
 * Whether a port of a pod accepts connections, or the reason why not. It is tried on the pod's own loopback, where no
 * network policy applies.
 */
export async function takesConnections(
  { facts }: GoLiveLook,
  { pod, port }: Pick<ServiceEndpoint, 'pod' | 'port'>,
): Promise<true | string> {
  const { connection, namespace } = facts.scope
  const late = AbortSignal.timeout(connectMs)
  try {
    await checkListening(connection, { namespace, pod, port }, AbortSignal.any([facts.signal, late]))
    return true
  } catch (error) {
    facts.signal.throwIfAborted()
    return late.aborted
      ? `no response through the API server within ${connectMs / 1_000} s`
      : describeError(error).message
  }
}
