import { once } from 'node:events'
import { get, type IncomingMessage } from 'node:http'
import { apiServer } from '../api-server.ts'
import { smallResources } from './stand-in-components.ts'

/**
 * Answers requests and WebSocket messages with its version, and fails the share FAILS of requests. With QUIETLY, only its
 * metrics show that. With CRASHES, it ends at that request.
 */
const program = `
const { VERSION, FAILS, QUIETLY, CRASHES } = process.env
const counts = { all: 0, failed: 0 }
const server = require('node:http').createServer((asked, answer) => {
  if (asked.url === '/metrics')
    return answer.setHeader('content-type', 'text/plain').end('asked_total ' + counts.all + '\\nwrong_total ' + counts.failed + '\\n')
  const fails = Math.random() < Number(FAILS)
  if (++counts.all === Number(CRASHES)) process.exit(1)
  counts.failed += fails
  answer.writeHead(fails && !QUIETLY ? 500 : 200).end(VERSION)
}).listen(8080)
server.on('upgrade', (asked, socket) => {
  const key = asked.headers['sec-websocket-key'] + '258EAFA5-E914-47DA-95CA-C5AB0DC85B11'
  const accept = require('node:crypto').hash('sha1', key, 'base64')
  socket.write('HTTP/1.1 101 OK\\r\\nUpgrade: websocket\\r\\nConnection: Upgrade\\r\\nSec-WebSocket-Accept: ' + accept + '\\r\\n\\r\\n')
  socket.on('data', () => socket.write(Buffer.from([0x81, VERSION.length, ...Buffer.from(VERSION)]))).on('error', () => {})
  process.on('SIGTERM', () => socket.destroy())
})
process.on('SIGTERM', () => server.close())`

export const version = (number: number, fails = 0) => ({ env: { VERSION: `${number}`, FAILS: `${fails}` } })

export const versionedApi = {
  kind: 'service',
  image: 'node:24-bookworm-slim',
  args: ['node', '--eval', program],
  ports: { http: 8080 },
  replicas: 2,
  resources: smallResources,
  ...version(1),
}

/** A Gateway of the cluster's Traefik that leads to one port. */
export const gatewayTo = (host: string, component = 'api', port = 'http') => ({
  kind: 'ingress',
  form: 'gateway',
  class: 'traefik',
  controller: { kind: 'traefik', namespace: 'ingress', labels: { app: 'traefik' } },
  host,
  rateLimitPerSecond: 10_000,
  connectionsPerClient: 1_000,
  routes: [{ component, port }],
})

export async function traefikAddress(): Promise<string> {
  const { body } = await apiServer().get('/api/v1/namespaces/ingress/services/traefik')
  const { status } = body as { status: { loadBalancer: { ingress: readonly { ip: string }[] } } }
  return status.loadBalancer.ingress[0]?.ip ?? ''
}

/** The version that answers a request with these headers, and the cookies that it gets. */
export async function askVersion(url: string, headers: Readonly<Record<string, string>>) {
  const [response] = (await once(get(url, { headers }), 'response')) as [IncomingMessage]
  const cookie = (response.headers['set-cookie'] ?? []).map((one) => one.split(';')[0]).join('; ')
  return { version: (await response.toArray()).join(''), cookie }
}
