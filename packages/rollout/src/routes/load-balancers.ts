import type { Stack } from '@windlass/stack/stack'
import { objectBody } from '@windlass/target/resource-body'
import { objectId } from '@windlass/target/resource-id'
import type { DescribedRelease } from '../store/described-release.ts'
import { defaultCallMs, type RouteContext } from './route-context.ts'
import { checksIn } from './test-request.ts'

/** A Service of a chart or of manifests, with the port and path of its first check. */
export interface CheckedService {
  readonly resource: string
  readonly component: string
  readonly name: string
  readonly port: number
  readonly path: string
}

export function checkedServices(description: Stack | undefined): readonly CheckedService[] {
  const all = checksIn(description).flatMap(({ name: component, checks }) =>
    (checks || []).flatMap(({ request: { get: path = '/' }, services = [] }) =>
      services.flatMap(({ name, ports }) =>
        ports.map(({ port }) => ({ resource: objectId('Service', name), component, name, port, path })),
      ),
    ),
  )
  return all.filter((one) => all.find(({ name }) => name === one.name) === one)
}

/** Lists the LoadBalancer Services that have a check. The others may carry any protocol. */
export function checkedBalancers({ rendered, description }: DescribedRelease): readonly CheckedService[] {
  return checkedServices(description).filter(({ resource }) =>
    rendered.resources.some(({ id, body }) => id === resource && objectBody(body).spec?.type === 'LoadBalancer'),
  )
}

/**
 * Sends a request to the address of a load balancer, and returns why it got no response. Any status counts, because the check itself
 * runs against a pod. The request may cross the internet unencrypted, so it has neither the check's headers nor its query.
 */
export async function whyBalancerFails(
  { target, signal, callMs = defaultCallMs }: RouteContext,
  { name, port, path }: CheckedService,
): Promise<string | undefined> {
  const host = await target.services?.loadBalancerHost(name, signal)
  if (host === undefined || target.routes === undefined) return 'it has no address'
  const reply = await target.routes.callRoute(
    { host, address: { host, port }, isSecure: false, isLocal: false },
    { method: 'GET', path: path.replace(/\?.*/, '') },
    { timeoutMs: 2 * callMs, signal },
  )
  return reply.kind === 'answer' ? undefined : reply.detail
}
