import { beforeEach, expect, test } from 'vitest'
import { nodeImage } from '../../support/edits/system.ts'
import { shopClient, shopProgram } from '../../support/fixtures/shop-site.ts'
import { engineOf, requireCompose } from '../../support/harness/docker-engine.ts'
import { needsProgram } from '../../support/harness/needs-program.ts'
import { Place } from '../../support/harness/place.ts'
import { programProject } from '../../support/harness/program-project.ts'

const host = 'shop.example.test'
const proxyProgram = `
require('node:http').createServer((request, response) => fetch('http://api:3000').then(
  ({ status }) => response.writeHead(status).end('shop'),
  () => response.writeHead(502).end('Bad Gateway'),
)).listen(8080)
process.on('SIGTERM', () => process.exit())`

/** Describes a project that keeps its own proxy in front of an API, which is built here. Neither has a health check. */
function shopAt(place: Place, ofApi: object = {}) {
  const listen = { address: '127.0.0.1', http: place.ports.api, https: place.ports.metrics }
  const entry = { kind: 'ingress', host, listen, routes: [{ component: 'shop', service: 'proxy', port: 8080 }] }
  place.write('windlass.yaml', JSON.stringify({ name: 'shop', components: { shop: { kind: 'compose' }, entry } }))
  const write = (version: number, port = 3000) => {
    place.write('api/Dockerfile', `FROM ${nodeImage}\nENV VERSION=${version} WINDLASS_HTTP_PORT=${port}\n`)
    const services = {
      api: { build: 'api', restart: 'always', command: ['node', '-e', shopProgram], ...ofApi },
      proxy: {
        image: nodeImage,
        restart: 'always',
        command: ['node', '-e', proxyProgram],
        ports: [`127.0.0.1:${place.ports.rpc}:8080`],
      },
    }
    place.write('compose.yaml', JSON.stringify({ services }))
  }
  write(1)
  return {
    ...engineOf(place),
    ...programProject(place),
    write,
    client: shopClient(`http://127.0.0.1:${listen.http}`, host),
  }
}

beforeEach((context) => {
  requireCompose(context)
  needsProgram(context, 'caddy')
})

test("a release after which the project's own proxy answers 502 is rolled back", async () => {
  await using place = await Place.make()
  const { client, write } = shopAt(place)
  await place.done(['up', '--detach'])
  await expect.poll(client.status).toBe(200)
  write(2, 3001)
  const { verdict } = JSON.parse((await place.run(['deploy', '--json'])).stdout)
  expect(verdict).toMatchObject({ left: 'rolled-back', testRequests: { outages: [{}] } })
  expect(await client.status()).toBe(200)
})

test.for([{}, { volumes: ['./data:/data'] }])(
  'a version that exits at once fails after four exits: %j',
  async (ofApi) => {
    await using place = await Place.make()
    const { client, windlass, write } = shopAt(place, ofApi)
    await place.done(['up', '--detach'])
    write(2, 99_999)
    expect(await windlass('deploy --observe 1')).toMatch(/the earlier version serves again.*ERR_SOCKET_BAD_PORT/s)
    expect(await windlass('history 2 --json')).toContain('4 times, and has never been ready')
    expect(await client.status()).toBe(200)
  },
)

test('a rollback whose image was pruned is refused before its first step', async () => {
  await using place = await Place.make()
  const { docker, project, windlass, write } = shopAt(place)
  await place.done(['up', '--detach'])
  const first = docker('inspect', '--format={{.Image}}', `${project}-api-1`)
  write(2)
  await place.done(['deploy'])
  expect(await windlass('status')).not.toContain('is not possible')
  docker('rmi', '--force', first)
  expect(await windlass('status')).toContain('A rollback to release 1 is not possible, because its image of api')
  expect(await windlass('rollback')).toMatch(/^1 .*Nothing was changed: this machine no longer has the image of api/s)
  expect(await windlass('status')).toContain('is healthy: release 2')
})

test('a replacement by `docker compose up` causes one finding, whose advice works', async () => {
  await using place = await Place.make()
  const { client, compose, windlass } = shopAt(place)
  await place.done(['up', '--detach'])
  compose('up', '--detach', '--no-build', '--force-recreate')
  await expect
    .poll(() => windlass('status'), { interval: 1_000 })
    .toContain('has replaced the containers of api, proxy')
  await expect.poll(client.status).toBe(200)
  const status = await windlass('status')
  expect(status.match(/(?<=windlass --home \S+ )\w+/g), status).toEqual(['up'])
  expect(status).not.toMatch(/second instance|docker stop/)
  expect(await windlass('health')).toMatch(/^1 .*degraded/s)
  compose('stop', 'proxy')
  await expect.poll(() => windlass('health'), { interval: 1_000 }).toMatch(/^2 .*proxy-0 was stopped through Docker/s)
  await place.done(['up', '--detach', '--yes'])
  expect(await windlass('health')).toMatch(/^0 /)
  expect(await client.status()).toBe(200)
})

test('a deploy without an ingress reports kills, outages and what was not measured', async () => {
  await using place = await Place.make()
  const { project, docker, compose } = engineOf(place)
  const { windlass } = programProject(place)
  const stubborn = { image: nodeImage, command: 'sleep 600', stop_grace_period: '1s' }
  const write = (version: number, program = shopProgram) => {
    const web = {
      image: nodeImage,
      command: ['node', '-e', program],
      environment: { VERSION: version, WINDLASS_HTTP_PORT: 3000 },
      ports: [`127.0.0.1:${place.ports.api}:3000`],
    }
    const services = { web, worker: stubborn, store: { ...stubborn, volumes: ['/data'] } }
    place.write('compose.yaml', JSON.stringify({ services }))
  }
  const shop = { kind: 'compose', checks: { web: [{ get: '/' }] } }
  place.write('windlass.yaml', JSON.stringify({ name: 'shop', components: { shop } }))
  write(1)
  compose('up', '--detach')
  using _ = { [Symbol.dispose]: () => void compose('down') }

  write(1, 'process.exit(1)')
  expect(await windlass('up --detach --yes')).toMatch(/No container of Windlass is serving.*compose run again/s)
  write(1)
  const taken = await windlass('up --detach --yes')
  expect(taken).toContain('store-0 did not stop within `stop_grace_period` and was killed')
  expect(taken).not.toMatch(/worker-0 did not stop|not tested/)
  expect(taken).toMatch(/passed at the end of the change|cover only a part of the change/)

  write(2)
  expect((await windlass('plan')).match(/\w+(?= has one replica, so it will be down)/g)).toEqual(['web'])
  expect(await windlass('deploy --component web')).toMatch(/^64 .*as a whole.*--component shop/s)
  const deployed = await windlass('deploy --strict')
  expect(deployed).toMatch(/^0 .*\d+ of \d+ test requests failed/s)
  expect(deployed).not.toMatch(/not tested|only a part of the change/)

  docker('kill', `${project}-web-1`)
  await expect.poll(() => windlass('status')).toMatch(/It stays down.* restart web-0/)
  expect(await windlass('restart web-0')).toMatch(/^0 /)

  docker('kill', `${project}-web-1`)
  await expect.poll(() => windlass('status')).toContain('It stays down')
  await windlass('deploy')
  expect(await windlass('rollback')).toMatch(/nothing to do.*Choose an older one/s)
})
