import type { IngressRoute } from '@windlass/target/ingress-route'
import { expect, test } from 'vitest'
import { unclearedChecks } from '../verdict/failed-results.ts'
import type { CheckResult } from '../verdict/final-checks/final-check.ts'
import { urlOf } from './test-request.ts'

const urlAt = (host: string, port: number) =>
  urlOf({ host, isSecure: false, address: { host: '127.0.0.1', port } } as IngressRoute, '/graphql')

test.each([
  ['localhost', 8080, 'http://localhost:8080/graphql'],
  ['localhost', 80, 'http://localhost/graphql'],
  ['shop.example', 8080, 'http://shop.example/graphql'],
])('a route of %s on port %i is named %s', (host, port, url) => {
  expect(urlAt(host, port)).toBe(url)
})

test('a failed check that 0.4.0 stored without a port is cleared by a pass', () => {
  const stored = { name: 'http://localhost/graphql', what: 'it returns 500', isInherited: false }
  expect(unclearedChecks([stored], [{ state: 'passed', name: urlAt('localhost', 8080) } as CheckResult])).toEqual([])
})
