import { randomUUID } from 'node:crypto'
import { describe, type ExpectStatic, test } from 'vitest'
import { messageReceiver } from '../support/harness/message-receiver.ts'
import { CommandPlace } from './harness/command-place.ts'
import { goLiveChecks } from './harness/go-live-checks.ts'
import { kubectl } from './harness/kubectl.ts'
import { registryImage } from './harness/registry-image.ts'
import { standInImages, standInService, standInStore } from './harness/stacks/stand-in-components.ts'
import { askVersion, gatewayTo, traefikAddress, version, versionedApi } from './harness/stacks/versioned-api.ts'

type Fields = Readonly<Record<string, unknown>>

const patiently = { timeout: 400_000, interval: 1_000 }

/** A deployed stack with a watcher whose webhook listens beside the registry, where pods reach it. */
async function watched(expect: ExpectStatic, components: Readonly<Record<string, Fields>>, settings: Fields = {}) {
  const [host = ''] = (process.env['REGISTRY'] ?? '').split(':')
  const ending = new AsyncDisposableStack()
  const receiver = ending.use(await messageReceiver(host))
  const watcher = {
    kind: 'watcher',
    image: await registryImage('watcher'),
    notify: [{ kind: 'webhook', url: { from: 'literal', value: receiver.url, test: true } }],
    egress: [{ cidr: `${host}/32`, ports: [receiver.port], why: 'its webhook' }],
    storage: { size: '16Mi' },
    ...settings,
  }
  const stack = { components: { ...components, watcher } }
  const place = ending.use(await CommandPlace.make({ stack, images: await standInImages() }))
  const { namespace } = place
  let reported = 0
  return {
    place,
    receiver,
    kubectl: (...words: readonly string[]) => kubectl(namespace, ...words),
    async deploy() {
      await place.ends(0, 'deploy')
      await expect.poll(() => receiver.messages[0]?.title, patiently).toBe('Release 1 (deploy) is deployed.')
    },
    may: (...words: readonly string[]) =>
      kubectl(namespace, 'auth', 'can-i', ...words, '--as', `system:serviceaccount:${namespace}:tested-watcher`).then(
        () => true,
        ({ stdout }) => (stdout.startsWith('no') ? false : stdout),
      ),
    /** Expects one message once a fault is made, and one once it is mended. Returns both. */
    async play(fault: () => Promise<unknown>, mend: () => Promise<unknown>) {
      const types = () =>
        receiver
          .incidents()
          .slice(reported)
          .map(({ type }) => type)
      await fault()
      await expect.poll(types, patiently).toContain('problem')
      await mend()
      await expect.poll(types, patiently).toContain('over')
      const [problem, over, ...others] = receiver.incidents().slice(reported)
      reported += 2
      expect(others, JSON.stringify(receiver.messages, null, 1)).toEqual([])
      return { problem: `${problem?.title}\n${problem?.text}`, over: `${over?.title}\n${over?.text}` }
    },
    [Symbol.asyncDispose]: () => ending.disposeAsync(),
  }
}

const shop = { db: standInStore, api: { ...standInService, needs: ['db'] } }

async function chain() {
  const resources = { requests: { cpu: '50m', memory: '128Mi' }, limits: { cpu: '1', memory: '512Mi' } }
  return {
    kind: 'chain',
    image: await registryImage('node'),
    replicas: 3,
    config: { mining: { maxHashesPerSecond: 1_000 } },
    consensus: { blockTimeSeconds: 2, initialDifficultyHexDigits: 3 },
    storage: { size: '64Mi' },
    resources,
  }
}

