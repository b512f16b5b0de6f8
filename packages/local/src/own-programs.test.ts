import { spawnSync } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { freePort } from '@windlass/interfaces/testing/free-ports'
import { digestOf } from '@windlass/target/canonical-json'
import { type ProcessSet, processSetSchema } from '@windlass/target/process-set'
import type { Resource } from '@windlass/target/resource'
import { describe, expect, test } from 'vitest'
import { runnableImage } from '../testing/containers.ts'
import { type LocalPlace, makeLocalPlace } from '../testing/local-place.ts'

const server = `
import http.server, os
from texts import answer

class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        body = answer().encode()
        self.send_response(200)
        self.send_header('content-length', str(len(body)))
        self.end_headers()
        self.wfile.write(body)

http.server.HTTPServer(('127.0.0.1', int(os.environ['PORT'])), Handler).serve_forever()
`

/** A resource as it is rendered, before the target has seen its files. */
function resourceOf(component: string, set: Partial<ProcessSet>, ports: Readonly<Record<string, number>>): Resource {
  const environment = { PORT: String(ports['http']) }
  const replicas = [{ name: `${component}-0`, ordinal: 0, ports, environment }]
  const body = processSetSchema.parse({ kind: 'processes', probes: {}, replicas, stopGraceMs: 2_000, ...set })
  return { id: `processes/${component}`, component, phase: 'core', needs: [], digest: digestOf(body), body }
}

async function prepared({ target }: LocalPlace, resource: Resource): Promise<Resource> {
  const code = { services: [resource.component], excluded: [] }
  const { resources } = await target.prepare({ resources: [resource], workloads: [] }, { missing: 'refuse', code })
  return resources[0] as Resource
}

test('a Python script is deployed again when a module of it changes, and a rollback runs the old code', async () => {
  await using place = await makeLocalPlace()
  const { suite } = place
  const directory = join(place.home.root, 'project')
  mkdirSync(directory)
  const write = (text: string) => writeFileSync(join(directory, 'texts.py'), `def answer():\n    return '${text}'\n`)
  writeFileSync(join(directory, 'api.py'), server)
  write('first')
  const rendered = resourceOf(
    'api',
    { program: 'python3', arguments: ['api.py'], directory },
    { http: await freePort() },
  )
  const first = await prepared(place, rendered)
  await suite.run(first)
  expect(await suite.get(first, 0, '/')).toBe('first')
  expect((await prepared(place, rendered)).digest).toBe(first.digest)

  write('second')
  const second = await prepared(place, rendered)
  expect(second.digest).not.toBe(first.digest)
  await suite.run(second)
  expect(await suite.get(second, 0, '/')).toBe('second')

  await suite.run(first)
  expect(await suite.get(first, 0, '/')).toBe('first')
})

test('a restarted replica runs the same release, and keeps running when that is applied again', async () => {
  await using place = await makeLocalPlace()
  const { suite, target } = place
  const resource = await suite.keep()
  const [before] = await suite.instances(resource, [0])
  await target.restartReplica({ id: resource.id, ordinal: 0, signal: suite.signal() })
  await suite.ready(resource)
  const [after] = await suite.instances(resource, [0])
  expect(after).not.toBe(before)
  await suite.run(resource)
  expect(await suite.instances(resource, [0])).toEqual([after])
})

const containerfile = `
FROM docker.io/library/node:24-bookworm-slim
COPY server.mjs /server.mjs
ENTRYPOINT ["node", "/server.mjs"]
`
const containerServer = (text: string) => `
import { createServer } from 'node:http'
import { appendFileSync, readFileSync } from 'node:fs'
appendFileSync('/data/starts', 'x')
process.on('SIGTERM', () => process.exit(0))
createServer(async (request, reply) => {
  if (request.url === '/starts') return reply.end(readFileSync('/data/starts'))
  if (request.url === '/host') return reply.end(await (await fetch(process.env.HOST_URL)).text())
  reply.end('${text}')
}).listen(8080)
`

const volumes = () =>
  ['docker', 'podman']
    .map((runtime) => spawnSync(runtime, ['volume', 'ls', '--quiet'], { encoding: 'utf8' }).stdout ?? '')
    .join('')
    .split('windlass-box-0-').length

