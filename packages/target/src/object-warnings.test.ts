import { expect, test } from 'vitest'
import { untestedRoutes } from './object-warnings.ts'

function chart({ port = 80, host = 'shop.test', annotations = {}, labels = {} }) {
  const common = { component: 'shop', phase: 'application', needs: [], digest: '' } as const
  const ingress = { kind: 'Ingress', metadata: { annotations, labels }, spec: { rules: [{ host }] } }
  return [
    { ...common, id: 'v1/Service/shop', body: { kind: 'Service', metadata: { labels }, spec: { ports: [{ port }] } } },
    { ...common, id: 'networking.k8s.io/v1/Ingress/shop', body: ingress },
  ]
}

test.for([{ port: 8 }, { host: 'other.test' }, { annotations: { entrypoints: 'web' } }])(
  'the edit %j gets a warning, unless Windlass tests the route',
  (edit) => {
    const own = { labels: { 'app.kubernetes.io/managed-by': 'windlass' } }
    expect(untestedRoutes(chart({}), chart(edit))).toEqual([expect.stringContaining('Ingress shop may change')])
    expect(untestedRoutes(chart(own), chart({ ...own, ...edit }))).toEqual([])
  },
)

test('a dropped Ingress gets a warning, and a new version of the chart none', () => {
  expect(untestedRoutes(chart({}), chart({}).slice(0, 1))).toEqual([expect.stringContaining('no longer part')])
  expect(untestedRoutes(chart({}), chart({ labels: { version: '2' } }))).toEqual([])
})
