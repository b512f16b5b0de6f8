import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { freePortRange } from '../../../packages/interfaces/testing/free-ports.ts'
import { shopClient } from '../../support/fixtures/shop-site.ts'
import { needsProgram } from '../../support/harness/needs-program.ts'
import { Place } from '../../support/harness/place.ts'

/** The replica on the port `HELD_PORT` says that it is starting, and listens only once the test allows that. */
const server = `const { WINDLASS_HTTP_PORT: port, HELD_PORT, SIGNALS } = process.env
if (port === HELD_PORT) fs.writeFileSync(SIGNALS + '/starting', '')
const wait = setInterval(() => {
  if (port === HELD_PORT && !fs.existsSync(SIGNALS + '/allowed')) return
  clearInterval(wait)
  http.createServer((_, reply) => reply.end()).listen(port, '127.0.0.1')
}, 50)`

test('a second replica serves while the first is replaced in the same release', async (context) => {
  needsProgram(context, 'caddy')
  await using place = await Place.make()
  const [host, http] = ['shop.example.test', await freePortRange(11)]
  const listen = { address: '127.0.0.1', http: place.ports.api, https: place.ports.metrics }
  const entry = { kind: 'ingress', host, listen, routes: [{ component: 'web', port: 'http' }] }
  const write = (settings: object) => {
    const web = { kind: 'service', run: [process.execPath, '-e', server], files: [], ports: { http }, ...settings }
    place.write('windlass.yaml', JSON.stringify({ name: 'shop', components: { web, entry } }))
  }
  write({})
  await place.done(['up', '--detach'])

  write({ replicas: 2, env: { HELD_PORT: String(http), SIGNALS: place.directory } })
  const deployed = place.run(['deploy'])
  await expect.poll(() => existsSync(join(place.directory, 'starting'))).toBe(true)
  expect.soft(await shopClient(`http://127.0.0.1:${listen.http}`, host).status()).toBe(200)
  place.write('allowed', '')
  expect(await deployed).toMatchObject({ exitCode: 0 })
})
