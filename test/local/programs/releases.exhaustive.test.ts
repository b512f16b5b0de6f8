import { execFileSync } from 'node:child_process'
import { existsSync, globSync, readFileSync, renameSync, rmSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { identifyProcess } from '../../../packages/local/src/processes/process-identity.ts'
import { Place } from '../../support/harness/place.ts'
import { programProject, serverAnswering } from '../../support/harness/program-project.ts'

const prepare = [['sh', 'build.sh']]

/** Writes a site whose build adds a line to builds.log, and whose server reads the result for each request. */
function site(place: Place) {
  const build = `echo >>${place.directory}/builds.log; mkdir dist; cp page dist`
  place.write('api/.gitignore', 'dist\n.env\n')
  place.write('api/build.sh', build)
  place.write('api/main.js', serverAnswering("fs.readFileSync('dist/page')"))
  place.write('api/page', 'one')
  return { ...programProject(place), build, builds: () => place.read('builds.log').length }
}

test('a release is built once, and a rollback starts it as it was', async () => {
  await using place = await Place.make()
  const { describe, windlass, get, builds } = site(place)
  describe({ prepare })
  place.write('api/.env', 'KEPT=same\nTOKEN=first-value\n')
  expect(await windlass('plan')).toContain('prepared first for api')
  expect(await windlass('deploy')).toMatch(/^0 /)
  expect(await windlass('deploy')).toContain('nothing to do')
  expect([await get(), builds(), existsSync(join(place.directory, 'api/dist'))]).toEqual(['one', 1, false])

  place.write('api/page', 'two')
  place.write('api/.env', 'KEPT=same\nTOKEN=second-value\n')
  expect(await windlass('status')).toContain('api/page')
  expect(await windlass('deploy')).toMatch(/^0 .*api: .env, page/s)
  expect(await get()).toBe('two')
  const rollback = await windlass('rollback')
  expect(rollback).toMatch(/^0 .*\.env of api go back: TOKEN\..*is verified/s)
  expect(rollback).not.toContain('-value')
  expect([await get(), builds()]).toEqual(['one', 2])

  expect(await windlass('set config api colour=red')).toMatch(/^0 /)
  expect([await get(), builds()]).toEqual(['one', 3])
})

test('a build that fails, times out or is killed replaces nothing', async () => {
  await using place = await Place.make()
  const { describe, windlass, get, build } = site(place)
  describe({ prepare })
  await windlass('deploy')
  place.write('api/page', 'two')
  place.write('api/.env', 'TOKEN=hidden-value\n')
  place.write('api/.npmrc', '//registry.example.com/:_authToken=registry-token\n')
  place.write('api/build.sh', 'cat .env; cut -d= -f2 .npmrc; echo no such module >&2; exit 7')
  expect(await windlass('deploy')).toMatch(/^1 .*exited with code 7.*TOKEN=\*\*\*.*no such module/s)
  expect(await windlass('status')).toMatch(/failed in the build of api.*TOKEN=\*\*\*.*no such module/s)
  expect(await windlass('history')).toMatch(/build of api .* failed.*no such module/s)
  const log = place.read('home/programs/releases/api/build.log')
  expect(log).not.toMatch(/hidden-value|registry-token/)

  const [hold, pid] = [join(place.directory, 'hold'), join(place.directory, 'pid')]
  place.write('hold', '')
  place.write('api/build.sh', `set -e; ${build}; echo $$ >${pid}; while [ -e ${hold} ]; do sleep 1; done`)
  expect(await windlass('deploy --timeout 1')).toMatch(/^1 .*api was not prepared in time/s)
  for (const signal of ['SIGINT', 'SIGKILL'] as const) {
    place.write('pid', '')
    const deploy = place.start(['deploy'])
    await expect.poll(() => place.read('pid')).not.toBe('')
    expect(await get()).toBe('one')
    const status = await windlass('status')
    expect(status).toContain('a deploy is building api')
    expect(status).not.toContain('Not deployed')
    deploy.signal(signal)
    await deploy.ended
    await expect.poll(() => identifyProcess(Number(place.read('pid')))).toBeUndefined()
  }
  expect(await get()).toBe('one')
  expect(await windlass('history')).toContain('was interrupted in the build of api')
  rmSync(hold)
  expect(await windlass('deploy')).toMatch(/^0 /)
  expect(await get()).toBe('two')
  expect(await windlass('history')).not.toContain('build of api')
})

test('a build gets the sources, but no secret file, key or data', async () => {
  await using place = await Place.make()
  const { describe, windlass, get } = site(place)
  for (const name of ['.env', 'password', 'dist/old', 'dist/forced', 'uploads/photo', '../common/a.js'])
    place.write(`api/${name}`, 'x')
  place.write('api/wallet.json', JSON.stringify({ address: 'ab', crypto: {} }))
  place.write('home/data/api-0/rows', 'x')
  symlinkSync('password', join(place.directory, 'api/alias'))
  execFileSync('sh', ['-c', 'git init -q && git add -f api/dist/forced'], { cwd: place.directory })
  place.write('api/build.sh', 'found=$(find -L . ../common "$WINDLASS_DATA_DIR" -type f); echo $found >dist/page')
  const secrets = { password: { from: 'file', path: 'api/password' } }
  describe({ prepare, secrets, shared: ['uploads'], files: ['.', '.env', 'password', '../common', '!page'] })
  expect(await windlass('deploy')).toMatch(/^0 .*does not get wallet.json/s)
  expect((await get()).trim().split(' ').toSorted().join(' ')).toBe(
    '../common/a.js ./.env ./.gitignore ./build.sh ./dist/forced ./main.js',
  )

  describe({ prepare, run: ['node', join(place.directory, 'api/main.js')] })
  expect(await windlass('plan')).toMatch(/^1 .*would use your working files/s)
  describe({ prepare })
  symlinkSync('../common', join(place.directory, 'api/common'))
  expect(await windlass('plan')).toMatch(/^1 .*outside the sources/s)
})

test('the first release directory is refused until the data of the program is shared', async () => {
  await using place = await Place.make()
  const { describe, windlass, get } = programProject(place)
  const setup = "for (const name of ['starts.txt', 'app.db']) fs.appendFileSync(name, 'x')"
  place.write('api/main.js', serverAnswering("fs.readFileSync('starts.txt') + fs.readFileSync('app.db')", setup))
  describe()
  await windlass('deploy')
  describe({ prepare: [] })
  expect(await windlass('deploy')).toMatch(/^1 .*leave behind.*starts.txt, app.db/s)
  describe({ prepare: [], shared: ['starts.txt', 'app.db'] })
  expect(await windlass('deploy')).toMatch(/^0 /)
  expect(await get()).toBe('xxxx')
  expect(await windlass('rollback')).toMatch(/^0 /)
  expect(await get()).toBe('xxxxxx')
})

test('a path that becomes shared brings along what the program has written', async () => {
  await using place = await Place.make()
  const { describe, windlass, get } = programProject(place)
  const setup = `for (const name of ['uploads', 'thumbnails']) fs.mkdirSync(name, { recursive: true })
    for (const name of ['uploads/v', 'thumbnails/v']) fs.writeFileSync(name + VERSION, 'x')`
  const write = (version: string) =>
    place.write('api/main.js', serverAnswering("fs.readdirSync('uploads').join()", setup.replace('VERSION', version)))
  write('1')
  describe({ prepare: [] })
  await windlass('deploy')
  write('2')
  describe({ prepare: [], shared: ['uploads'], files: ['!thumbnails'] })
  expect(await windlass('deploy')).toMatch(/^0 /)
  expect(await get()).toBe('v1,v2')
  expect(place.read('api/uploads/v1')).toBe('x')
  expect(await windlass('rollback')).toMatch(/^0 /)
  expect(await get()).toBe('v1,v2')
  expect(await windlass('deploy')).toMatch(/^0 /)
  await windlass('down --volumes --yes')
  expect(globSync(`${place.home}/programs/kept/*/uploads*`)).toEqual([])
  rmSync(join(place.home, 'programs/kept'), { recursive: true })
})

test('an edit of a .env that the releases leave out is shown, and so is a variable that has no effect', async () => {
  await using place = await Place.make()
  const { describe, windlass } = programProject(place)
  place.write('api/main.js', serverAnswering('1'))
  describe({ prepare: [], files: ['!.env'], env: { FIXED: '1' }, secretEnv: { USED: { from: 'env' } } })
  place.write('.env', 'USED=first-value\n')
  await windlass('deploy')
  place.write('.env', 'USED=second-value\nADDED=third-value\nFIXED=2\n')
  for (const command of ['status', 'restart api']) expect(await windlass(command)).toMatch(/Not deployed: \.env/i)
  expect(await windlass('deploy')).toMatch(/^0 .*No component receives ADDED from \.env.*sets FIXED under/s)
  expect(await windlass('deploy')).not.toContain('ADDED')
  place.write('.env', 'USED=fourth-value\nADDED=third-value\nLATER=fifth-value\n')
  expect(await windlass('deploy')).toMatch(/^0 .*No component receives LATER from/s)
  expect(await windlass('status')).not.toContain('.env')
})

test('a plan names the data that is no longer shared, if the next release gets no link to it', async () => {
  await using place = await Place.make()
  const { describe, windlass } = programProject(place)
  place.write('api/main.js', serverAnswering('1'))
  describe({ prepare: [], shared: ['uploads', 'store/rows', 'unused.db'] })
  await windlass('deploy')
  describe({ prepare: [], shared: ['store'] })
  expect(await windlass('plan')).not.toContain('no longer shares')
  place.write('api/uploads/.gitkeep', '')
  expect(await windlass('plan')).toContain('api no longer shares uploads, so')
})

test('status names a stack file whose deploy has ended after the release of a job', async () => {
  await using place = await Place.make()
  const { describe, windlass } = programProject(place)
  const run = ['sh', '-c', 'echo address=0xabc >$WINDLASS_OUTPUTS_FILE']
  const contracts = { kind: 'job', run, files: [], outputs: ['address'] }
  place.write('api/main.js', serverAnswering('1'))
  place.write('api/build.sh', 'exit 1')
  describe({ prepare, env: { ADDRESS: '$(contracts.address)' } }, { contracts })
  expect(await windlass('deploy')).toMatch(/^1 .*could not be prepared/s)
  expect(await windlass('status')).toContain('Not deployed: windlass.yaml')
  place.write('api/build.sh', '')
  await windlass('deploy')
  expect(await windlass('status')).not.toContain('Not deployed')
})

test('with `keepsFiles: false`, a shared file that is saved by renaming is never left behind unnoticed', async () => {
  await using place = await Place.make()
  const { describe, windlass, get } = programProject(place)
  const save = "fs.writeFileSync('new', fs.readFileSync('db.json') + 'x'); fs.renameSync('new', 'db.json')"
  place.write('api/db.json', 'a')
  place.write('api/main.js', serverAnswering("String(fs.readFileSync('db.json'))", save))
  describe({ prepare: [], keepsFiles: false, shared: ['db.json'] })
  expect(await windlass('deploy')).toContain('not verified: api has replaced its link')

  place.write('api/main.js', serverAnswering("String(fs.readFileSync('db.json'))"))
  describe({ prepare: [], keepsFiles: false, shared: ['db.json', 'uploads'] })
  const [, from = '', to = ''] = /^1 .* move (\S+) to (\S+)\. Then/s.exec(await windlass('deploy')) ?? []
  await windlass('stop api')
  renameSync(from, to)
  await windlass('deploy')
  await windlass('start api')
  expect(await get()).toBe('ax')

  expect(await windlass('rollback')).toMatch(/not verified: api does not see \S+uploads/)
  expect(await get()).toBe('axx')
  rmSync(from)
})

test('pruning spares the rollback target, shared paths and what a program wrote', async () => {
  await using place = await Place.make()
  const { describe, windlass, get } = programProject(place)
  const deploy = (program: string, flags = '') => {
    place.write('api/main.js', program)
    return windlass(`deploy${flags}`)
  }
  describe({ prepare: [], keepsFiles: false, shared: ['uploads'] })
  await deploy(serverAnswering('1', "fs.writeFileSync('orders', 'one'); fs.writeFileSync('uploads/photo', 'x')"))
  await deploy(serverAnswering('2'))
  await deploy(serverAnswering('3'))
  for (const attempt of [1, 2, 3, 4, 5]) expect(await deploy(`process.exit(${attempt})`)).toMatch(/^3 /)

  expect(await windlass('rollback 1')).toMatch(/^1 .*Nothing was changed.*pruned for api/s)
  expect(await get()).toBe('3')
  expect(await windlass('rollback')).toMatch(/^0 .*programs\/kept/s)
  expect([await get(), place.read('api/uploads/photo')]).toEqual(['2', 'x'])
  const kept = join(place.home, 'programs/kept')
  expect(globSync(`${kept}/*/*`).map((path) => readFileSync(path, 'utf8'))).toEqual(['one'])
  rmSync(kept, { recursive: true })
})
