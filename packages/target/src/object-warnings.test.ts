import { expect, test } from 'vitest'
import { danglingIngresses, droppedRoutes } from './object-warnings.ts'

function chart(version: number) {
  const body = { kind: 'Ingress', metadata: { labels: { version } } }
  return [
    { id: 'networking.k8s.io/v1/Ingress/shop', component: 'shop', phase: 'application', needs: [], digest: '', body },
  ] as const
}

test('a dropped Ingress gets a warning, and a new version of the chart none', () => {
  expect(droppedRoutes(chart(1), [])).toEqual([expect.stringContaining('no longer part')])
  expect(droppedRoutes(chart(1), chart(2))).toEqual([])
})

test('a deleted Service or Secret gets a warning only if an Ingress still names it', () => {
  const [ingress] = chart(1)
  const rules = [{ http: { paths: [{ backend: { service: { name: 'web' } } }] } }]
  const removed = ['v1/Service/web', 'v1/Secret/web', 'v1/Secret/tls'].map((id) => ({ ...ingress, id }))
  const warningsWith = (spec: object) => danglingIngresses(removed, [{ ...ingress, body: { spec } }])
  expect(warningsWith({ rules, tls: [{ secretName: 'tls' }] })).toEqual([
    expect.stringContaining('Service web will be deleted although Ingress shop'),
    expect.stringContaining('Secret tls will be deleted'),
  ])
  expect(warningsWith({ rules: null, tls: null })).toEqual([])
})

test('a renamed Ingress gets a warning only if its rules change too', () => {
  const [ingress] = chart(1)
  const named = (suffix: string, host: string) => [
    { ...ingress, id: ingress.id + suffix, body: { spec: { rules: [{ host }] } } },
  ]
  expect(droppedRoutes(named('', 'shop.test'), named('-new', 'shop.test'))).toEqual([])
  expect(droppedRoutes(named('', 'shop.test'), named('-new', 'other.test'))).toHaveLength(1)
})
