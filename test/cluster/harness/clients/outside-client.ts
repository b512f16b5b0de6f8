import { expect, vi } from 'vitest'
import type { CommandPlace } from '../command-place.ts'
import { loadBalancerAddress } from './load-balancer.ts'
import { SteadyClient } from './steady-client.ts'

const ofApi = { 'app.kubernetes.io/name': 'api', 'app.kubernetes.io/instance': 'tested' }

/** Hand-written external access to a service `api`: a load balancer, and a network policy that allows the traffic. */
export const outside = {
  kind: 'manifests',
  objects: [
    {
      apiVersion: 'v1',
      kind: 'Service',
      metadata: { name: 'api-outside' },
      spec: {
        type: 'LoadBalancer',
        externalTrafficPolicy: 'Cluster',
        selector: ofApi,
        ports: [{ port: 80, targetPort: 'http' }],
      },
    },
    {
      apiVersion: 'networking.k8s.io/v1',
      kind: 'NetworkPolicy',
      metadata: { name: 'api-outside' },
      spec: { podSelector: { matchLabels: ofApi }, ingress: [{ ports: [{ port: 8080 }] }] },
    },
  ],
} as const

/** Starts a client that calls the service through the load balancer, once that answers. */
export async function outsideClient(
  { namespace }: CommandPlace,
  { perSecond }: { readonly perSecond: number },
): Promise<SteadyClient> {
  const url = `http://${await loadBalancerAddress(namespace, 'api-outside')}/`
  await vi.waitFor(async () => expect((await fetch(url)).status).toBe(200), { timeout: 60_000, interval: 500 })
  return new SteadyClient({ url, perSecond })
}
