import { expect, test } from 'vitest'
import { type DeclaredRoute, routesOfHttpRoute, routesOfIngress } from './declared-routes.ts'

const urlOf = ({ isSecure, host, path }: DeclaredRoute) => `${isSecure ? 'https' : 'http'}://${host}${path}`
const backend = { service: { name: 'shop', port: { name: 'http' } } }
const rule = (host?: string, path = '/') => ({ host, http: { paths: [{ path, backend }] } })

test.each([
  [{ rules: [rule()], tls: [{}] }, ['http://192.0.2.1/']],
  [{ defaultBackend: backend }, ['http://192.0.2.1/']],
  [{ rules: [rule('a.test', '/api(/|$)(.*)'), rule('b.test', '/*')] }, ['http://a.test/api', 'http://b.test/']],
  [{ rules: [rule('a.test', '/v1.2/.*')] }, ['http://a.test/v1.2/']],
  [
    { rules: [rule('www.a.test'), rule('b.test')], tls: [{ hosts: ['*.a.test'] }] },
    ['https://www.a.test/', 'http://b.test/'],
  ],
])('the Ingress %j is requested at %j', (spec, urls) => {
  const ingress = { metadata: {}, spec, status: { loadBalancer: { ingress: [{ ip: '192.0.2.1' }] } } }
  expect(routesOfIngress(Object(ingress)).map(urlOf)).toEqual(urls)
})

test.each([
  ['web', ['http://www.a.test/', 'http://b.test/']],
  [undefined, ['https://www.a.test/', 'http://b.test/']],
])('an HTTPRoute with the section %j is requested at %j', (sectionName, urls) => {
  const listeners = [
    { name: 'web', protocol: 'HTTP' },
    { name: 'websecure', protocol: 'HTTPS', hostname: '*.a.test' },
  ]
  const spec = {
    parentRefs: [{ name: 'shared', sectionName }],
    hostnames: ['www.a.test', 'b.test'],
    rules: [{ backendRefs: [{ name: 'shop', port: 80 }] }],
  }
  expect(routesOfHttpRoute(Object({ spec }), Object({ metadata: {}, spec: { listeners } })).map(urlOf)).toEqual(urls)
})
