import { join } from 'node:path'
import { expect, test } from 'vitest'
import { Place } from '../../support/harness/place.ts'
import { programProject, serverAnswering } from '../../support/harness/program-project.ts'

const build = { kind: 'job', directory: 'api', run: ['sh', 'build.sh'], before: ['api'] }
const doubt = /not verified: api may serve other build output.*`prepare`/

function site(place: Place) {
  place.write('api/.gitignore', 'dist\n')
  place.write('api/build.sh', 'mkdir -p dist; cat src/*.js >dist/$(echo page)')
  place.write('api/main.js', serverAnswering("fs.readFileSync(['dist', 'page'].join('/'))"))
  return programProject(place)
}

test.each([
  ['is skipped', { build }, 'two'],
  ['runs with the present files', { build: { ...build, migrates: false } }, 'two'],
  ['runs with its stored files', { build: { ...build, migrates: false, files: ['build.sh', 'src'] } }, 'one'],
  ['was made by hand', undefined, 'two'],
])('a rollback is verified only if the old page serves: the build %s', async (_, jobs, served) => {
  await using place = await Place.make()
  const { describe, windlass, get } = site(place)
  describe({}, jobs)
  for (const text of ['one', 'two']) {
    place.write('api/src/page.js', text)
    if (!jobs) place.write('api/dist/page', text)
    expect(await windlass('deploy')).toMatch(/^0 .*is verified/s)
  }
  expect(await windlass('rollback')).toMatch(served === 'one' ? /is verified/ : doubt)
  expect(await get()).toBe(served)
  if (served === 'one') return

  place.write('api/src/page.js', 'one')
  expect(await windlass('deploy')).toMatch(doubt)
  if (jobs) await windlass('restart build')
  else place.write('api/dist/page', 'one')
  expect(await windlass('deploy')).not.toMatch(/not verified|Your edit/)
  expect(await get()).toBe('one')
})

test('edits that a deploy has built without replacing the service are part of the release', async () => {
  await using place = await Place.make()
  const { describe, windlass, get } = site(place)
  describe({ files: ['main.js'] }, { build: { ...build, args: ['src/page.js'], migrates: false } })
  for (const text of ['one', 'two']) {
    place.write('api/src/page.js', text)
    expect(await windlass('deploy')).toMatch(/^0 .*is verified/s)
  }
  expect(await windlass('restart build')).toMatch(/^0 .*is verified/s)
  expect(await get()).toBe('two')
  expect(await windlass('rollback')).toMatch(doubt)

  await windlass('deploy')
  place.write('api/src/more.js', 'three')
  expect(await windlass('restart build')).toMatch(doubt)
})

test('commands name the edits that they leave undeployed', async () => {
  await using place = await Place.make()
  const { describe, windlass } = programProject(place)
  const write = (text: string) => {
    for (const name of ['.env', 'src/Book.sol', 'README.md']) place.write(name, `TEXT=${text}`)
  }
  write('one')
  place.write('api/main.js', serverAnswering('1'))
  describe({}, { contracts: { kind: 'job', run: ['true'] } })
  await windlass('deploy')
  expect(await windlass('deploy')).not.toContain('warning')
  write('two')
  expect(await windlass('deploy')).toMatch(/nothing to do.*changed files: .env, src\/Book.sol\. .*`prepare`/s)

  await windlass('stop api')
  place.write('api/main.js', serverAnswering('2'))
  expect(await windlass('start api')).toMatch(/^0 .*Not deployed: api\/main.js/s)
  await place.cutPower()
  expect(await windlass('start')).toMatch(/^1 .*whole stack is down.* up/s)
})

test('a plan from another checkout says why a database would restart, and its advice prevents that', async () => {
  await using place = await Place.make()
  const { get } = programProject(place)
  const checkout = (name: string, settings: object = {}) => {
    const db = { kind: 'database', run: ['node', 'db.js'], ports: { http: place.ports.api }, ...settings }
    place.write(`${name}/db.js`, serverAnswering('process.pid'))
    place.write(`${name}/windlass.yaml`, JSON.stringify({ name: 'own', components: { db } }))
    return { directory: join(place.directory, name) }
  }
  const first = checkout('first')
  await place.done(['deploy'], first)
  const pid = await get()
  const { stdout } = await place.done(['plan'], checkout('second'))
  expect(stdout).toContain(`db restarts because its working directory changes from ${first.directory} to`)

  const deployed = await place.done(['deploy'], checkout('second', { directory: first.directory }))
  expect(deployed.stdout + deployed.stderr).not.toContain('working directory')
  expect(await get()).toBe(pid)
})
