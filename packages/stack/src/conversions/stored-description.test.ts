import { expect, test } from 'vitest'
import { stackSchema } from '../stack.ts'
import { currentDescription } from './stored-description.ts'

const read = (stored: object) => stackSchema.parse(currentDescription(stored))

function description(config: object) {
  const detector = { kind: 'detector', sources: [{ kind: 'blocks', path: 'mainnet-sample' }], config }
  return { name: 'shop', environment: 'local', target: 'local', preflight: {}, components: { detector } }
}

test('a stored `onlineForest` is dropped', () => {
  const { components } = read(description({ alertsPerDay: 7, onlineForest: 'shadow' }))
  expect(components).toEqual(read(description({ alertsPerDay: 7 })).components)
  expect(components['detector']).toMatchObject({ replicas: 1, config: { alertsPerDay: 7 } })
})

test.each([
  [{}, 'shop-kafka-kafka-bootstrap:9192'],
  [{ formerName: 'queue' }, 'shop-queue-kafka-bootstrap:9192'],
])('a stored Kafka of Strimzi with %j opens as an external one at %s', (settings, address) => {
  const topics = { orders: { partitions: 8, retentionHours: 168 } }
  const kafka = { kind: 'broker', form: 'strimzi', bootstrap: [], ports: { kafka: 9192, controller: 9093 }, topics }
  const { components } = read({
    name: 'shop',
    environment: 'staging',
    target: { kubernetes: { context: 'own', namespace: 'shop' } },
    preflight: {},
    components: { kafka: { ...kafka, ...settings }, own: { kind: 'broker' } },
  })
  expect(components).toMatchObject({
    kafka: { form: 'external', bootstrap: [address], topics },
    own: { form: 'brokers' },
  })
})

test('a stored time to stop counts as written, unless it is the default', () => {
  const database = (drainSeconds: number) => ({
    kind: 'database',
    image: 'db:1',
    ports: { sql: 5432 },
    pod: { drainSeconds },
  })
  const components = { slow: database(120), usual: database(30) }
  expect(read({ ...description({}), components }).localPods).toEqual({ slow: { drainSeconds: 120 } })
})

test('the summary for a watcher keeps its checks', () => {
  const checkedWorkloads = [{ name: 'api', checks: false }]
  expect(read({ checkedWorkloads })).toMatchObject({ components: {}, checkedWorkloads })
})
