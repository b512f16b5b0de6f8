import { detectorConfigSchema } from '@windlass/detect/schemas/detector-config'
import { loadStack } from '@windlass/stack/load-stack'
import { expect, test } from 'vitest'
import { renderProcesses } from './render-processes.ts'

const secret = (variable: string) => ({ from: 'env', variable })
const load = (components: object) =>
  loadStack({ path: '/stack.yaml', readFile: async () => JSON.stringify({ name: 'watch', components }) })

test('a detector on one machine reads an existing Kafka, and nodes whose addresses are all secret', async () => {
  const loaded = await load({
    kafka: {
      kind: 'broker',
      form: 'external',
      bootstrap: ['kafka.example.com:9094'],
      tls: true,
      username: 'reader',
      password: secret('KAFKA_PASSWORD'),
    },
    detector: {
      kind: 'detector',
      secrets: { first: secret('FIRST'), second: secret('SECOND') },
      sources: [
        { kind: 'kafka', component: 'kafka' },
        { kind: 'external-node', urlSecret: ['first', 'second'], chainId: 1 },
      ],
    },
  })
  if (!loaded.ok) return expect(loaded.problems).toEqual([])
  expect(loaded.warnings).toEqual([])
  const { resources } = renderProcesses(loaded)
  expect(resources).toMatchObject([{ component: 'detector', needs: [] }])
  const body = Object(resources[0]?.body)
  expect(JSON.stringify(body)).toContain('"variable":"KAFKA_PASSWORD"')
  expect(detectorConfigSchema.parse({ ...body.config, name: 'detector', dataDir: '.' }).sources).toMatchObject([
    { brokers: ['kafka.example.com:9094'], tls: {}, sasl: { passwordFile: '$BROKER_KAFKA_PASSWORD_FILE' } },
    { urlFile: '$FIRST_FILE', moreUrls: [{ urlFile: '$SECOND_FILE' }], chainId: 1 },
  ])
})

test.each([
  [[{ component: 'detector' }], 'there is no monitor `valut`'],
  [[], 'chooses alerts, but the watcher reads none'],
])('a receiver that would stay silent is refused', async (alerts, message) => {
  const loaded = await load({
    detector: {
      kind: 'detector',
      sources: [{ kind: 'blocks', path: 'mainnet-sample' }],
      config: { monitors: [{ name: 'vault', address: `0x${'1'.repeat(40)}` }] },
    },
    watcher: {
      kind: 'watcher',
      alerts,
      notify: [{ kind: 'slack', url: secret('SLACK'), only: [{ monitors: ['valut'] }] }],
    },
  })
  expect(loaded).toMatchObject({ ok: false, problems: [{ message }] })
})

test.each([
  [undefined, {}, ['chooses alerts about strangers, but the watcher reads none']],
  [undefined, { ownAddresses: [{ name: 'wallet', address: `0x${'1'.repeat(40)}` }] }, []],
  [[{ component: 'detector' }], {}, []],
])(
  'a rule for a kind of attack, with alerts %j and a detector with %j, has the errors %j',
  async (alerts, config, errors) => {
    const loaded = await load({
      detector: { kind: 'detector', sources: [{ kind: 'external-node', urls: ['http://node.invalid'] }], config },
      watcher: {
        kind: 'watcher',
        alerts,
        notify: [{ kind: 'slack', url: secret('SLACK'), only: [{ types: ['token-drain'] }] }],
      },
    })
    expect(loaded.ok ? [] : loaded.problems.map(({ message }) => message)).toEqual(errors)
  },
)
