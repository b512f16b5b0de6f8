import { existsSync, renameSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { Place } from '../../support/harness/place.ts'
import { programProject, serverAnswering } from '../../support/harness/program-project.ts'

/** Counts its starts in its data directory. */
const counting = `const fs = require('fs')
fs.appendFileSync(process.env.WINDLASS_DATA_DIR + '/starts', '.')
require('net').createServer().listen(process.env.WINDLASS_DB_PORT, '127.0.0.1')`

/** Deploys a database, a worker that needs it, and the service `api`, which does not. */
async function deployed(place: Place) {
  const project = programProject(place)
  const db = { kind: 'database', directory: 'db', run: ['node', 'db.js'], ports: { db: place.ports.rpc } }
  const worker = { kind: 'service', run: ['sh', '-c', 'echo >>worker.log; exec sleep 600'], files: [], needs: ['db'] }
  place.write('db/db.js', counting)
  place.write('api/main.js', serverAnswering('1'))
  project.describe({}, { db, worker })
  expect(await project.windlass('deploy')).toMatch(/^0 /)
  return { ...project, db, worker, starts: (replica: string) => place.read(`home/data/${replica}/starts`).length }
}

test('a renamed database does not start empty', async () => {
  await using place = await Place.make()
  const { windlass, describe, db, starts } = await deployed(place)
  describe({}, { store: db })
  expect(await windlass('deploy')).toMatch(/^1 .*store would start empty.*formerName: db.*--accept-new-data/s)
  describe({}, { store: { ...db, formerName: 'db' } })
  expect(await windlass('deploy')).toMatch(/^0 /)
  expect(starts('db-0')).toBe(1)

  describe({}, { other: db })
  expect(await windlass('deploy --accept-new-data')).toMatch(/^0 .*You have accepted/s)
  expect(await windlass('rollback')).toMatch(/^0 /)
  expect([starts('db-0'), starts('other-0')]).toEqual([2, 1])
})

test('a database can be removed while a service is added', async () => {
  await using place = await Place.make()
  const { windlass, describe, worker } = await deployed(place)
  describe({}, { mailer: { ...worker, needs: [] } })
  expect(await windlass('deploy')).toMatch(/^0 /)
})

test.each(['down', 'a power cut'])(
  'after %s, `up` starts all that does not need a database whose data is gone',
  async (end) => {
    await using place = await Place.make()
    const { windlass, get, starts } = await deployed(place)
    const [data, aside] = [join(place.home, 'data/db-0'), join(place.directory, 'disk')]
    await (end === 'down' ? windlass('down --yes') : place.cutPower())
    renameSync(data, aside)

    const refused = /^1 .*the data of db-0 in \S+ has vanished.*--accept-new-data/s
    expect(await windlass('up --detach')).toMatch(refused)
    expect(await get()).toBe('1')
    expect(await windlass('up --detach')).toMatch(refused)
    if (end === 'down') expect(place.read('worker.log')).toHaveLength(1)

    renameSync(aside, data)
    expect(await windlass('up --detach')).toMatch(/^0 /)
    expect(starts('db-0')).toBe(2)
  },
)

/** Deploys a service that runs from a build, and writes an upload beside its code at each start. */
async function withUploads(place: Place) {
  const project = programProject(place)
  const script = `mkdir -p uploads; touch uploads/$$; ls uploads | wc -l >${place.directory}/count; exec sleep 600`
  const web = { kind: 'service', directory: 'web', run: ['sh', 'web.sh'], prepare: [] }
  place.write('web/web.sh', script)
  place.write('api/main.js', serverAnswering('1'))
  project.describe({}, { web })
  const state = join(place.directory, 'state')
  const windlass = (line: string) => project.windlass(line, { XDG_STATE_HOME: state })
  expect(await windlass('deploy')).toMatch(/^0 /)
  const expectUploads = (count: number) => expect.poll(() => Number(place.read('count'))).toBe(count)
  await expectUploads(1)
  return {
    ...project,
    windlass,
    web,
    state,
    expectUploads,
    /** Windlass keeps the uploads even when it deletes the stack. */
    async [Symbol.asyncDispose]() {
      await windlass('down --volumes --yes')
      rmSync(place.home, { recursive: true, force: true })
    },
  }
}

test('a service that is renamed or loses `prepare` does not start without the files that it has written', async () => {
  await using place = await Place.make()
  await using project = await withUploads(place)
  const { windlass, describe, web, expectUploads } = project
  describe({}, { web: { ...web, prepare: undefined } })
  expect(await windlass('deploy')).toMatch(/^1 .*web would run without `prepare`/s)
  describe({}, { app: web })
  expect(await windlass('deploy')).toMatch(/^1 .*app would start empty.*formerName: web.*--accept-new-data/s)
  place.write('other/other.js', 'setInterval(() => {}, 1000)')
  describe({}, { other: { kind: 'service', directory: 'other', run: ['node', 'other.js'], prepare: [] } })
  expect(await windlass('plan')).not.toContain('would start empty')
  describe({}, { app: { ...web, formerName: 'web' } })
  expect(await windlass('deploy')).toMatch(/^0 /)
  expect(await windlass('restart app')).toMatch(/^0 /)
  await expectUploads(2)
})

test('a service whose builds have vanished with its files starts once they are back, or with a consent', async () => {
  await using place = await Place.make()
  await using project = await withUploads(place)
  const { windlass, get, state, expectUploads } = project
  const moveAway = async () => {
    await windlass('down --yes')
    renameSync(state, `${state}-aside`)
  }
  renameSync(state, `${state}-aside`)
  expect(await windlass('restart web')).toMatch(/^1 .*web-0 was left as it is/s)
  renameSync(`${state}-aside`, state)

  await moveAway()
  for (const _ of ['first', 'second'])
    expect(await windlass('up --detach')).toMatch(/^1 .*the data of web-0 in \S+ has vanished/s)
  expect(await get()).toBe('1')
  rmSync(state, { recursive: true, force: true })
  renameSync(`${state}-aside`, state)
  expect(await windlass('up --detach')).toMatch(/^0 /)
  await expectUploads(2)

  await moveAway()
  expect(await windlass('up --detach --accept-new-data')).toMatch(/^0 /)
  await expectUploads(1)
  await windlass('down --yes')
  expect(await windlass('up --detach')).toMatch(/^0 /)
})

test('`restart` leaves a process running that could not start again', async () => {
  await using place = await Place.make()
  const { windlass, starts } = await deployed(place)
  const [data, aside] = [join(place.home, 'data/db-0'), join(place.directory, 'disk')]
  await expect.poll(() => existsSync(join(place.home, 'volumes/db-0.held'))).toBe(true)
  renameSync(data, aside)
  expect(await windlass('restart db')).toMatch(/^1 .*db-0 was left as it is.*has vanished/s)
  renameSync(aside, data)
  expect(await windlass('health')).toMatch(/^0 /)
  expect(starts('db-0')).toBe(1)
})