describe('a container', () => {
  test('is built, keeps its data, reaches programs of this machine, and is rolled back and removed', async (context) => {
    runnableImage(context, ['docker.io/library/node:24-bookworm-slim'])
    await using place = await makeLocalPlace({ environment: process.env })
    const { suite } = place
    const neighbour = await suite.keep()
    const { http: hostPort = 0 } = (neighbour.body as ProcessSet).replicas[0]?.ports ?? {}
    const build = join(place.home.root, 'image')
    mkdirSync(build)
    writeFileSync(join(build, 'Containerfile'), containerfile)
    writeFileSync(join(build, 'server.mjs'), containerServer('first'))
    const container = { build, ports: { http: 8080 }, dataPath: '/data', calls: [hostPort] }
    const environment = { HOST_URL: `http://host.docker.internal:${hostPort}/revision` }
    const rendered = resourceOf('box', { program: 'box', container, environment }, { http: await freePort() })
    const first = await prepared(place, rendered)
    await suite.run(first)
    expect(await suite.get(first, 0, '/')).toBe('first')
    expect(await suite.get(first, 0, '/host')).toBe(await suite.get(neighbour, 0, '/revision'))

    writeFileSync(join(build, 'server.mjs'), containerServer('second'))
    const second = await prepared(place, rendered)
    await suite.run(second)
    expect(await suite.get(second, 0, '/')).toBe('second')
    await suite.run(first)
    expect(await suite.get(first, 0, '/')).toBe('first')
    expect(await suite.get(first, 0, '/starts')).toBe('xxx')
    const before = volumes()
    await place.target.remove({ id: first.id, volumes: 'delete', signal: suite.signal() })
    expect(volumes()).toBe(before - 1)
  })

  /** A container of one script, built with further lines of a Containerfile. */
  async function built(place: LocalPlace, script: string, options: { lines?: string; user?: number } = {}) {
    const build = join(place.home.root, 'image')
    mkdirSync(build, { recursive: true })
    writeFileSync(join(build, 'Containerfile'), `${containerfile}${options.lines ?? ''}\n`)
    writeFileSync(join(build, 'server.mjs'), script)
    const container = { build, ports: { http: 8080 }, dataPath: '/data', calls: [], user: options.user }
    return prepared(place, resourceOf('other', { program: 'other', container }, { http: await freePort() }))
  }

  test('that only exits is never ready', async (context) => {
    runnableImage(context, ['docker.io/library/node:24-bookworm-slim'])
    await using place = await makeLocalPlace({ environment: process.env })
    const resource = await built(place, 'setTimeout(() => process.exit(1), 500)')
    await place.suite.apply(resource)
    const states = new Set<string>()
    await place.suite.until(resource, ({ readiness }) => states.add(readiness.state).has('failed'))
    expect(states).not.toContain('ready')
    await place.target.remove({ id: resource.id, volumes: 'delete', signal: place.suite.signal() })
  })

  test('gets the stop signal of its image, and can write to its volume as any user', async (context) => {
    runnableImage(context, ['docker.io/library/node:24-bookworm-slim'])
    await using place = await makeLocalPlace({ environment: process.env })
    const { suite } = place
    const script = `
      import { appendFileSync, readFileSync } from 'node:fs'
      import { createServer } from 'node:http'
      appendFileSync('/data/events', \`started as \${process.getuid()}, \`)
      process.on('SIGQUIT', () => process.exit(appendFileSync('/data/events', 'quit, ')))
      createServer((_, reply) => reply.end(readFileSync('/data/events'))).listen(8080)`
    const lines = 'STOPSIGNAL SIGQUIT\nUSER 1000'
    const first = await built(place, script, { lines })
    await suite.run(first)
    await suite.run(await built(place, script, { lines, user: 1234 }))
    await suite.run(first)
    expect(await suite.get(first, 0, '/')).toBe('started as 1000, quit, started as 1234, quit, started as 1000, ')
    await place.target.remove({ id: first.id, volumes: 'delete', signal: suite.signal() })
  })
})
