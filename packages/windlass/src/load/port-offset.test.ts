import { loadStack } from '@windlass/stack/load-stack'
import { type Stack, stackSchema } from '@windlass/stack/stack'
import type { Target } from '@windlass/target/target'
import { expect, test } from 'vitest'
import { withPortOffset } from './port-offset.ts'
import { stackFiles } from './text-file.ts'

const { signal } = new AbortController()
const movedBy100 = { records: { read: async () => 100 } } as unknown as Target

async function template(name: string): Promise<Stack> {
  const loaded = await loadStack({
    path: `${import.meta.dirname}/../../../../stacks/${name}.yaml`,
    ...stackFiles,
    signal,
  })
  if (!loaded.ok) throw new Error(`${name} is invalid`)
  return loaded.stack
}

test('the addresses of moved ports move in variables, arguments and configurations', async () => {
  const { components } = await withPortOffset(await template('programs-anomaly'), movedBy100, signal)
  expect(components).toMatchObject({
    kafka: {
      ports: { kafka: 9192, containers: 19192 },
      env: {
        KAFKA_ADVERTISED_LISTENERS:
          'PROGRAMS://localhost:9192,CONTAINERS://host.docker.internal:19192,BROKER://localhost:9094',
        KAFKA_LISTENERS: expect.stringContaining('PROGRAMS://:9092,CONTAINERS://:19092'),
      },
    },
    export: { args: expect.arrayContaining(['--output=kafka/host.docker.internal:19192']) },
    prometheus: {
      config: {
        scrape_configs: [
          { static_configs: [{ targets: ['host.docker.internal:9190'] }] },
          { static_configs: [{ targets: ['host.docker.internal:8100'] }] },
        ],
      },
    },
  })
})

test.each([
  ['http://127.0.0.1:8545/path', 'http://127.0.0.1:8645/path'],
  ['postgres://user@localhost:5432/shop', 'postgres://user@localhost:5532/shop'],
  ['localhost:54321', 'localhost:54321'],
  ['db.example.com:5432', 'db.example.com:5432'],
  ['not-localhost:5432', 'not-localhost:5432'],
  ['0.0.0.0:5432', '0.0.0.0:5432'],
])('%s becomes %s', async (written, moved) => {
  const stack = await template('programs')
  const web = { ...stack.components['web'], env: { ADDRESS: written } }
  const described = stackSchema.parse({ ...stack, components: { ...stack.components, web } })
  const { components } = await withPortOffset(described, movedBy100, signal)
  expect(components['web']).toMatchObject({ env: { ADDRESS: moved } })
})

test('the ports of a consensus client move with those of its node', async () => {
  const { components } = await withPortOffset(await template('ethereum'), movedBy100, signal)
  expect(components['node']).toMatchObject({ ports: { rpc: 8645 }, beacon: { ports: { engine: 8651, p2p: 9100 } } })
})
