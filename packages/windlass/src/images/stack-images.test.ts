import { once } from 'node:events'
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { renderStack } from '@windlass/render/render-stack'
import { writeRelease } from '@windlass/rollout/history'
import { loadStack } from '@windlass/stack/load-stack'
import { valueAt } from '@windlass/stack/path'
import { expect, onTestFinished, test } from 'vitest'
import { recordedTerminal } from '../../testing/recorded-terminal.ts'
import type { CommandContext } from '../command.ts'
import { openLocal } from '../target/open-local.ts'
import { type ImageOptions, provideImages } from './stack-images.ts'

const { signal } = new AbortController()
const digest = `sha256:${'d'.repeat(64)}`
const web = { kind: 'service', build: 'web', ports: { http: 80 } }
const node = { kind: 'chain' }

/** Stands in for Podman: it notes its calls, and the registry of the test has what it has pushed. */
const builder = `#!/bin/sh
echo "$*" >>"$HOME/calls"
[ "$1" != push ] || printf ${digest} >"$3"
`

/** A project with a registry that needs the login `user:word` while `registry.needsLogin` is set. */
async function project(components: object) {
  const directory = mkdtempSync(join(tmpdir(), 'windlass-images-'))
  const write = (path: string, text: string) => writeFileSync(join(directory, path), text, { mode: 0o755 })
  const calls = () => (existsSync(join(directory, 'calls')) ? readFileSync(join(directory, 'calls'), 'utf8') : '')
  const registry = { needsLogin: false, digests: new Set([digest]) }
  const server = createServer(({ url = '', headers }, reply) => {
    const [name, version = ''] = url.slice('/v2/'.length).split('/manifests/')
    const isThere = registry.digests.has(version) || new RegExp(`^push .*/${name}:${version}$`, 'm').test(calls())
    const isRefused = registry.needsLogin && headers.authorization !== `Basic ${btoa('user:word')}`
    const status = isRefused ? 401 : isThere ? 200 : 404
    reply
      .writeHead(status, {
        'docker-content-digest': digest,
        'www-authenticate': 'Basic realm="test"',
        connection: 'close',
      })
      .end()
  }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  onTestFinished(() => {
    server.close()
    rmSync(directory, { recursive: true })
  })
  const host = `127.0.0.1:${(server.address() as AddressInfo).port}`
  mkdirSync(join(directory, 'web'))
  write('web/Dockerfile', 'FROM scratch')
  write('podman', builder)
  const { terminal, stderr } = recordedTerminal()
  const context: CommandContext = {
    ...{ directory, home: join(directory, '.windlass'), format: 'text', terminal },
    environment: { PATH: directory, HOME: directory, DOCKER_CONFIG: directory, XDG_RUNTIME_DIR: directory },
    interruption: { drain: signal, force: signal, [Symbol.dispose]() {} },
  }
  const { records } = openLocal(context)
  const load = async (described: object) => {
    const test = {
      target: { kubernetes: { context: 'c', namespace: 'shop' } },
      registry: { push: host, pull: 'inside:5000' },
    }
    const text = JSON.stringify({ name: 'shop', components: described, environments: { test } })
    const loaded = await loadStack({
      path: join(directory, 'windlass.yaml'),
      readFile: async () => text,
      environment: 'test',
    })
    if (!loaded.ok) throw new Error(JSON.stringify(loaded.problems))
    return loaded.stack
  }
  async function provide(options: ImageOptions, machines = ['amd64']) {
    const { builds, ...stack } = await load(components)
    if (builds === undefined) throw new Error('nothing to build')
    const place = { architectures: async () => ({ of: () => machines, ofApiServer: 'amd64' }) }
    return provideImages({ stack, builds, place, records }, context, options)
  }
  async function release(running: object) {
    const description = await load(running)
    const rendered = await renderStack(description)
    const made = { number: 1, environment: 'test', description, rendered, by: 'a test', createdAtMs: 0, operations: [] }
    await writeRelease({ records, release: { ...made, status: 'deployed', intent: { kind: 'deploy' } }, signal })
  }
  return { host, registry, server, write, calls, stderr, provide, release }
}

test('a plan builds nothing, a deploy builds once, and changed sources are built again', async () => {
  const { host, provide, calls, write, stderr } = await project({ web })
  const [planned] = (await provide({}, ['arm64'])).images
  expect(planned).toEqual({
    component: 'web',
    state: 'build',
    image: expect.stringMatching(/^inside:5000\/shop-web:src-\w+-arm64$/),
  })
  expect(calls()).toBe('')

  const { stack } = await provide({ build: true }, ['arm64'])
  expect(valueAt(stack, ['components', 'web', 'image'])).toBe(`${planned?.image}@${digest}`)
  expect(calls()).toContain(`--tag ${planned?.image.replace('inside:5000', host)} --platform linux/arm64`)
  expect(calls()).toContain('--tls-verify=false')
  expect(stderr()).toContain('image 1 of 1: pushed')

  expect((await provide({ build: true }, ['arm64'])).images).toMatchObject([{ state: 'present' }])
  write('web/main.js', '')
  expect((await provide({ build: true }, ['arm64'])).images).toMatchObject([{ state: 'built' }])
})

test.each([
  { differs: 'nothing', worker: {}, builds: 1 },
  { differs: 'the Dockerfile', worker: { build: { context: 'web', dockerfile: 'Workerfile' } }, builds: 2 },
  { differs: 'the target', worker: { build: { context: 'web', target: 'worker' } }, builds: 2 },
  { differs: 'an argument', worker: { build: { context: 'web', args: { ROLE: 'worker' } } }, builds: 2 },
  { differs: 'the platform', worker: { pod: { nodeSelector: { 'kubernetes.io/arch': 'arm64' } } }, builds: 2 },
])('two components keep their image names and take $builds builds if $differs differs', async ({ worker, builds }) => {
  const { provide, calls, write } = await project({ web, worker: { ...web, ...worker } })
  write('web/Workerfile', 'FROM scratch\nUSER 1000')
  await provide({ build: true })
  expect(calls().match(/^build /gm)).toHaveLength(builds)
  expect(calls().match(/^tag \S+\/shop-web:\S+ \S+\/shop-worker:/gm) ?? []).toHaveLength(2 - builds)
  expect((await provide({})).images).toMatchObject([
    { state: 'present', image: expect.stringContaining('/shop-web:') },
    { state: 'present', image: expect.stringContaining('/shop-worker:') },
  ])
})

test('the traffic generator gets the address of its chain', async () => {
  const traffic = { kind: 'service', image: 'builtin:traffic', needs: ['node'] }
  const { provide } = await project({ node: { ...node, consensus: { developmentAccounts: 10 } }, traffic })
  const { resources } = await renderStack((await provide({})).stack)
  const configs = resources.filter(({ id }) => id.includes('ConfigMap/shop-traffic'))
  expect(configs.map(({ body }) => JSON.parse(String(valueAt(body, ['data', 'config.json']))))).toEqual([
    { urls: [expect.stringMatching(/^http:\/\/shop-node-rpc:\d+$/)] },
  ])
})

const older = `inside:5000/windlass-node:0.0.9-0123456789abcdef-amd64@${digest}`

test('a release keeps the images of an earlier Windlass until it is asked for newer ones', async () => {
  const { provide, release, calls } = await project({ node })
  await release({ node: { ...node, image: older } })
  expect((await provide({ build: true })).images).toEqual([{ component: 'node', image: older, state: 'kept' }])
  expect((await provide({ update: true })).images).toMatchObject([{ state: 'build' }])
  expect(calls()).toBe('')
})

test('a deploy gives only the watcher the image of this version unasked', async () => {
  const watcher = { kind: 'watcher' }
  const { provide, release } = await project({ node, watcher })
  await release({ node: { ...node, image: older }, watcher: { ...watcher, image: older.replace('node', 'watcher') } })
  const statesWith = async (options: ImageOptions) => (await provide(options)).images.map(({ state }) => state)
  expect(await statesWith({})).toEqual(['kept', 'kept'])
  expect(await statesWith({ updatesWatcher: true })).toEqual(['kept', 'build'])
})

test('a release keeps its images with a warning if the registry has lost them or is down', async () => {
  const { provide, release, registry, server, stderr } = await project({ node })
  await release({ node: { ...node, image: older } })
  registry.digests.clear()
  expect((await provide({ build: true })).images).toMatchObject([{ image: older }])
  expect(stderr()).toContain('The registry no longer has')
  server.close()
  expect((await provide({ build: true })).images).toMatchObject([{ image: older }])
  expect(stderr()).toContain('ECONNREFUSED')
})

test('a registry that is down refuses a deploy before any build, and a plan warns of it', async () => {
  const { provide, server, calls, stderr } = await project({ web })
  server.close()
  await expect(provide({ build: true })).rejects.toThrow('cannot be asked')
  expect(calls()).toBe('')
  expect((await provide({})).images).toMatchObject([{ state: 'build' }])
  expect(stderr()).toContain('cannot be asked')
})

test('a preflight learns of a registry that is down, and of a builder that does not work', async () => {
  const { provide, server, write } = await project({ web })
  expect((await provide({ findObstacles: true })).obstacles).toEqual([])
  server.close()
  write('podman', '#!/bin/sh\nexit 1')
  expect((await provide({ findObstacles: true })).obstacles).toMatchObject([
    { code: 'WINDLASS_REGISTRY_UNUSABLE' },
    { code: 'LOCAL_NO_BUILDER' },
  ])
})

test.each(['file', 'helper'])('a registry that needs a login gets the one in a %s', async (form) => {
  const { host, provide, registry, write } = await project({ web })
  await provide({ build: true })
  registry.needsLogin = true
  await expect(provide({ build: true })).rejects.toThrow('needs a login')
  write('docker-credential-test', `#!/bin/sh\necho '{"Username":"user","Secret":"word"}'`)
  const config = form === 'file' ? { auths: { [host]: { auth: btoa('user:word') } } } : { credsStore: 'test' }
  write('config.json', JSON.stringify(config))
  expect((await provide({ build: true })).images).toMatchObject([{ state: 'present' }])
})

test('machines of two architectures need a choice', async () => {
  const both = ['amd64', 'arm64']
  await expect((await project({ web })).provide({}, both)).rejects.toThrow('web may run on amd64 and arm64 machines')
  const chosen = await project({ web: { ...web, pod: { nodeSelector: { 'kubernetes.io/arch': 'arm64' } } } })
  expect((await chosen.provide({}, both)).images[0]?.image).toMatch(/-arm64$/)
})

test('an image of another architecture is built again without the cache, and never pushed', async () => {
  const { provide, write, calls } = await project({ web })
  write('podman', `${builder}echo architecture=arm64`)
  await expect(provide({ build: true })).rejects.toThrow('was built for arm64, not for amd64')
  expect(calls()).toContain('--no-cache')
  expect(calls()).not.toMatch(/^push/m)
})

test.each([
  ['build', 'no such file', /podman cannot build .*no such file/],
  ['push', 'denied', /podman cannot push .*denied/],
  ['ps', 'broken', /docker is not installed; podman does not work: broken; buildah is not installed/],
])('a builder whose %s fails is quoted', async (word, reason, message) => {
  const { provide, write } = await project({ web })
  write('podman', `#!/bin/sh\n[ "$1" != ${word} ] || { echo '${reason}' >&2; exit 1; }`)
  await expect(provide({ build: true })).rejects.toThrow(message)
})
