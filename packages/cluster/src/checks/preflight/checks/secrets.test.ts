import type { Rendered } from '@windlass/target/resource'
import { expect, test } from 'vitest'
import { MemoryApi } from '../../../../testing/memory-api.ts'
import { ClusterFacts } from '../preflight-check.ts'
import { checkSecrets } from './secrets.ts'

test('a Secret that the user may not read hides no other that is missing', async () => {
  const connection = new MemoryApi().connect()
  const request: typeof connection.request = async (asked) =>
    asked.path.endsWith('/hidden')
      ? { status: 403, body: {}, warnings: [], serverTimeMs: 0 }
      : connection.request(asked)
  const scope = { connection: { ...connection, request }, namespace: 'shop', stack: 'shop' }
  const env = ['hidden', 'missing'].map((name) => ({ name, valueFrom: { secretKeyRef: { name, key: 'password' } } }))
  const spec = { template: { spec: { containers: [{ name: 'main', env }] } } }
  const body = { kind: 'Deployment', metadata: { name: 'api' }, spec }
  const { state, detail } = await checkSecrets(
    new ClusterFacts(scope, new AbortController().signal),
    { resources: [{ id: 'apps/v1/Deployment/api', component: 'api', body }] } as unknown as Rendered,
    { environment: {}, readFile: async () => Buffer.of() },
  )
  expect(state).toBe('fail')
  expect(detail).toBe(
    'You may not read the Secret hidden, so its content was not checked.\nThe Secret missing is not in the namespace shop.',
  )
})
