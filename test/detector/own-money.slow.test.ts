import { mkdirSync, readdirSync, readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { type Address, createWalletClient, http, parseEther } from 'viem'
import { expect, test } from 'vitest'
import { parse } from 'yaml'
import { developmentAccount } from '../../packages/chain/src/development-account.ts'
import { messageReceiver } from '../support/harness/message-receiver.ts'
import { merge, type Overrides, Place } from '../support/harness/place.ts'

const patiently = { timeout: 120_000, interval: 500 }
const wallet = developmentAccount(0).address
const thief: Address = `0x${'1'.repeat(40)}`

/** Writes the stack of the README with free ports, a watcher for the receiver in the file `hook`, and these changes. */
function writeReadmeStack(place: Place, changes: Overrides): void {
  const readme = readFileSync(resolve(import.meta.dirname, '../../README.md'), 'utf8')
  const stack = parse(/```yaml title="windlass.yaml"\n(.*?)```/s.exec(readme)?.[1] ?? '')
  const { p2p, rpc, metrics, api, trafficMetrics } = place.ports
  const added = {
    node: { ports: { p2p, rpc, ws: rpc + 1, metrics } },
    detector: { ports: { api } },
    watcher: {
      kind: 'watcher',
      ports: { api: trafficMetrics },
      notify: [{ kind: 'webhook', url: { from: 'file', path: 'hook' } }],
    },
  }
  place.write(
    'windlass.yaml',
    JSON.stringify({ ...stack, components: [added, changes].reduce(merge, stack.components) }),
  )
}

async function steal({ ports }: Place): Promise<void> {
  const client = createWalletClient({ account: wallet, transport: http(`http://127.0.0.1:${ports.rpc}`) })
  await client.sendTransaction({ chain: null, to: thief, value: parseEther('100') })
}

test('in the stack of the README with an own address and a receiver, a theft pages', async () => {
  await using place = await Place.make()
  using receiver = await messageReceiver()
  place.write('hook', receiver.url)
  const ownAddresses = [{ name: 'cold wallet', address: wallet, dailyLimit: 0 }]
  writeReadmeStack(place, { detector: { config: { ownAddresses } } })
  await place.done(['up', '--detach'])

  await steal(place)
  await expect
    .poll(() => receiver.messages.filter(({ type }) => type === 'alert'), patiently)
    .toMatchObject([{ title: expect.stringContaining('cold wallet'), text: expect.stringContaining(thief) }])
}, 600_000)

/** Returns all that a route sends, or the beginning of a stream. */
async function askWithoutKey(port: string, { method, url }: { method: string; url: string }): Promise<string> {
  const hasBody = ['POST', 'PUT', 'PATCH'].includes(method)
  const reply = await fetch(`http://127.0.0.1:${port}${url.replaceAll(/:\w+|\*/g, '1')}`, {
    method,
    headers: hasBody ? { 'content-type': 'application/json' } : {},
    body: hasBody ? '{}' : null,
    redirect: 'manual',
  })
  const isStream = reply.headers.get('content-type')?.includes('event-stream')
  expect(isStream, `${url} streams without a key`).toBeFalsy()
  return `${JSON.stringify([...reply.headers])} ${await reply.text()}`
}

test('with keys, no route of the detector, the node, the watcher or the page shows a stranger what is guarded', async () => {
  await using place = await Place.make()
  using receiver = await messageReceiver()
  const contract = `0x${'c0ffee'.repeat(6)}abcd`
  const key = 'key-of-the-withdrawal-service'
  const exported = `export-${wallet}.jsonl`
  const routes = join(place.directory, 'routes')
  mkdirSync(routes)
  const lister = resolve(import.meta.dirname, '../support/fixtures/list-routes.mjs')
  const env = { NODE_OPTIONS: `--import ${lister}`, ROUTES_DIRECTORY: routes }
  place.write('hook', `${receiver.url}?token=token-of-the-pager`)
  place.write('key', key)
  const payment = { hash: `0x${'a'.repeat(64)}`, from: wallet, to: thief, value: '1', gas: 21_000, gasPrice: '1' }
  place.write(exported, `${JSON.stringify({ ...payment, blockNumber: 1, timestamp: 1_700_000_000 })}\n`)
  writeReadmeStack(place, {
    node: { replicas: 1, env },
    watcher: { env },
    detector: {
      env,
      sources: [
        { kind: 'blocks', path: 'mainnet-sample' },
        { kind: 'blocks', path: exported },
        { kind: 'node', component: 'node' },
      ],
      // No key of the user may read, so only the generated one can.
      secrets: { service: { from: 'file', path: 'key' } },
      apiKeys: [{ name: 'withdrawal service', role: 'announcer', secret: 'service' }],
      config: {
        ownAddresses: [{ name: 'hot wallet', address: wallet, dailyLimit: 48_731 }],
        // The contract does not exist, so the status has a problem to report.
        monitors: [{ name: 'hidden vault', address: contract, function: 'pause()' }],
      },
    },
  })
  await place.done(['up', '--detach'])
  await place.start(['dashboard'], { environment: env }).line(/^Open http/)
  await steal(place)
  await expect.poll(() => JSON.stringify(receiver.messages), patiently).toContain('hot wallet')
  const status = async () => (await place.run(['status'])).stdout
  await expect.poll(status, patiently).toMatch(/hidden vault cannot match/)
  expect(await status()).toContain('48,731')
  expect((await place.done(['events'])).stdout).toContain('hot wallet')

  const servers = readdirSync(routes).map((port) => ({ port, routes: JSON.parse(place.read(`routes/${port}`)) }))
  const listed = servers.flatMap((server) => server.routes.map(({ url }: { url: string }) => url))
  expect(listed).toEqual(expect.arrayContaining(['/api/v1/anomalies', '/metrics', '/live', '/ask/label']))
  const { rpc, metrics, api, trafficMetrics } = place.ports
  expect(servers.map(({ port }) => Number(port))).toEqual(expect.arrayContaining([rpc, metrics, api, trafficMetrics]))
  const guarded = [
    wallet.slice(2, 10),
    'c0ffeec0',
    'hot wallet',
    'hidden vault',
    'withdrawal service',
    key,
    'token-of-the',
  ]
  // A measurement may contain the same digits as the limit, but not as a number of its own.
  const pattern = new RegExp([...guarded, '(?<![\\w.])48,?731(?![\\w.])'].join('|'), 'i')
  for (const server of servers)
    for (const route of server.routes)
      expect.soft(await askWithoutKey(server.port, route), `${route.method} ${route.url}`).not.toMatch(pattern)

  const open = await (await fetch(`http://127.0.0.1:${api}/api/v1/stream/status`)).json()
  expect(open).toMatchObject({ isPublic: true, conditions: [{ kind: 'monitor-cannot-match' }] })
}, 600_000)
