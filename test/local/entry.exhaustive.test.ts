import { spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { get } from 'node:http'
import { text } from 'node:stream/consumers'
import { beforeEach, expect, test } from 'vitest'
import { messageReceiver } from '../support/harness/message-receiver.ts'
import { Place } from '../support/harness/place.ts'

/** The program's probe redirects, or fails while the file `unready` is in its data. `/busy` looks like an error of Caddy. */
const program = `
const { WINDLASS_DATA_DIR: data, WINDLASS_HTTP_PORT: port, DEAF } = process.env
require('http').createServer(({ url, socket, headers }, reply) => {
  if (url === '/ready') reply.writeHead(require('fs').existsSync(data + '/unready') ? 500 : 302, { location: '/' }).end()
  else if (DEAF) socket.destroy()
  else if (url === '/busy' || (url === '/busy-for-clients' && headers.via)) reply.writeHead(503).end()
  else reply.writeHead(401).end(data.at(-1))
}).listen(port, '127.0.0.1')
`

function writeStack(place: Place, changes: { web?: object; entry?: object; watcher?: object } = {}): void {
  const { rpc, api, trafficMetrics } = place.ports
  const run = [process.execPath, '-e', program]
  const routes = ['/', '/busy', '/busy-for-clients'].map((path) => ({ path, component: 'web', port: 'http' }))
  const listen = { address: '127.0.0.1', http: api, https: trafficMetrics }
  const components = {
    web: { kind: 'service', run, replicas: 2, ports: { http: rpc }, healthPath: '/ready', ...changes.web },
    entry: { kind: 'ingress', host: 'shop.example.org', listen, routes, ...changes.entry },
    watcher: changes.watcher,
  }
  place.write('windlass.yaml', JSON.stringify({ name: 'shop', components }))
}

beforeEach(({ skip }) => {
  if (spawnSync('caddy', ['version']).status !== 0) skip('caddy is not installed')
})

test('Caddy serves exactly the ready replicas, and a release that breaks a route is rolled back', async () => {
  await using place = await Place.make()
  const ask = async () => {
    const request = get({
      host: '127.0.0.1',
      port: place.ports.api,
      headers: { host: 'shop.example.org' },
      agent: false,
    })
    return text((await once(request, 'response'))[0])
  }
  const serving = async () => [...new Set(await Promise.all(Array.from({ length: 6 }, ask)))].sort().join('')
  writeStack(place)
  await place.done(['up', '--detach', '--strict'])
  await place.done(['health'])
  expect(await serving()).toBe('01')

  writeStack(place, { web: { env: { DEAF: '1' } } })
  const { verdict } = JSON.parse((await place.run(['deploy', '--json'])).stdout)
  expect(verdict).toMatchObject({ left: 'rolled-back', cause: { component: 'web' } })
  await expect.poll(serving).toBe('01')

  place.write('home/data/web-0/unready', '')
  await expect.poll(serving).toBe('1')
})

test('a missing certificate is not verified, raises an alarm with the error of its issuer, and rolls nothing back', async () => {
  using receiver = await messageReceiver()
  await using place = await Place.make()
  const issuer = `127.0.0.1:${place.ports.otherP2p}`
  place.write('hook', receiver.url)
  const notify = [{ kind: 'webhook', url: { from: 'file', path: 'hook' } }]
  writeStack(place, {
    entry: { host: 'shop.example.test', tls: { acme: { directory: `https://${issuer}/directory` } } },
    watcher: { kind: 'watcher', notify, afterSeconds: 5, ports: { api: place.ports.metrics } },
  })
  expect(JSON.parse((await place.done(['up', '--detach', '--json'])).stdout).outcome).toBe('not-verified')
  await expect
    .poll(receiver.incidents)
    .toMatchObject([{ severity: 'critical', title: expect.stringContaining(issuer) }])
  expect((await place.run(['health'])).exitCode).toBe(2)
  await place.done(['health', '--ignore-external'])
})
