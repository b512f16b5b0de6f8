import { streamStatusPath, streamStatusSchema } from '@windlass/contract/stream-status'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { askEntry, askEntryUntilThere, entryAddress } from './harness/ask-entry.ts'
import { CommandPlace } from './harness/command-place.ts'
import { askPod } from './harness/forwarded-port.ts'
import { kafkaTool, kubectl } from './harness/kubectl.ts'
import { podsOf } from './harness/pods.ts'
import { registryImage } from './harness/registry-image.ts'
import { stranger } from './harness/stranger.ts'

const host = 'anomalies.tested.example.com'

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
      stack: { file: 'anomaly.yaml' },
      images: {
        'builtin:detect': await registryImage('detector'),
        'redis:8.2': 'redis:7',
        'oliver006/redis_exporter:v1.80.0': 'redis:7',
      },
      overrides: { entry: { host }, monitoring: { enabled: false } },
    })
    await place.ends(0, 'deploy')
  })

  afterAll(() => place?.[Symbol.asyncDispose]())

  const readyPod = async (component: string) =>
    (await podsOf(place.namespace)).find(
      ({ name, ready }) => ready && name.startsWith(`anomaly-detection-${component}-`),
    )

  test('reads from Kafka', async () => {
    const pod = (await readyPod('consumer'))?.name ?? ''
    const status = async () => {
      const { sources } = streamStatusSchema.parse(
        await askPod({ namespace: place.namespace, pod, port: 8000, path: streamStatusPath }),
      )
      return sources.map(({ kind, phase }) => `${kind} ${phase}`)
    }
    await expect.poll(status, { timeout: 600_000 }).toContain('kafka reading')
  })

  test('is only reachable through its ingress', async () => {
    const { namespace } = place
    const body = transaction(0)
    expect(await askEntryUntilThere({ namespace, host, path: '/api/v1/predict', body })).toMatchObject({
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

  test('is diagnosed when it loses its cache, when the cache has no hits, and when it falls behind', {
    tags: 'rare',
  }, async () => {
    const transactions = Array.from({ length: 400 }, (_, index) => transaction(index + 1))
    const address = await entryAddress(place.namespace)
    const { status } = await askEntry({ address, host, path: '/api/v1/predict/batch', body: { transactions } })
    expect(status).toBe(200)
    await kubectl(place.namespace, 'scale', 'statefulset', 'anomaly-detection-redis', '--replicas=0')
    // These messages are malformed, and each is moved to the dead letter topic for a person to inspect: that takes
    // longer than producing them.
    await kafkaTool(
      place.namespace,
      'org.apache.kafka.tools.ProducerPerformance',
      ...['--topic', 'blockchain-transactions', '--num-records', '200000', '--record-size', '100'],
      ...['--throughput', '-1', '--producer-props', 'bootstrap.servers=localhost:9092'],
    )
    const causes = async () => {
      const { stdout } = await place.run('diagnose', '--json')
      return (JSON.parse(stdout).symptoms as { cause: string }[]).map(({ cause }) => cause)
    }
    await expect
      .poll(causes, { timeout: 600_000, interval: 2_000 })
      .toEqual(expect.arrayContaining(['cache-lost', 'hit-rate-low', 'consumer-lag']))
  })
})
