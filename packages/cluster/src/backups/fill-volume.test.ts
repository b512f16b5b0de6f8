import type { IPersistentVolumeClaim, IPod } from 'kubernetes-models/v1'
import { expect, test } from 'vitest'
import { Killed, MemoryApi } from '../../testing/memory-api.ts'
import type { BackedUp } from './backed-up.ts'
import { fillVolume } from './fill-volume.ts'

const zone = 'topology.kubernetes.io/zone'
const matchExpressions = [{ key: 'disks', operator: 'Exists' as const }]
const nodeAffinity = { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [{ matchExpressions }] } }
const backedUp: BackedUp = {
  ...{ component: 'db', volume: 'data', setName: 'shop-db', replicas: 3, method: 'snapshot', companions: [] },
  set: { id: 'apps/v1/StatefulSet/shop-db', component: 'db', phase: 'core', needs: [], digest: '1', body: {} },
  claim: { labels: {}, spec: { resources: { requests: { storage: '500Mi' } } } },
  backup: { spec: { affinity: { nodeAffinity }, containers: [{ name: 'backup' }] } },
}

/** The claim and the pod that the restore of a snapshot creates in a cluster with three zones and no replicas. */
async function created({ ordinal = 0, size }: { readonly ordinal?: number; readonly size?: string | undefined }) {
  const api = new MemoryApi()
  for (const name of ['a', 'b', 'c']) api.create('/api/v1/nodes', { metadata: { name, labels: { [zone]: name } } })
  // No pod runs here, so the command ends once it has created one.
  using connection = api.connect(async (_, { method, path }) =>
    method === 'POST' && path.endsWith('/pods') ? 'killed-after' : undefined,
  )
  const backup = { claim: `data-shop-db-${ordinal}`, from: 'snapshot', id: 'taken', atMs: 0, size } as const
  const rendered = { resources: [], workloads: [] }
  const request = {
    rendered,
    component: 'db',
    backup,
    claim: 'restored',
    report() {},
    signal: new AbortController().signal,
  }
  await expect(fillVolume({ connection, namespace: 'shop', stack: 'shop' }, backedUp, request)).rejects.toThrow(Killed)
  const read = (plural: string): unknown => api.objects.get(`/api/v1/namespaces/shop/${plural}/restored`)
  return { claim: read('persistentvolumeclaims') as IPersistentVolumeClaim, pod: read('pods') as IPod }
}

test.each([
  ['1Gi', '1Gi'],
  ['64Mi', '500Mi'],
  ['0', '500Mi'],
  [undefined, '500Mi'],
])('a snapshot of size %s of a volume of 500Mi is restored with %s', async (size, storage) => {
  expect((await created({ size })).claim.spec?.resources?.requests).toEqual({ storage })
})

test('the volumes of lost replicas get the zones in turn, on nodes that the replicas may run on', async () => {
  for (const [ordinal, name] of ['a', 'b', 'c', 'a'].entries())
    expect((await created({ ordinal })).pod.spec?.affinity?.nodeAffinity).toMatchObject({
      ...nodeAffinity,
      preferredDuringSchedulingIgnoredDuringExecution: [
        { preference: { matchExpressions: [{ key: zone, values: [name] }] } },
      ],
    })
})
