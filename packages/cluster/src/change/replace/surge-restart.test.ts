import type { IDeployment } from 'kubernetes-models/apps/v1'
import { expect, test } from 'vitest'
import { MemoryApi } from '../../../testing/memory-api.ts'
import type { Live } from '../../api/live/live-object.ts'
import type { LivePod } from '../../pods/stateful-set.ts'
import { restartWithSurge } from './surge-restart.ts'

const deployments = '/apis/apps/v1/namespaces/shop/deployments'
const pods = '/api/v1/namespaces/shop/pods'
const refusal = 'exceeded quota: full, requested: count/pods=1, used: count/pods=1, limited: count/pods=1'

test('a restart without room returns only once the controller has seen that it was taken back', async () => {
  const api = new MemoryApi()
  const labels = { app: 'api' }
  api.create(pods, { metadata: { name: 'api-old', labels } })
  api.create(deployments, {
    metadata: { name: 'api', generation: 3 },
    spec: { selector: { matchLabels: labels }, template: {} },
    status: { observedGeneration: 2, conditions: [{ reason: 'FailedCreate', message: refusal }] },
  })
  const deployment = () => api.objects.get(`${deployments}/api`) as unknown as Live<IDeployment>
  let patches = 0
  let readsAfterRevert = 0
  using connection = api.connect(async (_, { method, path }) => {
    if (method === 'PATCH') patches++
    else if (patches === 2 && path.startsWith(deployments) && ++readsAfterRevert === 2)
      Object.assign(deployment(), { status: { observedGeneration: 3 } })
    return undefined
  })
  const { signal } = new AbortController()
  const request = { connection, namespace: 'shop', name: 'api', restartBudget: 3, now: () => api.nowMs, signal }
  const pod = api.objects.get(`${pods}/api-old`) as unknown as LivePod

  expect(await restartWithSurge(request, deployment(), [pod])).toBe(false)
  expect(deployment().status?.observedGeneration).toBe(3)
})
