import { expect, test } from 'vitest'
import { MemoryApi } from '../../../testing/memory-api.ts'
import type { LiveObject } from '../../api/live/live-object.ts'
import { stackLabel } from '../../api/ownership.ts'
import { podNameLabel } from '../../pods/stateful-set.ts'
import { deleteAndWait, deleteDetached, deletePod, detachPods } from './delete-exactly.ts'

const pods = '/api/v1/namespaces/tested/pods'
const { signal } = new AbortController()

function namespace() {
  const api = new MemoryApi()
  const deletions: unknown[] = []
  const connection = api.connect(async (_, { method, body }) => {
    if (method === 'DELETE') deletions.push(body?.content)
    return undefined
  })
  const names = () => [...api.objects.values()].map(({ metadata }) => metadata.name)
  return { api, deletions, names, scope: { connection, namespace: 'tested', stack: 'shop', path: pods, signal } }
}

test.each([deletePod, deleteAndWait])('a namesake of the object is not deleted (%#)', async (remove) => {
  const { api, scope, names } = namespace()
  const podOf = (uid: string) => ({ metadata: { name: 'db-0', uid } }) as LiveObject
  api.create(pods, podOf('new'))
  await remove(scope, podOf('old'))
  expect(names()).toEqual(['db-0'])
  await remove(scope, podOf('new'))
  expect(names()).toEqual([])
})

test('only a StatefulSet of the stack is detached from its pods', async () => {
  const { api, scope, names, deletions } = namespace()
  const served = {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    plural: 'statefulsets',
    namespaced: true,
    hasStatus: true,
  }
  const sets = { own: { [stackLabel]: 'shop' }, foreign: { [stackLabel]: 'other' }, bare: undefined }
  for (const [name, labels] of Object.entries(sets))
    api.create('/apis/apps/v1/namespaces/tested/statefulsets', { metadata: { name, labels } })
  for (const name of [...Object.keys(sets), 'missing']) await detachPods(scope, { served, name, signal })
  expect(names()).toEqual(['foreign', 'bare'])
  expect(deletions).toMatchObject([{ propagationPolicy: 'Orphan' }])
})

test('only the pods that this StatefulSet has left behind are deleted', async () => {
  const { api, scope, names } = namespace()
  for (const [name, ownerReferences] of Object.entries({ 'db-0': [], 'db-1': [{ uid: 'set' }], 'cache-0': [] }))
    api.create(pods, { metadata: { name, ownerReferences, labels: { [podNameLabel]: name } } })
  await deleteDetached(scope, { name: 'db', signal })
  expect(names()).toEqual(['db-1', 'cache-0'])
})
