import { spawnSync } from 'node:child_process'
import { mkdirSync, readdirSync, renameSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { Place } from '../../support/harness/place.ts'

const drawing = "require('fs').writeFileSync(process.env.WINDLASS_OUTPUTS_FILE, 'address=' + crypto.randomUUID())"

/** Answers its version, the output that it was given, and a value that it draws once for its data directory. */
const server = (version: number) => `
  const fs = require('fs')
  const file = process.env.WINDLASS_DATA_DIR + '/value'
  if (!fs.existsSync(file)) fs.writeFileSync(file, crypto.randomUUID())
  const answer = () => ({ version: ${version}, given: process.env.GIVEN, data: fs.readFileSync(file, 'utf8'), pid: process.pid })
  require('http').createServer((_, reply) => reply.end(JSON.stringify(answer()))).listen(process.env.WINDLASS_HTTP_PORT)`

const job = { kind: 'job', run: [process.execPath, 'job.cjs'], outputs: ['address'] }

const serviceOf = (place: Place, jobName: string) => ({
  kind: 'service',
  run: [process.execPath, 'server.cjs'],
  files: ['server.cjs'],
  ports: { http: place.ports.api },
  env: { GIVEN: `$(${jobName}.address)` },
})

async function answerOf(place: Place): Promise<Record<string, unknown>> {
  const reply = await fetch(`http://127.0.0.1:${place.ports.api}/`, { headers: { connection: 'close' } })
  return (await reply.json()) as Record<string, unknown>
}

test('renamed components keep their data, outputs and backups, also through a second rename and a rollback', async ({
  skip,
}) => {
  if (spawnSync('restic', ['version']).status !== 0) skip('restic is not installed')
  await using place = await Place.make()
  const password = { from: 'literal', value: 'not-secret', test: true }
  const backup = { method: 'copy', stop: true, copies: { to: join(place.directory, 'copies'), password } }
  const watcher = { kind: 'watcher', ports: { api: place.ports.metrics } }
  const describe = (name: string, formerName?: string) => {
    const components = {
      [`${name}-setup`]: { ...job, formerName: formerName && `${formerName}-setup` },
      [name]: { ...serviceOf(place, `${name}-setup`), backup, formerName },
      migrate: { kind: 'job', run: [process.execPath, 'migrate.cjs'], needs: [name] },
      watcher,
    }
    place.write('windlass.yaml', JSON.stringify({ name: 'shop', components }))
  }
  place.write('job.cjs', drawing)
  place.write('server.cjs', server(1))
  place.write('migrate.cjs', '// first')
  describe('db')
  await place.done(['up', '--detach'])
  await place.done(['backup', 'db'])
  const first = await answerOf(place)
  const restarted = { ...first, pid: expect.any(Number) }

  describe('store', 'db')
  expect((await place.done(['deploy'])).stderr).not.toContain('replaces its outputs')
  expect(await answerOf(place)).toEqual(first)
  place.write('home/data/db-0/value', 'damaged')
  await place.done(['restore', 'store', '--yes'])
  expect(await answerOf(place)).toEqual(restarted)

  describe('store')
  expect((await place.run(['deploy'])).stderr).toContain('Set `formerName: db-setup` for store-setup')
  describe('vault', 'store')
  expect((await place.run(['deploy'])).stderr).toContain('Set `formerName: db-setup` for vault-setup')
  describe('vault', 'db')
  place.write('migrate.cjs', '// second')
  place.write('server.cjs', server(2))
  expect((await place.done(['deploy'])).stdout).toContain('store is backed up first')
  expect(await answerOf(place)).toEqual({ ...restarted, version: 2 })

  const rollback = await place.done(['rollback', '2', '--verbose'])
  expect(rollback.stderr).toContain('migrate is put back without running again')
  expect(rollback.stdout).toMatch(
    /migrate ran in release \d+, and any changes that it made to vault stay.*db was backed up before the migration/s,
  )
  expect(await answerOf(place)).toEqual(restarted)
})

test('a moved project runs no job again and can be rolled back, and outputs that a change replaces are kept', async () => {
  await using place = await Place.make()
  const before = join(place.directory, 'before')
  const runBefore = async (...words: string[]) => {
    const end = await place.run(['--home', join(before, 'home'), ...words], { directory: before })
    expect(end.exitCode, end.stdout + end.stderr).toBe(0)
  }
  const node = { kind: 'service', run: [process.execPath, '-e', 'setInterval(() => {}, 1000)'], files: [] }
  const components = { node, contracts: { ...job, after: ['node'] }, api: serviceOf(place, 'contracts') }
  mkdirSync(before)
  place.write('before/windlass.yaml', JSON.stringify({ name: 'shop', components }))
  place.write('before/job.cjs', drawing)
  place.write('before/server.cjs', server(1))
  await runBefore('up', '--detach')
  const first = { ...(await answerOf(place)), pid: expect.any(Number) }
  const written = place.read('before/home/data/contracts-0/outputs')
  await runBefore('down', '--yes')

  for (const name of readdirSync(before)) renameSync(join(before, name), join(place.directory, name))
  place.write('server.cjs', server(2))
  expect((await place.done(['up', '--detach'])).stderr).not.toContain('replaces its outputs')
  expect(await answerOf(place)).toEqual({ ...first, version: 2 })
  await place.done(['rollback', '2', '--verbose'])
  expect(await answerOf(place)).toEqual(first)

  place.write('job.cjs', `${drawing} // changed`)
  const warning = 'contracts runs again, which replaces its outputs: address.'
  expect((await place.done(['plan'])).stdout).toContain(warning)
  expect((await place.done(['deploy', '--yes'])).stderr).toContain(warning)
  const kept = readdirSync(join(place.home, 'data/contracts-0')).filter((name) => name.includes('replaced'))
  expect(kept.map((name) => place.read(`home/data/contracts-0/${name}`))).toEqual([written])
})
