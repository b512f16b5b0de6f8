import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, cpSync, existsSync, globSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { homeAt } from '../../../packages/local/src/files/home.ts'
import { runningService } from '../../../packages/local/src/server/service-record.ts'
import { unitCommand } from '../../../packages/local/src/server/systemd-unit.ts'
import { Place } from '../../support/harness/place.ts'
import { programProject, serverAnswering } from '../../support/harness/program-project.ts'

/** Without a usable state directory, builds go into the project. */
const inProject = { XDG_STATE_HOME: '/dev/null' }

test('a member of a workspace gets the root and its dependencies, and nothing else', async () => {
  await using place = await Place.make()
  const { describe, windlass, get } = programProject(place)
  place.write('package.json', '{ "workspaces": ["api", "libs/*"] }')
  place.write('api/package.json', '{ "name": "api", "dependencies": { "greeting": "*" } }')
  place.write('api/main.js', serverAnswering("request.url === '/cwd' ? process.cwd() : require('greeting')"))
  for (const name of ['greeting', 'other']) {
    place.write(`libs/${name}/package.json`, JSON.stringify({ name, version: '1.0.0' }))
    place.write(`libs/${name}/index.js`, "module.exports = 'one'")
  }
  place.write('.gitignore', 'local.config.js')
  for (const name of ['.env', 'README.md', 'local.config.js', 'tsconfig.base.json']) place.write(name, '')
  describe({ prepare: [['npm', 'install', '--offline', '--no-audit', '--no-package-lock']] })
  expect(await windlass('deploy')).toMatch(/^0 /)
  expect(
    globSync(['*', '.env', 'libs/*'], { cwd: join(await get('/cwd'), '..') })
      .toSorted()
      .join(' '),
  ).toBe('api libs libs/greeting node_modules package.json tsconfig.base.json')
  expect(existsSync(join(place.directory, 'node_modules'))).toBe(false)

  place.write('libs/other/index.js', '')
  expect(await windlass('deploy')).toContain('nothing to do')
  place.write('libs/greeting/index.js', "module.exports = 'two'")
  await windlass('deploy')
  expect(await get()).toBe('two')
  expect(await windlass('rollback')).toContain('is verified')
  expect(await get()).toBe('one')

  describe({ prepare: [['cat', '../libs/other/index.js']] })
  expect(await windlass('deploy')).toMatch(/leaves out these members of the workspace: \.\.\/libs\/other.*`files`/s)
})

test('a build is made again if it is missing, and only its own project deletes it', async () => {
  await using place = await Place.make()
  const { describe, windlass, get } = programProject(place)
  place.write('api/main.js', serverAnswering('process.cwd()'))
  describe({ prepare: [] })
  await windlass('deploy')
  expect(await get()).not.toContain(place.directory)
  rmSync(await get(), { recursive: true })
  expect(await windlass('deploy')).toMatch(/^0 /)
  const directory = await get()

  const copy = join(place.directory, 'copy/home')
  cpSync(place.home, copy, { recursive: true })
  expect(await windlass(`down --volumes --yes --home ${copy}`)).toMatch(/^0 /)
  expect([existsSync(copy), existsSync(await get())]).toEqual([false, true])
  await windlass('down --volumes --yes')
  expect(existsSync(join(directory, '..'))).toBe(false)
})

test('a build inside the project that loads the packages there is not verified', async () => {
  await using place = await Place.make()
  const { describe, windlass } = programProject(place)
  place.write('node_modules/greeting/index.js', "module.exports = 'hello'")
  place.write('api/package.json', '{ "dependencies": { "greeting": "1" } }')
  place.write('api/main.js', serverAnswering("require('greeting')"))
  describe({ prepare: [] })
  expect(await windlass('deploy', inProject)).toMatch(
    /^0 .*Set XDG_STATE_HOME.*not verified: api loads greeting from outside its release/s,
  )
})

test('a build without its workspace stays until it changes, and a rollback to it is not verified', async () => {
  await using place = await Place.make()
  const { describe, windlass, get } = programProject(place)
  place.write('api/package.json', '{}')
  place.write('api/main.js', serverAnswering('process.cwd()'))
  describe({ prepare: [] })
  await windlass('deploy', inProject)
  place.write('pnpm-workspace.yaml', 'packages: [api]')
  expect(await windlass('deploy')).toContain('nothing to do')
  place.write('api/edit', '')
  await windlass('deploy')
  expect(await get()).not.toContain(place.directory)
  expect(await windlass('rollback')).toMatch(/^0 .*not verified: api may run your present files/s)
  rmSync(join(place.directory, 'api/edit'))
  expect(await windlass('deploy')).toContain('is verified')
  expect(await get()).not.toContain(place.directory)
})

