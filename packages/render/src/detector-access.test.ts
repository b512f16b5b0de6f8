import { detectorConfigSchema } from '@windlass/detect/schemas/detector-config'
import { processSetSchema } from '@windlass/target/process-set'
import type { IDeployment } from 'kubernetes-models/apps/v1'
import type { IConfigMap } from 'kubernetes-models/v1'
import { expect, test } from 'vitest'
import { stackOf } from './kubernetes/monitoring/testing/test-stacks.ts'
import { renderKubernetes, renderObjects } from './kubernetes/render-kubernetes.ts'
import { renderProcesses } from './processes/render-processes.ts'

const detector = {
  kind: 'detector',
  secrets: {
    etherscan: { from: 'env', variable: 'ETHERSCAN_KEY' },
    'node-address': { from: 'file', path: 'node-address' },
    team: { from: 'literal', value: 'only for tests', test: true },
  },
  sources: [
    { kind: 'etherscan', apiKeySecret: 'etherscan' },
    { kind: 'external-node', urls: ['wss://node.example.com:8546'], urlSecret: 'node-address' },
  ],
  apiKeys: [{ name: 'security team', role: 'labeller', secret: 'team' }],
  webhooks: [{ url: 'http://receiver.alerting.svc:9000/alerts', secret: 'team' }],
  config: { scoreLogDays: 30 },
}

const expected = {
  scoreLogDays: 30,
  sources: [
    { kind: 'etherscan', chainId: 1, apiKeyFile: '$ETHERSCAN_FILE' },
    { kind: 'node', urls: ['wss://node.example.com:8546'], urlFile: '$NODE_ADDRESS_FILE' },
  ],
  apiKeys: [{ name: 'security team', role: 'labeller', keyFile: '$TEAM_FILE' }],
  webhooks: [{ secretFile: '$TEAM_FILE' }],
}

test('a local detector reads external sources, with the files of its secrets in variables', () => {
  const [resource] = renderProcesses({ stack: stackOf({ detector }) }).resources
  const { config, secrets } = processSetSchema.parse(resource?.body)
  expect(detectorConfigSchema.parse({ name: 'detector', dataDir: '/data', ...config })).toMatchObject(expected)
  expect(secrets.map(({ fileVariable }) => fileVariable)).toEqual([
    'ETHERSCAN_FILE',
    'NODE_ADDRESS_FILE',
    'TEAM_FILE',
    'WINDLASS_READER_KEY_FILE',
  ])
})

test('in a cluster, the watcher and a detector with keys share a key that only a deploy fills in', () => {
  const { resources } = renderKubernetes({ stack: stackOf({ detector, watcher: { kind: 'watcher' } }) })
  const users = resources.filter(({ body }) => JSON.stringify(body).includes('"name":"demo-windlass-reader-key"'))
  expect(users.map(({ id }) => id)).toEqual([
    'v1/Secret/demo-windlass-reader-key',
    'apps/v1/Deployment/demo-detector',
    'apps/v1/StatefulSet/demo-watcher',
  ])
  expect(users[0]?.body).toMatchObject({ stringData: { 'windlass-reader-key': '' } })
})

test('pods that are kept still follow the name that a deploy gives to that key', () => {
  const stack = stackOf({ detector })
  const fresh = renderKubernetes({ stack })
  const base = 'demo-windlass-reader-key'
  const rendered: typeof fresh = JSON.parse(JSON.stringify(fresh).replaceAll(`"${base}"`, `"${base}-0123456789"`))
  const secret = rendered.resources.find(({ id }) => id === `v1/Secret/${base}`)
  Object(secret?.body).metadata.annotations['windlass.dev/secret-name'] = base
  expect(renderKubernetes({ stack, running: { description: stack, rendered } })).toEqual(fresh)
})

test('a detector on a cluster gets the same configuration, and may connect to these hosts', () => {
  const { config, find } = onCluster({ detector })
  const policy = find<{ readonly spec: { readonly egress: unknown } }>('NetworkPolicy')
  expect(config).toMatchObject(expected)
  const outside = { ipBlock: { cidr: '0.0.0.0/0', except: ['169.254.0.0/16'] } }
  expect(policy.spec.egress).toEqual(
    expect.arrayContaining([
      {
        to: [outside],
        ports: [
          { port: 443, protocol: 'TCP' },
          { port: 8546, protocol: 'TCP' },
        ],
      },
      {
        to: [{ namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': 'alerting' } } }],
        ports: [{ port: 9000, protocol: 'TCP' }],
      },
    ]),
  )
})

test('a detector authenticates to external brokers, with secrets that its pods can read', () => {
  const kafka = {
    ...{ kind: 'broker', form: 'external', bootstrap: ['kafka.example.com:9093'], tls: true, username: 'detector' },
    ca: { from: 'file', path: 'ca.pem' },
    password: { from: 'external', store: 'vault', key: 'kafka', property: 'password' },
  }
  const topic = { topic: 'transactions', deadLetterTopic: 'letters', groupId: 'team' }
  const { config, find } = onCluster({
    kafka,
    detector: { kind: 'detector', sources: [{ kind: 'kafka', component: 'kafka', ...topic }] },
  })
  const files = '/run/secrets/windlass'
  expect(config.sources).toEqual([
    {
      ...{ kind: 'kafka', brokers: ['kafka.example.com:9093'], ...topic },
      tls: { caFile: `${files}/kafka_ca` },
      sasl: { mechanism: 'SCRAM-SHA-512', username: 'detector', passwordFile: `${files}/kafka_password` },
    },
  ])
  const pod = find<IDeployment>('Deployment').spec?.template.spec
  expect(pod?.volumes?.find(({ name }) => name === 'secrets')?.projected?.sources).toEqual([
    { secret: { name: 'demo-kafka-secrets', items: [{ key: 'ca', path: 'kafka_ca' }] } },
    { secret: { name: 'demo-kafka-external-secrets', items: [{ key: 'password', path: 'kafka_password' }] } },
  ])
})

test('a detector shares its anomalies through a managed Redis, with TLS and a user of its own', () => {
  const redis = {
    url: 'rediss://cache.example.com',
    username: 'detector',
    passwordSecret: 'team',
    caSecret: 'etherscan',
  }
  const { config, find } = onCluster({ detector: { ...detector, redis } })
  expect(config.redis).toEqual({
    ...{ url: redis.url, username: 'detector', keyPrefix: 'windlass:' },
    ...{ passwordFile: '$TEAM_FILE', tls: { caFile: '$ETHERSCAN_FILE' } },
  })
  const policy = find<{ readonly spec: { readonly egress: readonly { readonly ports?: readonly unknown[] }[] } }>(
    'NetworkPolicy',
  )
  expect(policy.spec.egress.flatMap(({ ports = [] }) => ports)).toContainEqual({ port: 6379, protocol: 'TCP' })
})

function onCluster(components: Parameters<typeof stackOf>[0]) {
  const objects = renderObjects({ stack: stackOf(components) }).map(({ object }) => object)
  const find = <T>(kind: string): T => {
    const found = objects.find((object) => object.kind === kind && object.metadata.name.startsWith('demo-detector'))
    if (found === undefined) throw new Error(`there is no ${kind} of the detector`)
    return found as unknown as T
  }
  const { data = {} } = find<IConfigMap>('ConfigMap')
  return { config: detectorConfigSchema.parse({ name: 'detector', ...JSON.parse(data['config.json'] ?? '') }), find }
}
