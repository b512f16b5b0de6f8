import { renderStack } from '@windlass/render/render-stack'
import { stackSchema } from '@windlass/stack/stack'
import { electsMasterAnnotation, followsPasswordAnnotation } from '@windlass/target/pod-traits'
import { expect, test } from 'vitest'
import { outdatedWorkloads } from './outdated-workloads.ts'

const copies = { to: 's3:https://s3.example.com/copies', password: { from: 'env', variable: 'PASSWORD' } }
const stack = stackSchema.parse({
  name: 'shop',
  environment: 'test',
  cluster: 'eu',
  failover: { active: 'eu' },
  target: { kubernetes: { context: 'eu', namespace: 'shop' } },
  preflight: {},
  components: {
    node: { kind: 'chain', image: 'registry.example.com/windlass-node:0.7.0-0123456789abcdef-amd64' },
    plain: { kind: 'cache' },
    replicated: { kind: 'cache', replicas: 3 },
    db: { kind: 'database', image: 'db:1', ports: { sql: 5432 }, backup: { method: 'copy', copies } },
  },
})

test.each([
  ['the image of 0.6.0', ':0.7.0-', ':0.6.0-', ['node']],
  ['no election of a master', electsMasterAnnotation, 'other', ['replicated']],
  ['no handling of a new password', followsPasswordAnnotation, 'other', ['plain']],
  ['a guard that cannot tell a missing repository', 'no_repository', '', ['db']],
])('a workload with %s is outdated until it is updated', async (_, present, earlier, names) => {
  const rendered = JSON.parse(JSON.stringify(await renderStack(stack)).replaceAll(present, earlier))
  const outdatedAfter = async (updated: readonly string[]) =>
    outdatedWorkloads({
      description: stack,
      rendered: await renderStack(stack, { description: stack, rendered, updated }),
    })
  expect(await outdatedAfter([])).toEqual(names)
  expect(await outdatedAfter(names)).toEqual([])
})