test('a job that was built without its workspace runs again only for a later edit of that', async () => {
  await using place = await Place.make()
  const { windlass } = programProject(place)
  const job = { kind: 'job', directory: 'job', run: ['node', 'main.js'], prepare: [] }
  place.write('windlass.yaml', JSON.stringify({ name: 'shop', components: { job } }))
  place.write('job/package.json', '{}')
  place.write('job/main.js', "require('node:fs').appendFileSync(process.env.WINDLASS_DATA_DIR + '/runs', '.')")
  const runsAfterDeploy = async (environment = {}) => {
    expect(await windlass('deploy', environment)).toMatch(/^0 /)
    return place.read('home/data/job-0/runs')
  }
  expect(await runsAfterDeploy(inProject)).toBe('.')
  place.write('pnpm-workspace.yaml', 'packages: [job]')
  expect([await runsAfterDeploy(), await runsAfterDeploy()]).toEqual(['.', '.'])
  place.write('pnpm-workspace.yaml', 'packages: [job, other]')
  expect(await runsAfterDeploy()).toBe('..')
})

test('a release has its own programs, and of those in the checkout only node', async () => {
  await using place = await Place.make()
  const { describe, windlass, get } = programProject(place)
  const writeProgram = (path: string, line: string) => {
    place.write(path, `#!/bin/sh\n${line}\n`)
    chmodSync(join(place.directory, path), 0o755)
  }
  for (const [origin, directory] of Object.entries({ checkout: 'node_modules/.bin', release: 'api/tools' })) {
    writeProgram(`${directory}/bundle`, `printf ${origin} >built`)
    writeProgram(`${directory}/serve`, `exec node main.js ${origin}`)
  }
  writeProgram('node_modules/.bin/lint', 'true')
  writeProgram('node_modules/.bin/node', `exec '${process.execPath}' "$@"`)
  place.write(
    'api/main.js',
    serverAnswering("[fs.readFileSync('built'), process.argv[2], process.pid, process.env.PATH]"),
  )
  const install = ['sh', '-c', 'mkdir node_modules && cp -R tools node_modules/.bin']
  const ofScript = { PATH: `${place.directory}/node_modules/.bin:/usr/bin:/bin` }
  describe({ prepare: [install, ['lint']], run: ['serve'] })
  expect(await windlass('deploy', ofScript)).toMatch(/^1 .*api cannot use \S+lint from your checkout/s)
  describe({ prepare: [install, ['node', '--version'], ['bundle']], run: ['serve'] })
  expect(await windlass('deploy', ofScript)).toMatch(/^0 (?!.*from your checkout)/s)
  const response = await get()
  expect(response).toMatch(/^release,release,/)
  expect(response).not.toContain(place.directory)
  expect(await windlass('deploy')).toMatch(/^0 /)
  expect(await get()).toBe(response)
})

test('the command of the boot unit starts a build without any variable, and never builds', async () => {
  await using place = await Place.make()
  const { describe, windlass, get } = programProject(place)
  const home = homeAt(place.home)
  const startUnit = async () => {
    const [node = '', ...words] = unitCommand(home)
    const unit = spawn(node, words, { cwd: '/', env: {}, stdio: 'ignore' })
    onTestFinished(() => void unit.kill('SIGKILL'))
    await expect.poll(() => runningService(home)).toBeDefined()
    return async () => {
      unit.kill()
      await once(unit, 'exit')
      await expect(get()).rejects.toThrow()
    }
  }
  place.write('api/main.js', serverAnswering('process.cwd()'))
  describe({ prepare: [] })
  await windlass('deploy')
  const directory = await get()
  let stopUnit = await startUnit()
  await stopUnit()
  stopUnit = await startUnit()
  await expect.poll(() => get()).toBe(directory)
  await stopUnit()

  rmSync(directory, { recursive: true })
  stopUnit = await startUnit()
  await expect.poll(() => windlass('status')).toContain('its release directory is missing')
  expect(existsSync(directory)).toBe(false)
  expect(await windlass('up --detach')).toMatch(/^0 /)
  expect(await get()).not.toContain(place.directory)
  await stopUnit()
})

test.for([
  { file: 'bun.lock', text: '{}' },
  { file: 'pnpm-workspace.yaml', text: 'packages: [api, web]\npatchedDependencies: { ms: patches/ms.patch }' },
])('with $file, a build has the manifests of the other members, but not their sources', async ({ file, text }) => {
  await using place = await Place.make()
  const { describe, windlass, get } = programProject(place)
  place.write('package.json', '{ "workspaces": ["api", "web"] }')
  place.write(file, text)
  for (const name of ['api/package.json', 'web/package.json', 'web/index.js']) place.write(name, '{}')
  place.write('api/main.js', serverAnswering("require('node:fs').readdirSync('../web')"))
  describe({ prepare: [] })
  await windlass('deploy')
  expect(await get()).toBe('package.json')
})
