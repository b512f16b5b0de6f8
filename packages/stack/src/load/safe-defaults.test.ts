import { describe, expect, test } from 'vitest'
import { changeStack } from '../change/change-stack.ts'
import { takeComponents } from '../change/with-components.ts'
import { evictionOf } from '../derived/cache-eviction.ts'
import { valueAt } from '../path.ts'
import { loadStack } from './load-stack.ts'

const cluster = { kubernetes: { context: 'c', namespace: 'shop' } }
const detector = { kind: 'detector', sources: [{ kind: 'blocks', path: 'mainnet-sample' }] }
const secret = { from: 'env', variable: 'KEY' }

interface Options {
  readonly environment?: object
  readonly isOperated?: boolean
}

function load(components: object, { environment, isOperated }: Options = {}) {
  const test = { target: cluster, registry: 'registry.example.com/shop', ...environment }
  const text = JSON.stringify({ name: 'shop', components, environments: { test } })
  return loadStack({ path: 'stack.yaml', readFile: async () => text, environment: 'test', isOperated })
}

async function stackOf(components: object, options?: Options) {
  const loaded = await load(components, options)
  if (!loaded.ok) throw new Error(JSON.stringify(loaded.problems))
  const { builds: _, ...stack } = loaded.stack
  return stack
}

async function errorsOf(components: object, options?: Options): Promise<string[]> {
  const loaded = await load(components, options)
  return loaded.ok ? [] : loaded.problems.filter(({ severity }) => severity === 'error').map(({ message }) => message)
}

describe('a public route', () => {
  const routed = (callee: object, port: string, entry: object = {}) => ({
    callee,
    entry: { kind: 'ingress', host: 'shop.test', routes: [{ component: 'callee', port }], ...entry },
  })
  const keyed = { ...detector, secrets: { key: secret }, apiKeys: [{ name: 'team', role: 'reader', secret: 'key' }] }

  describe.each([cluster, 'local'])('on %j', (target) => {
    test.each([
      [detector, 'api', ['would let everyone read and label the alerts of `callee`']],
      [{ kind: 'chain' }, 'metrics', ['would open the metrics port of `callee` to everyone']],
      [{ kind: 'watcher' }, 'api', ['would open the watcher `callee` to everyone']],
      [keyed, 'api', []],
      [{ kind: 'chain' }, 'rpc', []],
    ])('to %j at %s', async (callee, port, errors) => {
      expect(await errorsOf(routed(callee, port), { environment: { target } })).toEqual(errors)
    })
  })

  test('may lead anywhere behind a login', async () => {
    expect(await errorsOf(routed(detector, 'api', { basicAuth: secret }))).toEqual([])
  })

  test('that runs already holds back no operation, but cannot be deployed as a single component', async () => {
    const running = await stackOf(routed(detector, 'api'), { isOperated: true })
    changeStack({ description: running, change: { kind: 'replicas', component: 'callee', replicas: 2 } })
    const wanted = await stackOf(routed(keyed, 'api'))
    expect(() => takeComponents(running, wanted, ['entry'])).toThrow('would let everyone read')
    takeComponents(running, wanted, ['callee'])
  })
})

test.each([
  [{}, undefined],
  [{ peers: ['/ip4/192.0.2.1/tcp/30303'] }, true],
  [{ peers: ['/ip4/192.0.2.1/tcp/30303'], loadBalancers: { p2p: false } }, false],
  [{ loadBalancers: { p2p: true } }, true],
  [{ client: 'geth', network: 'hoodi', beacon: { client: 'lodestar' } }, true],
])('the load balancer for the peers of %j: %s', async (settings, p2p) => {
  const { components } = await stackOf({ node: { kind: 'chain', ...settings } })
  expect(valueAt(components, ['node', 'loadBalancers', 'p2p'])).toBe(p2p)
})

describe('a detector in a cluster', () => {
  test.each([
    [{}, {}, '10Gi'],
    [{ storage: { size: '1Gi' } }, {}, '1Gi'],
    [{ redis: { url: 'redis://cache.example.com:6379' } }, {}, undefined],
    [{ storage: null }, {}, undefined],
    [{ storage: { size: '1Gi' } }, { storage: null }, undefined],
    [{ redis: { url: 'redis://cache.example.com:6379' } }, { redis: null }, '10Gi'],
  ])('with %j and the override %j has a volume of %s, also after scaling', async (settings, api, size) => {
    const environment = { overrides: { components: { api } } }
    const description = await stackOf({ api: { ...detector, ...settings } }, { environment })
    const scaled = changeStack({ description, change: { kind: 'replicas', component: 'api', replicas: 2 } })
    for (const { components } of [description, scaled])
      expect(valueAt(components, ['api', 'storage', 'size'])).toBe(size)
  })

  const api = { ...detector, cache: 'redis' }
  const shop = { kind: 'service', image: 'shop:1', talksTo: ['redis'] }

  test.each([
    [{ api, watcher: { kind: 'watcher', needs: ['redis'] } }, 'volatile-lru'],
    [{ shop }, 'allkeys-lru'],
  ])('gives the cache of %j the policy %s', async (users, policy) => {
    const stack = await stackOf({ redis: { kind: 'cache' }, ...users })
    const { redis } = stack.components
    expect(redis?.kind === 'cache' && evictionOf(stack, 'redis', redis)).toBe(policy)
  })

  test('shares a cache only if that states its policy', async () => {
    expect(await errorsOf({ redis: { kind: 'cache' }, api, shop })).toEqual([expect.stringMatching(/`api`.*`shop`/)])
    expect(await errorsOf({ redis: { kind: 'cache' }, api, shop }, { isOperated: true })).toEqual([])
    expect(await errorsOf({ redis: { kind: 'cache', config: { eviction: 'allkeys-lru' } }, api, shop })).toEqual([])
  })
})

describe('a monitor that no source can serve is refused', () => {
  const sources = {
    etherscan: { kind: 'etherscan', apiKeySecret: 'key' },
    kafka: { kind: 'kafka', component: 'kafka' },
    node: { kind: 'external-node', urls: ['https://node.example.com'] },
  }
  const topics = {
    'blockchain-transactions': { partitions: 1 },
    'blockchain-transactions-dead-letter': { partitions: 1 },
  }
  const kafka = { kind: 'broker', topics, form: 'external', bootstrap: ['kafka.example.com:9092'] }

  test.each([
    [{}, ['etherscan']],
    [{ event: 'Paused(address account)' }, ['etherscan']],
    [{ failed: true }, ['etherscan']],
    [{ balance: { below: 1 } }, ['etherscan', 'kafka']],
    [{ silentSeconds: 60 }, ['kafka']],
    [{ function: 'pause()' }, []],
  ])('%j on %j', async (condition, blind) => {
    const monitors = [{ name: 'vault', address: `0x${'3'.repeat(40)}`, ...condition }]
    const errorsOn = (live: readonly object[], options?: Options) => {
      const api = {
        ...detector,
        secrets: { key: secret },
        sources: [...detector.sources, ...live],
        config: { monitors },
      }
      return errorsOf({ kafka, api }, options)
    }
    for (const [name, source] of Object.entries(sources))
      expect(await errorsOn([source]), name).toEqual(
        blind.some((one) => one === name) ? [expect.stringContaining('blind')] : [],
      )
    expect(await errorsOn(Object.values(sources))).toEqual([])
    expect(await errorsOn([sources.etherscan], { isOperated: true })).toEqual([])
  })
})
