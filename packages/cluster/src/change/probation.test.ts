import type { Observation } from '@windlass/target/observation'
import type { Resource } from '@windlass/target/resource'
import { expect, onTestFinished, test } from 'vitest'
import { MemoryApi } from '../../testing/memory-api.ts'
import type { LiveObject } from '../api/live/live-object.ts'
import { fieldManager, holdAnnotation } from '../api/ownership.ts'
import { ClusterProbation } from './probation.ts'

const deployments = '/apis/apps/v1/namespaces/tested/deployments'
const { signal } = new AbortController()
const api: Resource = {
  id: 'apps/v1/Deployment/api',
  component: 'api',
  phase: 'core',
  needs: [],
  digest: 'new',
  body: { kind: 'Deployment', spec: {} },
}
const held = {
  metadata: { name: 'api', annotations: { [holdAnnotation]: 'new' } },
  spec: { minReadySeconds: 30 },
} as unknown as LiveObject

/** Begins the hold of a Deployment whose new pod has been ready for 15 s. */
async function heldDeployment() {
  const server = new MemoryApi()
  server.create(deployments, held)
  const managedFields = [{ manager: fieldManager, fieldsV1: { 'f:spec': { 'f:minReadySeconds': {} } } }]
  for (const { metadata } of server.objects.values()) metadata['managedFields'] = managedFields
  const patches: unknown[] = []
  const connection = server.connect(async (_, { method, body }) => {
    if (method === 'PATCH') patches.push(body?.content)
    return undefined
  })
  const replicas = [{ digest: 'new', readiness: { state: 'ready', sinceMs: 0 } }]
  const observation = { atMs: 15_000, resources: [{ id: api.id, replicas }] } as unknown as Observation
  const probation = new ClusterProbation({ connection, namespace: 'tested', stack: 'shop' }, async () => observation)
  onTestFinished(() => probation[Symbol.dispose]())
  await probation.begin(api)
  return { server, probation, patches }
}

test('the hold outlasts the apply of its own revision, and is extended ahead of the new pod', async () => {
  const { probation, patches } = await heldDeployment()
  probation.applied(api)
  expect(probation.holds(api)).toBe(true)
  await expect.poll(() => patches[0]).toEqual({ metadata: { resourceVersion: '1' }, spec: { minReadySeconds: 45 } })
})

test('the apply of another revision ends the hold', async () => {
  const { probation } = await heldDeployment()
  probation.applied({ ...api, digest: 'old' })
  expect(probation.holds(api)).toBe(false)
})

test('the end of a hold restores the Deployment', async () => {
  const { probation, patches } = await heldDeployment()
  await probation.end(api, signal)
  const annotations = { [holdAnnotation]: null }
  expect(patches).toEqual([{ metadata: { annotations }, spec: { minReadySeconds: 0 } }])
  expect(probation.holds(api)).toBe(false)
})

test('a Deployment that is gone needs no restoring', async () => {
  const { server, probation, patches } = await heldDeployment()
  server.objects.clear()
  await probation.end(api, signal)
  expect(patches).toEqual([])
})
