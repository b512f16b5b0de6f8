import { once } from 'node:events'
import { type IncomingMessage, request } from 'node:http'
import { expect } from 'vitest'
import { apiServer } from '../api-server.ts'

/** Address of the ingress controller that serves a namespace. Throws while it has none. */
export async function entryAddress(namespace: string): Promise<string> {
  const { body } = await apiServer().get(`/apis/networking.k8s.io/v1/namespaces/${namespace}/ingresses`)
  const [ingress] = (body as { items: readonly { status?: { loadBalancer?: { ingress?: { ip: string }[] } } }[] }).items
  const address = ingress?.status?.loadBalancer?.ingress?.[0]?.ip
  if (address === undefined) throw new Error(`the ingress of ${namespace} has no address yet`)
  return address
}

/** Sends JSON to the entry of a stack, like a client outside the cluster, and returns the response. */
export async function askIngress(options: {
  readonly address: string
  readonly host: string
  readonly path: string
  readonly body: unknown
  /** USER:PASSWORD */
  readonly login?: string
}): Promise<{ readonly status: number | undefined; readonly body: string }> {
  const { address, host, path, body, login } = options
  // `fetch` would override the host header.
  const sent = request({
    host: address,
    path,
    method: 'POST',
    auth: login,
    headers: { host, 'content-type': 'application/json' },
  })
  sent.end(JSON.stringify(body))
  const [response] = (await once(sent, 'response')) as [IncomingMessage]
  return { status: response.statusCode, body: (await response.toArray()).join('') }
}

/** Waits until the ingress controller serves the entry, and returns the response parsed as JSON. */
export async function askEntryUntilThere(options: {
  readonly namespace: string
  readonly host: string
  readonly path: string
  readonly body: unknown
  readonly login?: string
}): Promise<unknown> {
  const { namespace, ...asked } = options
  const ask = async () => askIngress({ address: await entryAddress(namespace), ...asked })
  await expect.poll(async () => (await ask()).status).toBe(200)
  return JSON.parse((await ask()).body)
}
