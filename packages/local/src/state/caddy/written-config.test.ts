import { expect, test } from 'vitest'
import { revisionOf } from '../desired-set.ts'
import { withAdditions, withoutAdditions } from './written-config.ts'

const routes = [
  {
    match: [{ host: ['shop.test'], path: ['/*'] }],
    handle: [{ handler: 'reverse_proxy', upstreams: [{ dial: '127.0.0.1:3000' }] }],
    terminal: true,
  },
  { handle: [{ handler: 'static_response', status_code: 404 }] },
]
const config = {
  admin: { disabled: true },
  apps: { http: { servers: { plain: { listen: [':80'], routes } } }, tls: {} },
}

test('the additions are made once, and the file is still known by the revision in its name', () => {
  const written = JSON.parse(JSON.stringify(withAdditions(config)))
  expect(written.apps.http.servers.plain.routes[0].handle[0]).toMatchObject({ defaults: ['shop.test/'] })
  expect(withAdditions(written)).toEqual(written)
  expect(revisionOf(withoutAdditions(written))).toBe(revisionOf(config))
})
