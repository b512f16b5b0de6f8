import { expect, test } from 'vitest'
import { invalidStack } from '../problem.ts'
import { loadStack } from './load-stack.ts'
import { yamlSource } from './yaml-source.ts'

test('booleans in `env` keep their spelling, and stay booleans in other uses of their anchors', async () => {
  const text = `name: shop
components:
  api: &api
    kind: service
    run: [api]
    enabled: &on True
    env: &flags { A: true, B: FALSE, C: *on }
    config: { env: *flags }
  worker: { <<: *api, env: { <<: *flags, D: false } }
environments:
  local:
    target: local
    overrides: { components: { worker: { env: { A: False, B: null } } }, kinds: { service: { env: { E: TRUE } } } }
`
  const loaded = await loadStack({ path: 'windlass.yaml', readFile: async () => text })
  if (!loaded.ok) throw invalidStack(loaded.problems)
  const { api, worker } = loaded.stack.components
  expect(api).toHaveProperty('env', { A: 'true', B: 'FALSE', C: 'True', E: 'TRUE' })
  expect(api).toHaveProperty('config.env', { A: true, B: false, C: true })
  expect(worker).toHaveProperty('env', { A: 'False', C: 'True', D: 'false', E: 'TRUE' })
})

test.each([
  ['components.node.beacon.env.A', 'True'],
  ['components.api.pod.sidecars.proxy.env.A', 'True'],
  ['components.api.build.args.A', 'True'],
  ['environments.production.clusters.east.overrides.components.api.env.A', 'True'],
  ['components.chart.values.env.A', true],
  ['components.env.enabled', true],
])('True at %s is read as %j', (path, expected) => {
  const text = path.split('.').reduceRight((inner, key) => `{ ${key}: ${inner} }`, 'True')
  expect(yamlSource({ file: 'windlass.yaml', text }).value).toHaveProperty(path, expected)
})
