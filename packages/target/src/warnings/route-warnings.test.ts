import { expect, test } from 'vitest'
import { changedRoutes, danglingIngresses, droppedRoutes } from './route-warnings.ts'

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

/** Returns a frontend at `/`, and an API with this route. */
function site({
  host = 'shop.test',
  path = '/api',
  pathType = 'Prefix',
  name = 'api',
  number = 80,
  ports = [80],
  portName = 'http',
}) {
  const [ingress] = chart(1)
  const frontend = { path: '/', backend: { service: { name: 'web', port: { number: 80 } } } }
  const rules = [
    { host: 'shop.test', http: { paths: [frontend] } },
    { host, http: { paths: [{ path, pathType, backend: { service: { name, port: { number } } } }] } },
  ]
  const services = ['web', name].map((one) => ({
    ...ingress,
    id: `v1/Service/${one}`,
    body: { spec: { ports: one === 'web' ? [{ port: 80 }] : ports.map((port) => ({ port, name: portName + port })) } },
  }))
  return [{ ...ingress, body: { spec: { rules } } }, ...services]
}

test.each([
  [{ path: '/apii' }, ['sends shop.test/api to the Service api any more']],
  [{ host: 'shopp.test' }, ['sends shop.test/api to the Service api any more']],
  [{ pathType: 'Exact' }, ['The paths below shop.test/api']],
  [{ name: 'renamed' }, ['may fail']],
  [{ number: 90 }, ['may fail']],
  [{ portName: 'web' }, ['may fail']],
  [{}, []],
  [{ name: 'web' }, []],
  [{ host: '*.test' }, []],
  [{ pathType: 'ImplementationSpecific' }, []],
])('a route that changes by %j gets the warnings %j', (change, warnings) => {
  expect(changedRoutes(site({}), site(change))).toEqual(warnings.map((text) => expect.stringContaining(text)))
})

test('a route may move to a port that exists, unless the same release removes the old one', () => {
  const before = site({ ports: [80, 90] })
  expect(changedRoutes(before, site({ ports: [80, 90], number: 90 }))).toEqual([])
  expect(changedRoutes(before, site({ ports: [90], number: 90 }))).toEqual([expect.stringContaining('may fail')])
})
