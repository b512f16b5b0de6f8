import { once } from 'node:events'
import { createServer } from 'node:http'
import { expect, test } from 'vitest'
import { MemoryApi } from '../../testing/memory-api.ts'
import { stackLabel } from '../api/ownership.ts'
import { askBackend, backendState } from './route-backends.ts'

/** Creates a Service `web` in two namespaces. The stack's own is scaled to zero. */
function twoServices() {
  const api = new MemoryApi()
  const labels = { app: 'web' }
  for (const namespace of ['shops', 'shared'])
    api.create(`/api/v1/namespaces/${namespace}/services`, {
      metadata: { name: 'web' },
      spec: { selector: labels, ports: [{ port: 80 }] },
    })
  api.create('/apis/apps/v1/namespaces/shops/deployments', {
    kind: 'Deployment',
    metadata: { name: 'web', labels: { [stackLabel]: 'shop' } },
    spec: { replicas: 0, template: { metadata: { labels } } },
  })
  return { api, scope: { connection: api.connect(), namespace: 'shops', stack: 'shop', isWatcher: true } }
}

const own = { name: 'web', port: 80 }
const foreign = { ...own, namespace: 'shared' }

test('does not judge a backend in another namespace by the workloads of the stack', async ({ signal }) => {
  const { scope } = twoServices()
  expect(await backendState(scope, own, signal)).toEqual({ kind: 'scaled-to-zero' })
  expect(await backendState(scope, foreign, signal)).toMatchObject({ kind: 'empty' })
})

test.for([
  [{ name: 'absent', port: 80 }, 'missing'],
  [{ name: 'ssl-redirect', port: 'use-annotation' }, 'present'],
  [{ name: 'remote', port: 80, kind: 'ServiceImport' }, 'present'],
] as const)('without a Service, the backend %j is %s', async ([backend, kind], { signal }) => {
  expect(await backendState(twoServices().scope, backend, signal)).toMatchObject({ kind })
})

test('queries a pod in the namespace of the backend', async ({ signal }) => {
  await using pod = createServer((_, response) => response.writeHead(204).end()).listen(0, '127.0.0.1')
  await once(pod, 'listening')
  const { api, scope } = twoServices()
  api.create('/apis/discovery.k8s.io/v1/namespaces/shared/endpointslices', {
    metadata: { name: 'web-1', labels: { 'kubernetes.io/service-name': 'web' } },
    endpoints: [{ addresses: ['127.0.0.1'], targetRef: { name: 'web-0', uid: 'one' } }],
    ports: [{ port: Object(pod.address()).port }],
  })
  expect(await backendState(scope, foreign, signal)).toEqual({ kind: 'present' })
  const request = { method: 'GET', path: '/' } as const
  expect(await askBackend(scope, { backend: foreign, request }, signal)).toMatchObject([{ status: 204 }])
  expect(await askBackend(scope, { backend: own, request }, signal)).toEqual([])
})
