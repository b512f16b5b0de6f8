import { expect, test } from 'vitest'
import { missingKinds } from './missing-kinds.ts'

test('kinds are missing that neither the cluster nor a definition in the release defines', async () => {
  const definition = {
    spec: { group: 'example.com', names: { kind: 'Widget' }, versions: [{ name: 'v1' }, { name: 'v2' }] },
  }
  const resources = [
    { id: 'v1/Service/web', component: 'web', body: {} },
    { id: 'apiextensions.k8s.io/v1/CustomResourceDefinition/widgets.example.com', component: 'own', body: definition },
    { id: 'example.com/v2/Widget/one', component: 'web', body: {} },
    { id: 'example.com/v3/Widget/two', component: 'web', body: {} },
    { id: 'traefik.io/v1alpha1/Middleware/one', component: 'entry', body: {} },
    { id: 'traefik.io/v1alpha1/Middleware/two', component: 'other', body: {} },
  ]
  const kinds = {
    async find({ apiVersion, kind }: { readonly apiVersion: string; readonly kind: string }) {
      if (!['v1', 'apiextensions.k8s.io/v1'].includes(apiVersion)) return undefined
      return { apiVersion, kind, plural: '', namespaced: true, hasStatus: false }
    },
  }
  expect(await missingKinds(resources, kinds, new AbortController().signal)).toEqual([
    { apiVersion: 'example.com/v3', kind: 'Widget', component: 'web', provider: undefined },
    { apiVersion: 'traefik.io/v1alpha1', kind: 'Middleware', component: 'entry', provider: 'Traefik' },
  ])
})

test.each([
  [{ serviceAccountName: 'operator' }, true],
  [{}, undefined],
])('beside pods with %j, an unknown kind may arrive: %s', async (spec, mayArrive) => {
  const resources = [
    { id: 'example.com/v1/Widget/one', component: 'web', body: {} },
    { id: 'apps/v1/Deployment/one', component: 'web', body: { spec: { template: { spec } } } },
  ]
  const served = { apiVersion: 'apps/v1', kind: 'Deployment', plural: 'deployments', namespaced: true, hasStatus: true }
  const find = async ({ kind }: { kind: string }) => (kind === served.kind ? served : undefined)
  const missing = await missingKinds(resources, { find }, new AbortController().signal)
  expect(missing.map((one) => one.mayArrive)).toEqual([mayArrive])
})
