import { globSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { Place } from '../../support/harness/place.ts'
import { programProject, serverAnswering } from '../../support/harness/program-project.ts'

/** `/+NAME` uploads a file, and `/-NAME` deletes it. Each response lists the uploads, and each version adds one at its shutdown. */
function uploadServer(version: number, more = ''): string {
  const setup = `fs.mkdirSync('uploads', { recursive: true })
process.on('exit', () => fs.writeFileSync('uploads/end${version}', ''))
function answer({ url }) {
  if (url[1] === '+') fs.writeFileSync('uploads/' + url.slice(2), '')
  if (url[1] === '-') fs.rmSync('uploads/' + url.slice(2))
  return fs.readdirSync('uploads').sort().join()
}
${more}`
  return serverAnswering('answer(request)', setup)
}

/** Deletes what `down --volumes` keeps, because the harness expects an empty home at the end. */
async function clear(place: Place): Promise<void> {
  await place.done(['down', '--volumes', '--yes'])
  rmSync(join(place.home, 'programs/kept'), { recursive: true })
}

test('written files follow deploys, rollbacks, a failed release, and `down` and `up`', async () => {
  await using place = await Place.make()
  const { describe, windlass, get } = programProject(place)
  const deploy = (version: number, more = '') => {
    place.write('api/main.js', uploadServer(version, more))
    return windlass('deploy')
  }
  describe({ prepare: [] })
  await deploy(1)
  await get('/+a')
  expect(await deploy(2)).toMatch(/^0 .*is verified/s)
  expect(await get('/+b')).toBe('a,b,end1')
  await get('/-a')
  expect(await windlass('rollback')).toMatch(/^0 .*is verified/s)
  expect(await get()).toBe('b,end1,end2')
  expect(await deploy(3, 'process.exit(1)')).toMatch(/^3 /)
  expect(await get('/-end1')).toBe('b,end2,end3')
  await windlass('down --yes')
  expect(await deploy(4)).toMatch(/^0 /)
  expect(await get()).toBe('b,end1,end2,end3')
  expect(globSync(join(place.home, 'programs/kept/*'))).toEqual([])

  describe({ prepare: [], keepsFiles: false })
  await windlass('deploy')
  expect(await get()).toBe('b,end1,end2,end3')
  await deploy(5)
  expect(await get()).toBe('')
  await clear(place)
})

test.each(['runs', 'is down'])('the files of a release without a record are carried while it %s', async (state) => {
  await using place = await Place.make()
  const { describe, windlass, get } = programProject(place)
  describe({ prepare: [] })
  place.write('api/main.js', uploadServer(1))
  await windlass('deploy')
  await get('/+a')
  if (state === 'is down') await windlass('down --yes')
  // Version 0.7.0 wrote no such record.
  const [record = ''] = globSync(join(place.home, 'programs/releases/api/*/holder.json'))
  rmSync(record)
  place.write('api/main.js', uploadServer(2))
  await windlass('deploy')
  expect(await get()).toBe('a,end1')
  await clear(place)
})

test('replicas of two versions see the same files, also after their deploy was killed', async () => {
  await using place = await Place.make()
  const { describe, windlass, get } = programProject(place)
  const announce = `fs.writeFileSync('${place.directory}/port', process.env.WINDLASS_HTTP_PORT)`
  describe({ prepare: [], replicas: 2, replace: 'one-at-a-time' })
  place.write('api/main.js', uploadServer(1))
  await windlass('deploy')
  place.write('port', '')
  place.write('api/main.js', uploadServer(2, announce))
  const deploy = place.start(['deploy'])
  await expect.poll(() => place.read('port')).not.toBe('')
  deploy.signal('SIGKILL')
  await deploy.ended
  const [first, second] = [place.ports.api, place.ports.api + 10]
  await expect.poll(() => get('/+a', first).catch(String)).toContain('a')
  await expect.poll(() => get('/', second).catch(String)).toBe('a,end1')
  await get('/-a', second)
  await get('/+b', second)
  await expect.poll(() => get('/', first)).toBe('b,end1')
  expect(await windlass('deploy')).toMatch(/^0 /)
  expect([await get('/', first), await get('/', second)]).toEqual(['b,end1', 'b,end1'])
  await clear(place)
})

test('a deploy is refused only if its build has other content under a written name', async () => {
  await using place = await Place.make()
  const { describe, windlass, get } = programProject(place)
  const deploy = (version: number) => {
    const setup = `for (const name of ['rows', 'page']) fs.appendFileSync(name, '${version}')`
    place.write('api/main.js', serverAnswering("fs.readFileSync('rows') + ' ' + fs.readFileSync('page')", setup))
    return windlass('deploy')
  }
  const prepare = [['cp', 'template', 'page']]
  describe({ prepare })
  place.write('api/rows', 'seed')
  place.write('api/template', 'a')
  await deploy(1)
  expect(await deploy(2)).toMatch(/^0 /)
  expect(await get()).toBe('seed12 a12')

  place.write('api/rows', 'other seed')
  expect(await deploy(3)).toMatch(/^1 .*Nothing was changed: api has written rows, which its new build has too/s)
  place.write('api/rows', 'seed')
  place.write('api/template', 'b')
  for (const _ of ['after its build', 'once it is built'])
    expect(await deploy(3)).toMatch(/^1 .*has written page, which.*add '!page' to `files`/s)
  describe({ prepare, files: ['!page'] })
  expect(await deploy(3)).toMatch(/^0 /)
  expect(await get()).toBe('seed123 b3')
  await clear(place)
})

test('a database other than SQLite does not move while replicas run', async () => {
  await using place = await Place.make()
  const { describe, windlass, get } = programProject(place)
  const write = (version: number) => {
    const setup = `fs.appendFileSync('rows.duckdb', '${version}')`
    place.write('api/main.js', serverAnswering("fs.readFileSync('rows.duckdb')", setup))
  }
  describe({ prepare: [], replicas: 2 })
  write(1)
  await windlass('deploy')
  write(2)
  expect(await windlass('deploy')).toMatch(/^1 .*the database rows.duckdb of api cannot move.*windlass stop api/s)
  for (const command of ['stop api', 'deploy', 'start api']) expect(await windlass(command)).toMatch(/^0 /)
  expect(await get()).toBe('1122')
  expect(await windlass('rollback')).toMatch(/^0 /)
  expect(await get()).toBe('112211')
  await clear(place)
})
