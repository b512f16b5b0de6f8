import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { runnableImage } from '../../../packages/local/testing/containers.ts'
import { engineOf, requireCompose } from '../../support/harness/docker-engine.ts'
import { replicaProcesses } from '../../support/harness/home-processes.ts'
import { messageReceiver } from '../../support/harness/message-receiver.ts'
import { Place } from '../../support/harness/place.ts'
import { reboot } from '../../support/harness/reboot.ts'

const node = 'docker.io/library/node:24-bookworm-slim'
const listens = { test: ['CMD', 'bash', '-c', '</dev/tcp/127.0.0.1/80'], interval: '1h', start_period: '10m' }

const database = `fs.writeFileSync('/data/rows', 'rows'); net.createServer((socket) => socket.on('error', () => {})).listen(80)`
/** Exits without its database. */
const api = `net.connect(80, 'db', () => http.createServer((_, reply) => reply.end('api')).listen(80)).on('close', () => process.exit(1))`
/** Resolves the name of its upstream once, as nginx does. */
const proxy = `dns.lookup('api', (_, host) => http.createServer((_, reply) =>
  http.get({ host, agent: false }, (upstream) => upstream.pipe(reply)).on('error', () => reply.writeHead(502).end())).listen(80))`

function service(image: string, program: string, need?: string) {
  const depends_on = need && { [need]: { condition: 'service_healthy' } }
  return { image, init: true, command: ['node', '-e', program], healthcheck: listens, depends_on }
}

test('callers survive a backup that stops their database, and restart only if an address is lost', async (context) => {
  requireCompose(context)
  const image = runnableImage(context, [node])
  await using place = await Place.make({ ownProcess: true })
  const { project, docker } = engineOf(place)
  const services = {
    db: { ...service(image, database), volumes: ['rows:/data'] },
    api: service(image, api, 'db'),
    proxy: { ...service(image, proxy, 'api'), ports: [`127.0.0.1:${place.ports.api}:80`] },
    payer: service(image, proxy, 'api'),
  }
  const copies = { to: join(place.directory, 'copies'), password: { from: 'file', path: 'password' } }
  const shop = { kind: 'compose', signs: { payer: true }, backups: { db: { method: 'copy', stop: true, copies } } }
  const watcher = { kind: 'watcher', ports: { api: place.ports.metrics } }
  place.write('password', 'for-tests')
  place.write('compose.yaml', JSON.stringify({ services, volumes: { rows: {} } }))
  place.write('windlass.yaml', JSON.stringify({ name: 'shop', components: { shop, watcher } }))
  const inspect = (format: string, name: string) => docker('inspect', `--format=${format}`, `${project}-${name}-1`)
  const addressOf = (name: string) => inspect('{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}', name)
  const startOf = (name: string) => inspect('{{.State.StartedAt}}', name)
  const page = async () => (await fetch(`http://127.0.0.1:${place.ports.api}`)).text()
  const occupy = () => docker('run', '--detach', `--network=${project}_default`, image, 'sleep', '600')

  // The lowest address becomes free, so Docker would give it to the next container that starts.
  docker('network', 'create', `${project}_default`)
  const first = occupy()
  await place.done(['up', '--detach'])
  docker('rm', '--force', first)
  const facts = () => [addressOf('db'), addressOf('api'), startOf('proxy'), startOf('payer')]
  const [before, startOfApi, startOfPayer] = [facts(), startOf('api'), startOf('payer')]

  await place.done(['backup', 'db'])
  expect(startOf('api')).not.toBe(startOfApi)
  expect(facts()).toEqual(before)
  expect(await page()).toBe('api')
  const { rows } = JSON.parse((await place.done(['status', '--json'])).stdout)
  expect(rows).toContainEqual(expect.objectContaining({ replica: 'api-0', restarts: 0 }))

  await place.done(['stop', 'api'])
  const strangers = [occupy(), occupy()]
  using _ = { [Symbol.dispose]: () => void docker('rm', '--force', ...strangers) }
  await place.done(['start', 'api'])
  expect(before).not.toContain(addressOf('api'))
  await expect.poll(page).toBe('api')
  expect(startOf('payer')).toBe(startOfPayer)
})

test('at boot only `service_healthy` waits for a slow node, and the outage is reported', async (context) => {
  requireCompose(context)
  const idle = { image: runnableImage(context, [node]), init: true, command: 'sleep 600', restart: 'always' }
  using receiver = await messageReceiver()
  await using place = await Place.make({ ownProcess: true })
  const healthcheck = { ...listens, test: 'test ! -e /flags/syncing && bash -c "</dev/tcp/127.0.0.1/80"' }
  const server = `http.createServer((_, reply) => reply.end()).listen(80)`
  const services = {
    node: { ...service(idle.image, server), healthcheck, volumes: ['./flags:/flags'] },
    eager: { ...idle, depends_on: ['node'] },
    patient: { ...idle, depends_on: { node: { condition: 'service_healthy' } } },
  }
  const notify = [{ kind: 'webhook', url: { from: 'file', path: 'hook' } }]
  const components = {
    shop: { kind: 'compose' },
    entry: {
      kind: 'ingress',
      host: 'shop.example.org',
      listen: { address: '127.0.0.1', http: place.ports.api },
      routes: ['/', '/rpc'].map((path) => ({ path, component: 'shop', service: 'node', port: 80 })),
    },
    watcher: { kind: 'watcher', notify, ports: { api: place.ports.metrics } },
  }
  place.write('hook', receiver.url)
  place.write('flags/kept', '')
  place.write('compose.yaml', JSON.stringify({ services }))
  place.write('windlass.yaml', JSON.stringify({ name: 'shop', components }))
  expect((await place.done(['up', '--detach'])).stderr).not.toContain('no rate limits')
  const running = () => Object.keys(replicaProcesses(place.home)).toSorted()

  await reboot(place.home, () => place.write('flags/syncing', ''))
  await expect
    .poll(() => receiver.messages.filter(({ type }) => type === 'watcher'))
    .toMatchObject([
      { title: expect.stringContaining('Everything was down'), text: expect.stringContaining('rebooted') },
    ])
  await expect.poll(running).toEqual(['eager-0', 'entry-0', 'node-0', 'watcher-0'])
  rmSync(join(place.directory, 'flags/syncing'))
  await expect.poll(running).toContain('patient-0')
})
