import type { Resource } from '@windlass/target/resource'
import { expect, onTestFinished, test } from 'vitest'
import { MemoryApi } from '../../testing/memory-api.ts'
import { refusal } from '../api/connection/refusal.ts'
import type { ApiRequest } from '../api/connection.ts'
import { SharedInformers } from '../api/live/shared-informers.ts'
import { testPodLabel } from '../api/ownership.ts'
import { ClusterTestPods } from './cluster-test-pods.ts'

const podsPath = '/api/v1/namespaces/tested/pods'
const servicesPath = '/api/v1/namespaces/tested/services'
const deploymentsPath = '/apis/apps/v1/namespaces/tested/deployments'
const { signal } = new AbortController()

const deploymentOf = (image: string) => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name: 'api' },
  spec: { template: { metadata: { labels: { app: 'api' } }, spec: { containers: [{ name: 'api', image }] } } },
})
const resource: Resource = {
  id: 'apps/v1/Deployment/api',
  component: 'api',
  phase: 'core',
  needs: [],
  digest: 'new',
  body: deploymentOf('api:2'),
}
const refused = (message: string, status = 403) =>
  refusal({ status, body: { kind: 'Status', message }, what: 'a request' })
const noRoom = refused('exceeded quota: pods')

/** Runs version 1 of a Deployment. `errorOf` chooses the requests that the API server refuses. */
function namespace(errorOf: (request: ApiRequest) => Error | undefined = () => undefined) {
  const api = new MemoryApi()
  api.create(deploymentsPath, deploymentOf('api:1'))
  const dryRuns: unknown[] = []
  const connection = api.connect()
  onTestFinished(() => connection[Symbol.dispose]())
  const send = connection.request
  connection.request = async (request) => {
    const error = errorOf(request)
    if (error) throw error
    if (request.query?.['dryRun'] === undefined) return send(request)
    dryRuns.push(request.body?.content)
    return { status: 200, body: request.body?.content, warnings: [], serverTimeMs: api.nowMs }
  }
  const scope = { connection, namespace: 'tested', stack: 'shop' }
  const testPods = new ClusterTestPods(scope, new SharedInformers(connection))
  return {
    api,
    connection,
    testPods,
    dryRuns,
    start: () => testPods.start({ resource, takes: [], lifetimeMs: 60_000, signal }),
    pods: () => [...api.objects].flatMap(([path, pod]) => (path.startsWith(podsPath) ? pod : [])),
  }
}

test('a test pod runs the next template, and its removal checks that a successor has room', async () => {
  const { api, testPods, start, pods, dryRuns } = namespace()
  api.create(servicesPath, { metadata: { name: 'api' }, spec: { selector: { app: 'api' } } })
  api.create(servicesPath, {
    metadata: { name: 'db' },
    spec: { selector: { app: 'db' }, publishNotReadyAddresses: true },
  })
  const started = await start()
  expect(pods()).toMatchObject([{ spec: { containers: [{ image: 'api:2' }] } }])
  const name = pods()[0]?.metadata.name ?? ''
  expect(started).toEqual({ state: 'started', name })
  await testPods.remove({ name, signal })
  expect(pods()).toEqual([])
  expect(dryRuns.at(-1)).toMatchObject({ kind: 'Pod', metadata: { name } })
})

test('a successor does not wait for the deletion of a test pod whose containers have ended', async () => {
  const { api, connection, testPods, pods } = namespace()
  const deletionTimestamp = new Date(api.nowMs + 30_000).toISOString()
  api.create(podsPath, { metadata: { name: 'test', deletionTimestamp }, status: { phase: 'Succeeded' } })
  // The kubelet has yet to clean up.
  const send = connection.request
  connection.request = async (request) =>
    request.method === 'DELETE' ? { status: 200, body: {}, warnings: [], serverTimeMs: api.nowMs } : send(request)
  await testPods.remove({ name: 'test', signal })
  expect(pods()).toHaveLength(1)
})

test('no test pod starts if a Service would send it clients', async () => {
  const { api, start, pods } = namespace()
  api.create(servicesPath, {
    metadata: { name: 'all' },
    spec: { selector: { app: 'api' }, publishNotReadyAddresses: true },
  })
  expect(await start()).toEqual({ state: 'refused', reason: 'the Service all publishes unready pods' })
  expect(pods()).toEqual([])
})

test('no test pod starts if the Deployment is gone, or its next version is refused', async () => {
  const gone = namespace()
  gone.api.objects.clear()
  const denied = namespace(({ method }) => (method === 'PATCH' ? refused('a policy denied the request') : undefined))
  for (const { start } of [gone, denied])
    expect(await start()).toEqual({ state: 'refused', reason: 'its next pod template is not known yet' })
})

test.each([
  ['no-room', 'the quota has no room for it', noRoom],
  ['refused', 'this account may not create pods', refused('User "ci" cannot create resource "pods"')],
  [
    'refused',
    'the cluster refuses it (policy.example denied the request)',
    refused('policy.example denied the request.'),
  ],
])('a refusal of the pod is a result: %s, because %s', async (state, reason, error) => {
  const { start } = namespace(({ method }) => (method === 'POST' ? error : undefined))
  expect(await start()).toEqual({ state, reason })
})

test('an outage of the API server is no refusal', async () => {
  const { start } = namespace(({ method }) => (method === 'POST' ? refused('etcd is down', 500) : undefined))
  await expect(start()).rejects.toThrow('etcd is down')
})

test.each([
  ['waits for the room of a pod that is ending', 30_000, 'started'],
  ['does not wait for a pod whose end is overdue', -1_000, 'no-room'],
])('a test pod %s', async (_, endsInMs, state) => {
  let isFull = true
  const { api, connection, start } = namespace(({ method }) => (method === 'POST' && isFull ? noRoom : undefined))
  api.create(podsPath, { metadata: { name: 'old', deletionTimestamp: new Date(api.nowMs + endsInMs).toISOString() } })
  // The old pod ends once it has been seen, which is when its deadline is compared with the clock.
  const seen = Promise.withResolvers<void>()
  connection.now = () => {
    seen.resolve()
    return api.nowMs
  }
  const started = start()
  await seen.promise
  await connection.request({ method: 'DELETE', path: `${podsPath}/old`, signal })
  isFull = false
  expect(await started).toMatchObject({ state })
})

test('only the test pods of this stack are removed, except for those that are spared', async () => {
  const { api, testPods, start, pods } = namespace()
  api.create(podsPath, { metadata: { name: 'api-0' } })
  api.create(podsPath, { metadata: { name: 'foreign', labels: { [testPodLabel]: 'other' } } })
  await start()
  const { labels } = pods().at(-1)?.metadata ?? {}
  for (const name of ['left', 'spared']) api.create(podsPath, { metadata: { name, labels } })
  await testPods.removeAll({ findSpared: async () => ['spared'], signal })
  expect(pods().map(({ metadata }) => metadata.name)).toEqual(['api-0', 'foreign', 'spared'])
})