describe('a watcher in a cluster', { tags: 'rare', timeout: 1_800_000 }, () => {
  test('has its receivers tested by go-live', async ({ expect }) => {
    await using it = await watched(expect, {})
    await it.deploy()
    const delivery = async () => (await goLiveChecks(it.place)).get('watcher-delivers/watcher')
    expect(await delivery()).toMatchObject({ state: 'pass', detail: 'a test was accepted by webhook' })
    it.receiver.state.isDown = true
    expect(await delivery()).toMatchObject({ state: 'fail', detail: expect.stringContaining('webhook: ') })
  })

  test('is no way in, and reports a deleted Service and a database scaled to zero once each', async ({ expect }) => {
    await using it = await watched(expect, shop)
    await it.deploy()
    const refused = [
      ...['get secrets', 'list secrets', 'get nodes --subresource=proxy', 'get pods --subresource=log'],
      ...['create pods --subresource=exec', 'create pods --subresource=portforward', 'create pods', 'delete pods'],
      ...[
        'patch deployments/tested-api',
        'patch statefulsets/tested-db',
        'create leases',
        'patch configmaps/windlass-tested-summary',
      ],
    ]
    for (const words of refused) expect(await it.may(...words.split(' ')), words).toBe(false)
    expect(await it.may('list', 'deployments')).toBe(true)
    expect((await it.place.ends(0, 'events', '--send-test')).stdout).toContain('webhook: accepted')

    const deploy = () => it.place.ends(0, 'deploy')
    const service = await it.play(() => it.kubectl('delete', 'service', 'tested-api'), deploy)
    expect(service.problem).toMatch(/^v1\/Service\/tested-api is not there\..*Next: windlass deploy --env test/s)
    const database = await it.play(() => it.kubectl('scale', 'statefulset', 'tested-db', '--replicas=0'), deploy)
    expect(database.problem).toMatch(/tested-db was changed by .*replicas is 0.*Not serving: db/s)
    const { stdout } = await it.place.ends(0, 'events')
    expect(stdout).toContain('Over: v1/Service/tested-api is not there')
    expect(stdout).toContain('not seen: the watcher may not list v1/Secret')
    expect(stdout).toContain('only with `volumeUsage`')
  })

  test('reverts drift of the components that it may repair, as actions', async ({ expect }) => {
    const settings = { repairs: { revert: ['db'], grow: { db: '32Mi' } }, volumeUsage: 'unverified' }
    await using it = await watched(expect, shop, settings)
    await it.deploy()
    expect(await it.may('patch', 'statefulsets/tested-db')).toBe(true)
    expect(await it.may('patch', 'deployments/tested-api')).toBe(false)
    expect(await it.may('get', 'nodes', '--subresource=proxy')).toBe(false)
    const fault = async () => {
      await it.kubectl('scale', 'statefulset', 'tested-db', '--replicas=0')
      await it.kubectl('delete', 'service', 'tested-db')
    }
    const { over } = await it.play(fault, async () => undefined)
    expect(over).toContain('Repaired by the watcher: revert the changes to db.')
    expect((await it.place.ends(0, 'history')).stdout).toMatch(/done .* revert the changes to db +the watcher/)
    await it.place.ends(0, 'health')
    expect((await it.place.ends(0, 'events')).stdout).not.toContain('volume usage')
  })

  test('reports a node whose peers have stopped once', async ({ expect }) => {
    await using it = await watched(expect, { node: await chain() })
    await it.deploy()
    const stop = () => it.kubectl('scale', 'statefulset', 'tested-node', '--replicas=1')
    const { problem } = await it.play(stop, () => it.place.ends(0, 'deploy', '--accept-stalled-network'))
    expect(problem).toContain('tested-node-0 cannot peer')
  })

  test('sends the requests of an abandoned canary back, which `abort` then removes', async ({ expect }) => {
    const host = `api-${randomUUID().slice(0, 8)}.windlass.test`
    const rollout = { strategy: 'canary', steps: [50], confirm: true, minutes: 1 }
    await using it = await watched(expect, { api: { ...versionedApi, replicas: 1, rollout }, entry: gatewayTo(host) })
    await it.deploy()
    expect(await it.may('patch', 'httproutes/tested-entry')).toBe(true)
    expect(await it.may('patch', 'deployments/tested-api')).toBe(false)
    const url = `http://${await traefikAddress()}/`
    const ask = async () => (await askVersion(url, { host })).version
    const versions = async () => new Set(await Promise.all(Array.from({ length: 20 }, ask)))
    it.place.write({ api: version(2) })
    const command = it.place.start(['deploy'])
    await command.line(/waiting: 50 % of requests go to release/)
    command.signal('SIGKILL')
    await expect.poll(versions, patiently).toEqual(new Set(['1', '2']))

    const titles = () => it.receiver.messages.map(({ title }) => title)
    await expect
      .poll(titles, patiently)
      .toContain('Release 2 was abandoned at 50 %: all requests go to the old api again.')
    await expect.poll(versions, patiently).toEqual(new Set(['1']))
    const planned = await it.place.ends(0, 'plan')
    expect(planned.stdout + planned.stderr).toContain('the watcher sent all requests back')
    await it.place.ends(0, 'abort')
    expect(await it.place.names('/apis/apps/v1', 'deployments')).toEqual(['tested-api'])
  })
})
