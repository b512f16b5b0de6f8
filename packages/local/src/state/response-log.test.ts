import { expect, test } from 'vitest'
import { revisionOf } from './desired-set.ts'
import { withoutResponseLog, withResponseLog } from './response-log.ts'

const routes = [
  { match: [{ host: ['shop.test'], path: ['/*'] }], handle: [{ handler: 'reverse_proxy' }], terminal: true },
  { handle: [{ handler: 'static_response', status_code: 404 }] },
]
const config = {
  admin: { disabled: true },
  apps: { http: { servers: { plain: { listen: [':80'], routes } } }, tls: {} },
}

test('the log is added once, and the file is still known by the revision in its name', () => {
  const written = JSON.parse(JSON.stringify(withResponseLog(config)))
  expect(written.apps.http.servers.plain.routes[0].handle[0]).toMatchObject({ defaults: ['shop.test/'] })
  expect(withResponseLog(written)).toEqual(written)
  expect(revisionOf(withoutResponseLog(written))).toBe(revisionOf(config))
})
