import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { nodeConfigSchema } from '@windlass/chain/schemas/node-config'
import { detectorConfigSchema } from '@windlass/detect/schemas/detector-config'
import { isCodedError } from '@windlass/errors/coded-error'
import { configFileVariable, variableOfKey } from '@windlass/interfaces/process-environment'
import { trafficConfigSchema } from '@windlass/interfaces/traffic-config'
import { loadStack } from '@windlass/stack/load-stack'
import { invalidStack } from '@windlass/stack/problem'
import { type Stack, stackSchema } from '@windlass/stack/stack'
import { canonicalJson } from '@windlass/target/canonical-json'
import { type ProcessSet, processSetSchema } from '@windlass/target/process-set'
import { describe, expect, it } from 'vitest'
import { renderProcesses } from './render-processes.ts'

const stacks = join(import.meta.dirname, '../../../../stacks')

async function loaded(options: { readonly path: string; readonly text?: string }): Promise<Stack> {
  const result = await loadStack({
    path: options.path,
    readFile: async (path) => options.text ?? (await readFile(path, 'utf8')),
  })
  if (!result.ok) throw invalidStack(result.problems)
  return result.stack
}

const localStack = () => loaded({ path: join(stacks, 'local.yaml') })

async function rendered(text: string) {
  return renderProcesses({ stack: await loaded({ path: '/srv/stack.yaml', text }) })
}

function bodyOf(result: ReturnType<typeof renderProcesses>, component: string): ProcessSet {
  return processSetSchema.parse(result.resources.find((resource) => resource.component === component)?.body)
}

interface ConfigurationSchema {
  readonly shape: object
  parse(value: unknown): unknown
}

/** The configuration that a process reads at start: its file, then the variables that override it. */
function configurationOf(body: ProcessSet, ordinal: number, schema: ConfigurationSchema): unknown {
  const variables = { ...body.environment, ...body.replicas[ordinal]?.environment }
  const overridden = Object.keys(schema.shape).flatMap((key) => {
    const text = variables[variableOfKey(key)]
    if (text === undefined) return []
    return [[key, key === 'name' ? text : JSON.parse(text)]]
  })
  return schema.parse({ dataDir: '/data', ...body.config, ...Object.fromEntries(overridden) })
}

describe('the local stack as processes', () => {
  it('matches the golden file', async () => {
    const text = JSON.stringify(JSON.parse(canonicalJson(renderProcesses({ stack: await localStack() }))), null, 2)
    await expect(`${text}\n`).toMatchFileSnapshot(join(stacks, 'golden/local/processes.json'))
  })

  it('gives the nodes of a Clique chain its genesis file, and each its own signer key', async () => {
    const result = await rendered(`
name: clique
components:
  node:
    kind: chain
    genesis: { config: { chainId: 4242, clique: { period: 5, epoch: 30000 } }, difficulty: 1, gasLimit: 30000000, extraData: "0x${'00'.repeat(32)}${'ab'.repeat(20)}${'00'.repeat(65)}", alloc: {} }
    signers: { from: file, path: signers }
environments:
  local: { target: local }
`)
    const body = bodyOf(result, 'node')
    expect(body.config).toMatchObject({ genesis: { config: { chainId: 4242 } } })
    expect(body.replicas.map(({ environment }) => environment['WINDLASS_SIGNER_KEY_FILE'])).toEqual(
      [0, 1, 2].map((ordinal) => `/srv/signers/node-${ordinal}`),
    )
  })

  it('gives every process a valid configuration', async () => {
    const result = renderProcesses({ stack: await localStack() })
    expect(configurationOf(bodyOf(result, 'node'), 1, nodeConfigSchema)).toMatchObject({
      name: 'node-1',
      p2pPort: 30313,
      rpcPort: 8555,
      wsPort: 8556,
      metricsPort: 9100,
      bootstrapPeers: ['/ip4/127.0.0.1/tcp/30303', '/ip4/127.0.0.1/tcp/30323'],
      consensus: { blockTimeSeconds: 2 },
    })
    expect(configurationOf(bodyOf(result, 'detector'), 0, detectorConfigSchema)).toMatchObject({
      name: 'detector-0',
      apiPort: 8000,
      sources: [
        { kind: 'blocks', path: 'mainnet-sample' },
        { kind: 'node', urls: ['http://127.0.0.1:8545', 'http://127.0.0.1:8555', 'http://127.0.0.1:8565'] },
      ],
    })
    expect(configurationOf(bodyOf(result, 'traffic'), 0, trafficConfigSchema)).toMatchObject({
      name: 'traffic-0',
      metricsPort: 9190,
      urls: ['http://127.0.0.1:8545', 'http://127.0.0.1:8555', 'http://127.0.0.1:8565'],
    })
  })

  it('leaves the variables of the target to the target', async () => {
    const { resources } = renderProcesses({ stack: await localStack() })
    const text = JSON.stringify(resources)
    expect(text).not.toContain(configFileVariable)
    expect(text).not.toContain(variableOfKey('dataDir'))
  })

  it('has bodies that the target accepts', async () => {
    for (const { body } of renderProcesses({ stack: await localStack() }).resources)
      expect(processSetSchema.parse(body)).toEqual(body)
  })
})

