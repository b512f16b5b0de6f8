import { renameSync } from 'node:fs'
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
