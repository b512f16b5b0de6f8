import { expect, test } from 'vitest'
import { checkStack, clustersIn, loadStack } from './load-stack.ts'

const file = (clusters: string, rest = '') => `name: shop
components:
  node:
    kind: chain
    image: 'example.org/node@sha256:${'0'.repeat(64)}'
    keys: { from: existing, name: keys, key: all }
    loadBalancers: { publicP2pPort: 30304 }
environments:
  test:
    target: { kubernetes: { namespace: shop } }
    overrides: { components: { node: { replicas: 2 } } }
    clusters:
${clusters}${rest}`

const three = file(`      eu: { domain: eu.example.org, context: eu-admin }
      us: { domain: us.example.org, overrides: { components: { node: { replicas: 1 } } } }
      ap: { domain: 192.0.2.7 }
`)
const load = (text: string, environment: string) =>
  loadStack({ path: 'stack.yaml', readFile: async () => text, environment })

test('an environment with clusters has a stack for each, which knows the nodes of the others', async () => {
  const eu = await load(three, 'test/eu')
  expect(eu).toMatchObject({
    ok: true,
    warnings: [],
    stack: {
      environment: 'test',
      cluster: 'eu',
      domain: 'eu.example.org',
      target: { kubernetes: { context: 'eu-admin', namespace: 'shop' } },
      components: { node: { replicas: 2 } },
      elsewhere: {
        node: [
          { cluster: 'us', nodes: 1, peer: '/dns4/node.us.example.org/tcp/30304' },
          { cluster: 'ap', nodes: 2, peer: '/ip4/192.0.2.7/tcp/30304' },
        ],
      },
    },
  })
  const us = await load(three, 'test/us')
  expect(us).toMatchObject({
    stack: { target: { kubernetes: { context: 'us' } }, components: { node: { replicas: 1 } } },
  })
  expect(await clustersIn({ path: 'stack.yaml', readFile: async () => three }, 'test')).toEqual(['eu', 'us', 'ap'])
})

test('check of one environment covers all its clusters', async () => {
  const checked = await checkStack({ path: 'stack.yaml', readFile: async () => three, environment: 'test' })
  expect(checked).toMatchObject({ environments: ['test/eu', 'test/us', 'test/ap'], problems: [] })
})

test('check names the cluster whose loss stops a chain, and nodes that the others cannot find', async () => {
  const two = file(`      eu: { domain: eu.example.org }
      us: { overrides: { components: { node: { replicas: 1 } } } }
`)
  const { environments, problems } = await checkStack({ path: 'stack.yaml', readFile: async () => two })
  expect(environments).toEqual(['test/eu', 'test/us'])
  expect(problems.map(({ severity, message }) => `${severity}: ${message}`)).toEqual([
    'error: has nodes in us, where the others cannot find them',
    'warning: the loss of this cluster stops the chain: 1 of 3 nodes remain, and 2 are needed',
  ])
})

test.each([
  ['test', three, 'spans several clusters, and this command works on one'],
  ['test/mars', three, 'there is no environment named `test/mars`'],
  ['test', three.replace(/ {4}clusters:[\s\S]*/, ''), 'is missing'],
  ['test/eu', file('      eu: {}\n'), 'expected at least two clusters'],
  [
    'test/eu',
    file(
      `      eu: { domain: eu.example.org, overrides: { components: { web: {} } } }\n      us: { domain: us.example.org }\n`,
    ),
    'there is no component named `web` to override',
  ],
])('refuses %s of a wrong description with the reason', async (environment, text, message) => {
  const loaded = await load(text, environment)
  expect(loaded).toMatchObject({ ok: false })
  expect(loaded.ok ? [] : loaded.problems.map((problem) => problem.message)).toContain(message)
})

const copies = (to: string) =>
  `{ method: snapshot, copies: { to: '${to}', password: { from: env, variable: COPIES_PASSWORD } } }`
const withStandby = (components: string, failover = '{}') => `name: shop
components:
${components}
environments:
  test:
    target: { kubernetes: { namespace: shop } }
    clusters: { eu: { domain: eu.example.org }, us: { domain: us.example.org } }
    failover: ${failover}
`
const database = (name: string, rest = '') =>
  `  ${name}: { kind: database, image: 'db:1', ports: { sql: 5432 }, ${rest} }`

test('the first cluster is active; what runs in every cluster has its own copies in each', async () => {
  const backup = `backup: ${copies('s3:https://example.org/shop')}`
  const text = withStandby(`${database('orders', backup)}\n${database('search', backup)}`, '{ everywhere: [search] }')
  expect(await load(text, 'test/us')).toMatchObject({
    stack: {
      failover: { active: 'eu' },
      components: {
        orders: { backup: { copies: { to: 's3:https://example.org/shop' } } },
        search: { backup: { copies: { to: 's3:https://example.org/shop/us' } } },
      },
    },
  })
})

test.each([
  [withStandby(database('db')), 'components.db', 'would start without its data after a failover'],
  [
    withStandby(database('db', `backup: ${copies('claim:vault')}`)),
    'components.db',
    'its copies are lost with the cluster',
  ],
  [
    withStandby(database('db'), '{ everywhere: [bd] }'),
    'environments.test.failover.everywhere[0]',
    'there is no component named `bd`',
  ],
  [
    withStandby(
      `${database('db', 'needs: [api]')}\n  api: { kind: service, phase: infrastructure, image: 'api:1', ports: { http: 80 } }`,
      '{ everywhere: [db] }',
    ),
    'components.db',
    'runs in every cluster, but needs `api`, which runs only in the active one',
  ],
  [
    withStandby("  node: { kind: chain, image: 'node:1', keys: { from: file, path: keys } }"),
    'components.node.keys',
    'eu and us would use the same keys',
  ],
  [
    withStandby(database('db'))
      .replace(/ {4}clusters:.*\n/, '')
      .replace('{ namespace', '{ context: eu, namespace'),
    'environments.test.failover',
    'needs a second cluster',
  ],
])('check reports what would go wrong between clusters: %#', async (text, path, message) => {
  const { problems } = await checkStack({ path: 'stack.yaml', readFile: async () => text })
  expect(problems).toContainEqual(expect.objectContaining({ path, message }))
})