describe('a digest', () => {
  it('changes a component only if its own configuration changes', async () => {
    const stack = await localStack()
    const node = stack.components['node']
    if (node?.kind !== 'chain') throw new Error('the local stack has a chain named node')
    const changed = { ...node, config: { ...node.config, maxPeers: 7 } }
    const before = renderProcesses({ stack }).resources
    const after = renderProcesses({ stack: { ...stack, components: { ...stack.components, node: changed } } }).resources
    const digests = (resources: typeof before) => resources.map(({ component, digest }) => ({ component, digest }))
    const moved = digests(after).filter(({ digest }, index) => digest !== before[index]?.digest)
    expect(moved.map(({ component }) => component)).toEqual(['node'])
  })

  it('does not depend on the order of keys, or on being stored and loaded', async () => {
    const stack = await localStack()
    const reversed = { ...stack, components: Object.fromEntries(Object.entries(stack.components).toReversed()) }
    const restored = stackSchema.parse(JSON.parse(JSON.stringify(reversed)))
    expect(renderProcesses({ stack: restored })).toEqual(renderProcesses({ stack }))
  })
})

describe('a chain', () => {
  it('is updated one node at a time, above quorum, until the chain has passed its rule changes', async () => {
    const { workloads } = await rendered(`name: x
components:
  node:
    kind: chain
    replicas: 5
    config: { readiness: { minPeers: 2, maxLagBlocks: 9 } }
    consensus: { blockTimeSeconds: 2, upgrades: [{ height: 40, blockTimeSeconds: 6 }] }
    observeBlocks: 4
`)
    expect(workloads).toEqual([
      {
        component: 'node',
        resource: 'processes/node',
        replicas: 5,
        rolling: { kind: 'one-at-a-time', quorum: 3 },
        gates: [
          { kind: 'replicas-ready' },
          {
            kind: 'chain',
            rpcPort: 'rpc',
            metricsPort: 'metrics',
            minPeers: 2,
            maxLagBlocks: 9,
            quorum: 3,
            blockTimeSeconds: 6,
            observeBlocks: 4,
            upgradeHeights: [40],
          },
        ],
      },
    ])
  })
})

it.each([
  ['api', ['replicas-ready', 'endpoint-answers']],
  ['consumer', ['replicas-ready']],
])('a detector has the role %s, and is only expected to do that', async (role, gates) => {
  const result = await rendered(`name: x
components:
  node: { kind: chain }
  detector:
    kind: detector
    role: ${role}
    redis: { url: 'redis://127.0.0.1:6379' }
    sources: [{ kind: node, component: node }]
`)
  expect(configurationOf(bodyOf(result, 'detector'), 0, detectorConfigSchema)).toMatchObject({ role })
  expect(result.workloads.find(({ component }) => component === 'detector')?.gates.map(({ kind }) => kind)).toEqual(
    gates,
  )
})

