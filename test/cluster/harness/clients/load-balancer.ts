import { apiServer } from '../api-server.ts'

interface ServiceBody {
  readonly status: { readonly loadBalancer: { readonly ingress?: readonly { readonly ip: string }[] } }
}

/** External address of a Service of type LoadBalancer. A deploy waits until it has one. */
export async function loadBalancerAddress(namespace: string, service: string): Promise<string> {
  const { body } = await apiServer().get(`/api/v1/namespaces/${namespace}/services/${service}`)
  const address = (body as ServiceBody).status.loadBalancer.ingress?.[0]?.ip
  if (address === undefined) throw new Error(`${service} has no address yet`)
  return address
}
