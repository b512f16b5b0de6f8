import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { type ExpectStatic, test } from 'vitest'
import { needsProgram } from '../support/harness/needs-program.ts'
import { Place } from '../support/harness/place.ts'

/** Its probe also reports an outside provider, which its pages do not need. `GET /crash` ends it. */
const program = `
http.createServer(({ url }, response) => {
  if (url === '/crash') return response.end(() => process.exit(1))
  response.writeHead(url === '/health' && fs.existsSync(process.env.OUTAGE) ? 503 : 200).end(String(process.pid))
}).listen(process.env.WINDLASS_HTTP_PORT, '127.0.0.1')
process.on('SIGTERM', () => process.exit())`

/** Starts a routed service, and crashes it during an outage of its provider. */
async function crashedDuringOutage(place: Place, settings: object, expect: ExpectStatic) {
  const { rpc, api, trafficMetrics } = place.ports
  const outage = join(place.directory, '.outage')
  const site = {
    kind: 'service',
    run: [process.execPath, '-e', program],
    files: ['windlass.yaml'],
    env: { OUTAGE: outage },
    ports: { http: rpc },
    probes: { ready: { port: 'http', path: '/health' } },
    ...settings,
  }
  const listen = { address: '127.0.0.1', http: api, https: trafficMetrics }
  const entry = { kind: 'ingress', host: 'localhost', listen, routes: [{ component: 'site', port: 'http' }] }
  place.write('windlass.yaml', JSON.stringify({ name: 'degraded', components: { site, entry } }))
  const get = (url: string) => fetch(url, { headers: { connection: 'close' } })
  const pid = async () => (await get(`http://127.0.0.1:${rpc}`)).text()
  await place.done(['up', '--detach'])
  const crashed = await pid()
  place.write('.outage', '')
  await get(`http://127.0.0.1:${rpc}/crash`)
  await expect.poll(pid).not.toBe(crashed)
  return { status: async () => (await get(`http://localhost:${api}`)).status, endOutage: () => rmSync(outage) }
}

test.concurrent('a service that is not ready after a crash gets its clients back', async (context) => {
  needsProgram(context, 'caddy')
  const { expect } = context
  await using place = await Place.make()
  const { status } = await crashedDuringOutage(place, {}, expect)
  await expect.poll(status).toBe(200)
  const { stdout } = await place.run(['health'])
  expect(stdout).toContain('503')
  expect(stdout).not.toContain('no clients')
})

test.concurrent('one that may be migrating keeps them waiting, and health and diagnose say so', async (context) => {
  needsProgram(context, 'caddy')
  const { expect } = context
  await using place = await Place.make()
  const { status, endOutage } = await crashedDuringOutage(place, { migrates: true }, expect)
  expect(await status()).toBe(502)
  for (const command of ['health', 'diagnose'])
    await expect
      .poll(async () => (await place.run([command])).stdout.replaceAll(/\s+/g, ' '))
      .toContain('it gets no clients until it is ready, because it is a node, signs, or may be migrating')
  endOutage()
  await expect.poll(status).toBe(200)
})