describe("a user's program", () => {
  const text = `name: x
components:
  indexer:
    kind: service
    image: ./indexer.ts
    args: [--verbose]
    env: { MODE: full }
    config: { depth: 3 }
    replicas: 2
    ports: { http: 7000, public-p2p: 7100 }
    probes: { ready: { port: http, path: /ready } }
    secrets:
      api-key: { from: env, variable: INDEXER_KEY }
      certificate: { from: file, path: keys/tls.pem }
      token: { from: literal, value: for tests, test: true }
  migrate:
    kind: job
    image: ./migrate.js
    needs: [indexer]
`
  it('runs with its arguments, variables, configuration and ports', async () => {
    const body = bodyOf(await rendered(text), 'indexer')
    expect(body).toMatchObject({
      program: '/srv/indexer.ts',
      arguments: ['--verbose'],
      environment: { MODE: 'full' },
      config: { depth: 3 },
      restart: { policy: 'always' },
      probes: { ready: { port: 'http', path: '/ready' } },
    })
    expect(body.replicas[1]).toEqual({
      name: 'indexer-1',
      ordinal: 1,
      ports: { http: 7010, 'public-p2p': 7110 },
      environment: {
        WINDLASS_NAME: 'indexer-1',
        WINDLASS_HTTP_PORT: '7010',
        WINDLASS_PUBLIC_P2P_PORT: '7110',
      },
    })
  })

  it('gets its secrets from their sources', async () => {
    expect(bodyOf(await rendered(text), 'indexer').secrets).toEqual([
      { name: 'api-key', fileVariable: 'API_KEY_FILE', source: { from: 'env', variable: 'INDEXER_KEY' } },
      { name: 'certificate', fileVariable: 'CERTIFICATE_FILE', source: { from: 'file', path: '/srv/keys/tls.pem' } },
      { name: 'token', fileVariable: 'TOKEN_FILE', source: { from: 'literal', value: 'for tests' } },
    ])
  })

  it('finds the components that it calls, and is checked at its healthPath, as on Kubernetes', async () => {
    const result = await rendered(`name: x
components:
  node: { kind: chain }
  prices: { kind: service, image: ./prices.js, ports: { http: 7000 } }
  web:
    kind: service
    image: ./web.js
    ports: { http: 8088 }
    healthPath: /health
    needs: [node]
    talksTo: [prices]
    env: { PRICES_HOST: prices.example.com }
`)
    const body = bodyOf(result, 'web')
    expect(body.environment).toEqual({
      NODE_HOST: '127.0.0.1',
      NODE_PORT: '8546',
      PRICES_HOST: 'prices.example.com',
      PRICES_PORT: '7000',
    })
    const probe = { port: 'http', path: '/health' }
    expect(body.probes).toEqual({ startup: probe, ready: probe })
    const gates = result.workloads.find(({ component }) => component === 'web')?.gates
    expect(gates).toEqual([{ kind: 'replicas-ready' }, { kind: 'endpoint-answers', ...probe }])
  })

  it('lets a container read the metrics of every replica that it calls', async () => {
    const result = await rendered(`name: x
components:
  node: { kind: chain }
  prometheus: { kind: service, image: "prom/prometheus:v3.5.0", ports: { http: 9099 }, talksTo: [node] }
`)
    expect(bodyOf(result, 'prometheus').container?.calls).toEqual([
      8546, 8547, 9090, 8556, 8557, 9100, 8566, 8567, 9110,
    ])
  })

  it('can be the Redis and the Kafka of a detector, also after its ports have moved', async () => {
    const stack = await loaded({
      path: '/srv/stack.yaml',
      text: `name: x
components:
  redis: { kind: database, image: "redis:8", ports: { redis: 6479 } }
  kafka: { kind: service, phase: infrastructure, image: "apache/kafka:4.1.0", ports: { kafka: 9192 } }
  detector: { kind: detector, cache: redis, sources: [{ kind: kafka, component: kafka }] }
`,
    })
    const result = renderProcesses({ stack: { ...stack, portOffset: 100 } })
    expect(configurationOf(bodyOf(result, 'detector'), 0, detectorConfigSchema)).toMatchObject({
      redis: { url: 'redis://127.0.0.1:6479' },
      sources: [{ kind: 'kafka', brokers: ['127.0.0.1:9192'] }],
    })
    expect(bodyOf(result, 'kafka')).toMatchObject({
      container: { ports: { kafka: 9092 } },
      replicas: [{ ports: { kafka: 9192 } }],
    })
  })

  it('completes with exit code 0 if it is a job, and waits for what it needs', async () => {
    const result = await rendered(text)
    expect(bodyOf(result, 'migrate').restart.policy).toBe('on-failure')
    expect(result.resources.find(({ component }) => component === 'migrate')?.needs).toEqual(['processes/indexer'])
    expect(result.workloads.map(({ component, gates }) => [component, gates.map(({ kind }) => kind)])).toEqual([
      ['indexer', ['replicas-ready', 'endpoint-answers']],
      ['migrate', ['replicas-ready']],
    ])
  })
})

it('A component that needs a cluster is rejected by name', () => {
  const stack = stackSchema.parse({
    name: 'x',
    environment: 'local',
    target: 'local',
    preflight: {},
    components: { cache: { kind: 'cache' } },
  })
  expect(() => renderProcesses({ stack })).toThrow(
    expect.toSatisfy(
      (error: unknown) => isCodedError(error, 'RENDER_NO_LOCAL_FORM') && error.message.includes('cache'),
    ),
  )
})

it.for([
  ['{}', '', 100],
  ['{ rateLimitPerSecond: 5 }', '', 5],
  ['{}', 'rateLimitPerSecond: 5000,', 5000],
  ['{ rateLimitPerSecond: 50 }', 'rateLimitPerSecond: 7,', 7],
] as const)('limits a node with config %s behind an ingress with `%s` to %i', async ([config, setting, limit]) => {
  const result = await rendered(`
name: rpc
components:
  node: { kind: chain, replicas: 1, config: ${config} }
  entry: { kind: ingress, host: rpc.example.test, tls: { acme: {} }, ${setting} routes: [{ component: node, port: rpc }] }
`)
  expect(configurationOf(bodyOf(result, 'node'), 0, nodeConfigSchema)).toMatchObject({ rateLimitPerSecond: limit })
})
