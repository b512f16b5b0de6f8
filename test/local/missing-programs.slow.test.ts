import { existsSync, mkdirSync, rmSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { Place } from '../support/harness/place.ts'

const idle = ['--eval', 'setInterval(() => {}, 1000)']

/** Returns a function that runs a command on a stack, with a PATH that has only Node.js and a shell. */
function withBarePath(place: Place) {
  const bin = join(place.directory, 'bin')
  mkdirSync(bin)
  symlinkSync(process.execPath, join(bin, 'node'))
  symlinkSync('/bin/sh', join(bin, 'sh'))
  return (components: object, ...words: readonly string[]) => {
    place.write('windlass.yaml', JSON.stringify({ name: 'shop', components }))
    return place.run(words, { environment: { PATH: bin }, ownProcess: true })
  }
}

const service = (program: string) => ({ kind: 'service', run: [program, ...idle], files: [] })

test('all missing programs are named before a job with outputs runs', async () => {
  await using place = await Place.make()
  const run = withBarePath(place)
  const mark = join(place.directory, 'deployed')
  const components = {
    contract: { kind: 'job', run: ['sh', '-c', `: >${mark}`], outputs: ['ADDRESS'] },
    api: { ...service('node'), ports: { http: place.ports.api }, env: { ADDRESS: '$(contract.ADDRESS)' } },
    entry: {
      kind: 'ingress',
      host: 'localhost',
      listen: { address: '127.0.0.1', http: place.ports.rpc },
      routes: [{ component: 'api', port: 'http' }],
    },
    worker: { ...service('ruby'), needs: ['contract'] },
  }
  const { exitCode, stderr } = await run(components, 'up', '--detach')
  expect(stderr).toContain('entry: `caddy` is not on the PATH')
  expect(stderr).toContain('worker: `ruby` is not on the PATH')
  expect(exitCode).toBe(1)
  expect(existsSync(mark)).toBe(false)
})

test('a deploy is refused for files, clients and build tools, and its plan only warns', async () => {
  await using place = await Place.make()
  const run = withBarePath(place)
  const components = {
    api: service('./api'),
    node: { kind: 'chain', client: 'geth', beacon: { client: 'lodestar' }, network: 'hoodi', replicas: 1 },
  }
  const missingIn = async (stack: object) => JSON.parse((await run(stack, 'deploy', '--json')).stdout).error.message
  expect(await missingIn(components)).toMatch(/`geth`.*`lodestar`.*api does not exist/s)
  expect(await missingIn({ api: { ...service('./api'), prepare: [['cargo', 'build']] } })).toMatch(
    /starts:\s+api: `cargo`/,
  )
  const planned = await run(components, 'plan')
  expect(planned.exitCode).toBe(0)
  expect(planned.stdout + planned.stderr).toContain('would be refused')
})

test('a missing container engine does not hide the other programs', async () => {
  await using place = await Place.make()
  const components = { cache: { kind: 'service', image: 'redis:8' }, worker: service('ruby') }
  const { stderr } = await withBarePath(place)(components, 'deploy')
  expect(stderr).toMatch(/docker is not installed.*`ruby` for worker/s)
})

test('a job may install a program, and a component that does not start needs none', async () => {
  await using place = await Place.make()
  const run = withBarePath(place)
  const tool = join(place.directory, 'bin/tool')
  const components = {
    install: { kind: 'job', run: ['node', '--eval', `fs.symlinkSync(process.execPath, '${tool}')`] },
    worker: { ...service('tool'), needs: ['install'] },
  }
  expect(await run(components, 'deploy')).toMatchObject({ exitCode: 0 })
  rmSync(tool)
  const more = { ...components, api: service('node'), other: service('ruby') }
  expect(await run(more, 'deploy', '--component', 'api')).toMatchObject({ exitCode: 0 })
  // The job has finished, and will not install the program again.
  const edited = { ...components, worker: { ...components.worker, env: { LEVEL: 'debug' } } }
  expect((await run(edited, 'deploy')).stderr).toContain('ROLLOUT_PROGRAM_MISSING')
})

test('a program that a build has not supplied is refused while the old version still serves', async () => {
  await using place = await Place.make()
  const run = withBarePath(place)
  mkdirSync(join(place.directory, 'api'))
  const server = `require('node:http').createServer((_, response) => response.end(String(process.pid))).listen(${place.ports.api}, '127.0.0.1')`
  place.write('api/source.txt', server)
  const prepare = [['node', '--eval', "fs.copyFileSync('source.txt', 'server.cjs')"]]
  const api = { kind: 'service', directory: 'api', prepare, ports: { http: place.ports.api }, healthPath: '/' }
  expect(await run({ api: { ...api, run: ['./server.cjs'] } }, 'deploy')).toMatchObject({ exitCode: 0 })
  const servingProcess = async () => (await fetch(`http://127.0.0.1:${place.ports.api}`)).text()
  const before = await servingProcess()
  const refused = { exitCode: 1, stderr: expect.stringContaining('ROLLOUT_PROGRAM_MISSING') }
  expect(await run({ api: { ...api, run: ['yarn', 'start'] } }, 'deploy')).toMatchObject(refused)
  place.write('api/source.txt', `${server}\n`)
  expect(await run({ api: { ...api, run: ['./sever.cjs'] } }, 'deploy')).toMatchObject(refused)
  expect(await servingProcess()).toBe(before)
})

test('preflight fails for a missing program, but not for one that a build creates', async () => {
  await using place = await Place.make()
  const run = withBarePath(place)
  expect(await run({ worker: service('ruby') }, 'preflight')).toMatchObject({
    exitCode: 1,
    stdout: expect.stringContaining('worker: `ruby` is not on the PATH'),
  })
  const built = await run({ api: { ...service('./api'), prepare: [['node', '--version']] } }, 'preflight')
  expect(built.stdout).toMatch(/Programs.*none is missing/)
  const later = await run({ api: { ...service('node'), prepare: [['node', '--version'], ['hugo']] } }, 'preflight')
  expect(later.stdout).toMatch(/warn.*Programs.*`hugo` is not on the PATH/)
  const builtBy = (tool: string) => ({ ...service('node'), prepare: [[tool]] })
  expect(await run({ api: builtBy('pnpm'), web: builtBy('hugo') }, 'preflight')).toMatchObject({ exitCode: 1 })
})
