import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { createServer, request as forward, type IncomingMessage } from 'node:http'
import { type AddressInfo, connect } from 'node:net'
import { join } from 'node:path'
import { inject } from 'vitest'
import { parse } from 'yaml'
import type { CommandPlace } from './command-place.ts'
import { kubectl } from './kubectl.ts'
import { traefikAddress } from './stacks/versioned-api.ts'

const customResources =
  'middlewares.traefik.io,traefikservices.traefik.io,ingressroutes.traefik.io,gateways.gateway.networking.k8s.io,httproutes.gateway.networking.k8s.io'

/** Creates the namespace of a place, with a user `ci` who has `admin` there and may manage the objects of the ingress. */
export async function grantAdmin({ namespace }: CommandPlace): Promise<void> {
  await kubectl(namespace, 'create', 'namespace', namespace)
  await kubectl(namespace, 'create', 'rolebinding', 'admin', '--clusterrole=admin', '--user=ci')
  await kubectl(namespace, 'create', 'role', 'routes', '--verb=*', `--resource=${customResources}`)
  await kubectl(namespace, 'create', 'rolebinding', 'routes', '--role=routes', '--user=ci')
}

/** Runs commands as a hosted CI runner does: as this user, and without a route to the ingress. A proxy records their API requests. */
export async function cloudRunner(place: CommandPlace, user = 'ci') {
  const requests: string[] = []
  const api = new URL(inject('apiProxyUrl'))
  const record = ({ method, url, headers }: IncomingMessage) => {
    requests.push(`${method} ${url}`)
    return { ...headers, 'impersonate-user': user }
  }
  const server = createServer((request, response) => {
    const passed = forward(api.origin + request.url, { method: request.method, headers: record(request) }, (reply) => {
      response.writeHead(reply.statusCode ?? 502, reply.headers).flushHeaders()
      reply.on('error', () => response.destroy()).pipe(response)
    })
    request.pipe(passed.on('error', () => response.destroy()))
    response.on('close', () => passed.destroy())
  }).listen(0, '127.0.0.1')
  server.keepAliveTimeout = 0
  server.on('upgrade', (request, socket) => {
    const headers = Object.entries(record(request)).map(([name, value]) => `${name}: ${value}\r\n`)
    const passed = connect(Number(api.port), api.hostname).on('error', () => socket.destroy())
    passed.write(`GET ${request.url} HTTP/1.1\r\n${headers.join('')}\r\n`)
    socket
      .on('error', () => passed.destroy())
      .pipe(passed)
      .pipe(socket)
  })
  await once(server, 'listening')

  const name = parse(readFileSync(process.env['KUBECONFIG'] ?? '', 'utf8'))['current-context']
  const config = {
    clusters: [{ name, cluster: { server: `http://127.0.0.1:${(server.address() as AddressInfo).port}` } }],
    users: [{ name, user: {} }],
    contexts: [{ name, context: { cluster: name, user: name } }],
  }
  const environment = {
    KUBECONFIG: join(place.directory, `${user}.kubeconfig`),
    NODE_OPTIONS: `--import=${import.meta.resolve('../fixtures/no-route.ts')}`,
    UNROUTED_ADDRESS: await traefikAddress(),
    WINDLASS_OBSERVE_SECONDS: '20',
    WINDLASS_OBSERVE_FIRST_DEPLOY: '1',
  }
  writeFileSync(environment.KUBECONFIG, JSON.stringify(config), { mode: 0o600 })
  return {
    /** The requests of the last command. */
    requests,
    start(...words: string[]) {
      requests.length = 0
      return place.start(words, { environment })
    },
    [Symbol.dispose]: () => server.close().closeAllConnections(),
  }
}

/** Asks for the eviction of a pod, as a drain does, and returns the status: 201, or 429 if a disruption budget forbids it. */
export async function evict(namespace: string, name: string): Promise<number> {
  const response = await fetch(`${inject('apiProxyUrl')}/api/v1/namespaces/${namespace}/pods/${name}/eviction`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name } }),
  })
  await response.body?.cancel()
  return response.status
}
