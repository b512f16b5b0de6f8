import { expect, test } from 'vitest'
import { stackOf } from '../../packages/render/src/kubernetes/testing/stack-of.ts'
import { renderStack } from '../../packages/render/src/render-stack.ts'
import { clientsOf } from '../../packages/rollout/src/plan/data/data-clients.ts'

test('in a cluster, the clients of a database are those that use it directly or through a migration', async () => {
  const service = { kind: 'service', image: 'shop:1', ports: { http: 8080 } } as const
  const description = stackOf({
    db: { kind: 'database', image: 'db:1', ports: { sql: 5432 }, backup: { method: 'snapshot' } },
    migrate: { kind: 'job', image: 'shop:1', needs: ['db'], before: ['api'] },
    report: { kind: 'job', image: 'shop:1', needs: ['db'], schedule: '0 0 * * *' },
    api: service,
    indexer: { ...service, talksTo: ['db'] },
    relayer: { ...service, needs: ['db'], signs: true, replicas: 1 },
    page: { ...service, needs: ['api'] },
  })
  const clients = clientsOf({ description, rendered: await renderStack(description) }, 'apps/v1/StatefulSet/shop-db')
  expect(Object.fromEntries(clients.map(({ name, exemption = 'restarts' }) => [name, exemption]))).toEqual({
    api: 'restarts',
    indexer: 'restarts',
    report: 'restarts',
    relayer: 'it may sign',
  })
})
