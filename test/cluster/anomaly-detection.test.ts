import { streamStatusPath, streamStatusSchema } from '@windlass/interfaces/stream-status'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { askEntryUntilThere, askIngress, entryAddress } from './harness/clients/ask-ingress.ts'
import { askPod } from './harness/clients/forwarded-port.ts'
import { stranger } from './harness/clients/stranger.ts'
import { CommandPlace } from './harness/command-place.ts'
import { kafkaTool, kubectl } from './harness/kubectl.ts'
import { podsOf } from './harness/pods.ts'
import { registryImage } from './harness/registry-image.ts'

const host = 'anomalies.tested.example.com'
const login = 'tester:only-for-tests'

/** Prometheus and the autoscaler act on schedules of their own. */
const scheduled = { timeout: 600_000, interval: 2_000 }

const transaction = (index: number) => ({
  hash: `0x${String(index).padStart(64, '1')}`,
  from: `0x${'2'.repeat(40)}`,
  to: `0x${'3'.repeat(40)}`,
  value: '1000000000000000000',
  gas: 21_000,
  gasPrice: '1000000000',
  blockNumber: 1,
  timestamp: 1_700_000_000,
})

describe('the anomaly detection', () => {
  let place: CommandPlace

  beforeAll(async () => {
    place = await CommandPlace.make({
      stack: { file: 'stacks/anomaly.yaml' },
      images: {
        'builtin:detect': await registryImage('detector'),
        'redis:8.2': 'redis:7',
      },
      overrides: {
        // test/guides/anomaly.test.ts covers TLS, backups and the watcher.
        entry: { host, form: 'ingress', tls: null, controller: { namespace: 'ingress', labels: { app: 'traefik' } } },
        redis: { backup: null },
        watcher: { enabled: false },
        api: { autoscaling: null, resources: { requests: { cpu: '20m', memory: '96Mi' } } },
        monitoring: { scrapeIntervalSeconds: 5 },
        consumer: {
          // Neither CPU nor memory can exceed its target, so only the lag adds a consumer. The low limit makes it last.
          autoscaling: { maxReplicas: 2, cpuPercent: 100, memoryPercent: 100 },
          resources: { requests: { cpu: '300m', memory: '768Mi' }, limits: { cpu: '300m', memory: '768Mi' } },
        },
      },
    })
    await place.ends(0, 'deploy')
  })

  afterAll(() => place?.[Symbol.asyncDispose]())

  const readyPod = async (component: string) =>
    (await podsOf(place.namespace)).find(
      ({ name, ready }) => ready && name.startsWith(`anomaly-detection-${component}-`),
    )

  const streamOf = async (component: string) => {
    const pod = (await readyPod(component))?.name ?? ''
    return streamStatusSchema.parse(
      await askPod({ namespace: place.namespace, pod, port: 8000, path: streamStatusPath }),
    )
  }

  /** Sends malformed messages. Moving them to the dead-letter topic takes longer than producing them. */
  const sendBacklog = () =>
    kafkaTool(
      place.namespace,
      'org.apache.kafka.tools.ProducerPerformance',
      ...['--topic', 'blockchain-transactions', '--num-records', '200000', '--record-size', '100'],
      ...['--throughput', '-1', '--producer-props', 'bootstrap.servers=localhost:9092'],
    )

  test.each(['consumer', 'api'])('reads from Kafka in both groups, as its %s reports', async (component) => {
    const sources = [{ kind: 'kafka', phase: 'reading', lagMessages: 0, rulesLagMessages: 0 }]
    await expect.poll(() => streamOf(component), scheduled).toMatchObject({ sources })
  })

  test('is only reachable through its ingress', async () => {
    const { namespace } = place
    const body = transaction(0)
    expect(await askEntryUntilThere({ namespace, host, path: '/api/v1/predict', body, login })).toMatchObject({
      hash: body.hash,
    })
    await using outside = await stranger()
    for (const [component, port] of [
      ['api', 8000],
      ['redis', 6379],
      ['kafka', 9092],
    ] as const) {
      const pod = await readyPod(component)
      expect(await outside.connect(pod?.ip, port)).toBe('timeout')
    }
  })

  test('gets another consumer for a backlog, which shares the scoring while the rules stay', async () => {
    const { namespace } = place
    const autoscaler = (path: string) =>
      kubectl(namespace, 'get', 'hpa', 'anomaly-detection-consumer', `--output=jsonpath={${path}}`)
    await expect.poll(() => autoscaler('.status.currentMetrics'), scheduled).toContain('kafka_consumer_lag')
    expect(await autoscaler('.status.desiredReplicas')).toBe('1')
    const first = (await readyPod('consumer'))?.name
    const desiredWithBacklog = async () => {
      if (((await streamOf('api')).sources[0]?.lagMessages ?? 0) < 50_000) await sendBacklog()
      return autoscaler('.status.desiredReplicas')
    }
    await expect.poll(desiredWithBacklog, { ...scheduled, interval: 5_000 }).toBe('2')

    const shares = async () => {
      const running = (await streamOf('api')).consumers?.running ?? []
      const described = running.map(async (pod) => {
        const metrics = String(await askPod({ namespace, pod, port: 8000, path: '/api/metrics' }))
        const count = (name: string) => metrics.split('\n').filter((line) => line.startsWith(`${name}{`)).length
        return `${pod === first ? 'first' : 'new'}: scoring ${count('kafka_consumer_lag')}, rules ${count('kafka_rules_lag')}`
      })
      return (await Promise.all(described)).sort()
    }
    await expect.poll(shares, scheduled).toEqual(['first: scoring 4, rules 8', 'new: scoring 4, rules 0'])
    expect((await place.run('status')).stdout).toMatch(/topic blockchain-transactions: scoring is \d+ messages behind/)
  })

  test('is diagnosed when it loses its cache, when the cache has no hits, and when it falls behind', {
    tags: 'rare',
  }, async () => {
    const transactions = Array.from({ length: 400 }, (_, index) => transaction(index + 1))
    const address = await entryAddress(place.namespace)
    const { status } = await askIngress({ address, host, path: '/api/v1/predict/batch', body: { transactions }, login })
    expect(status).toBe(200)
    await kubectl(place.namespace, 'scale', 'statefulset', 'anomaly-detection-redis', '--replicas=0')
    // New consumers cannot load the history, so the rules stay behind.
    const consumers = (await podsOf(place.namespace)).filter(({ name }) =>
      name.startsWith('anomaly-detection-consumer-'),
    )
    await kubectl(place.namespace, 'delete', 'pod', '--ignore-not-found', ...consumers.map(({ name }) => name))
    await sendBacklog()
    const causes = async () => {
      const { stdout } = await place.run('diagnose', '--json')
      return (JSON.parse(stdout).symptoms as { cause: string }[]).map(({ cause }) => cause)
    }
    await expect.poll(causes, scheduled).toEqual(expect.arrayContaining(['cache-lost', 'hit-rate-low', 'consumer-lag']))
  })
})
