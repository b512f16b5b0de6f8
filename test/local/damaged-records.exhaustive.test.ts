import { execFileSync } from 'node:child_process'
import { existsSync, globSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import { expect, test } from 'vitest'
import { homeAt } from '../../packages/local/src/files/home.ts'
import { recordFiles } from '../../packages/local/src/files/record-file.ts'
import { startSupervisor } from '../../packages/local/src/launch/start-supervisor.ts'
import { storedRecords } from '../../packages/target/src/records/stored-record.ts'
import { Place } from '../support/harness/place.ts'

const packages = resolve(import.meta.dirname, '../../packages')
const search = [
  '-rlE',
  'define(Record|File)\\(',
  '--include=*.ts',
  '--exclude=*.test.ts',
  '--exclude-dir=node_modules',
  packages,
]
for (const module of execFileSync('grep', search, { encoding: 'utf8' }).trim().split('\n')) await import(module)

/** Every record, with the pattern of its files. Those of one group are damaged together, since none of them stands in for another. */
const records = [
  ...storedRecords.map(({ definition: { name, isHistory } }) => ({
    pattern: `records/${name}.json`,
    group: isHistory ? 'the newest history' : 'the other records of the release',
    isReported: !isHistory || name === 'release-*',
  })),
  ...recordFiles.map(({ definition: { name, spare, isVolatile } }) => ({
    pattern: name,
    group: name.startsWith('desired/') ? 'the desired state' : `the files ${spare ? 'with' : 'without'} a spare`,
    isReported: !isVolatile,
  })),
]

const damages = {
  truncated: (text: string) => text.slice(0, text.length / 2),
  empty: () => '',
  deleted: () => undefined,
  newer: () => '{"version":"99","fromTheFuture":true}',
}

const server = `http.createServer((_, response) => response.end(process.env.TEXT)).listen(process.env.WINDLASS_HTTP_PORT, '127.0.0.1')`
const address = '0x1234567890'

/** Starts a stack whose `api` is in its second version, whose `contract` has run, and whose `payer` is stopped. */
async function startStack(place: Place) {
  const service = (port: number) => ({ kind: 'service', run: [process.execPath, '-e', server], ports: { http: port } })
  const runs = join(place.directory, 'runs')
  place.write('contract/deploy.sh', `printf . >>${runs}; printf address=${address} >"$WINDLASS_OUTPUTS_FILE"`)
  place.write('key', 'for-tests')
  const describe = (version: string) => {
    const components = {
      contract: { kind: 'job', directory: 'contract', prepare: [], run: ['sh', 'deploy.sh'], outputs: ['address'] },
      api: { ...service(place.ports.rpc), env: { TEXT: `${version} $(contract.address)` } },
      payer: { ...service(place.ports.api), secrets: { key: { from: 'file', path: 'key' } } },
    }
    place.write('windlass.yaml', JSON.stringify({ name: 'shop', components }))
  }
  for (const version of ['one', 'two']) {
    describe(version)
    await place.done(['deploy'])
  }
  await place.done(['stop', 'payer'])
  const get = (port: number) =>
    fetch(`http://127.0.0.1:${port}`).then(
      (response) => response.text(),
      () => 'down',
    )
  return { describe, api: () => get(place.ports.rpc), payer: () => get(place.ports.api) }
}

/** Returns the files of a record, except for those of `api`, which must not suffer. One that the stack lacks is made up for `other`. */
function filesOf(place: Place, pattern: string): readonly string[] {
  const present = globSync(join(place.home, pattern)).filter(
    (path) => !/\bapi\b|Fapi/.test(path.slice(place.home.length)),
  )
  if (/\d{6}\.json$/.test(present[0] ?? '')) return present.toSorted().slice(-1)
  return present.length > 0 ? present : [join(place.home, pattern.replaceAll('*', 'other'))]
}

const rows = [...Map.groupBy(records, ({ group }) => group)].flatMap(([group, members]) =>
  Object.entries(damages).map(([damage, apply]) => ({ group, members, damage, apply })),
)

test.for(rows)('with $group $damage, the stack can still be run', async ({ members, apply }) => {
  await using place = await Place.make()
  const { describe, api, payer } = await startStack(place)
  await place.cutPower()
  expect(await api()).toBe('down')

  const reported: string[] = []
  using madeUp = new DisposableStack()
  for (const { pattern, isReported } of members)
    for (const path of filesOf(place, pattern)) {
      if (!existsSync(path))
        madeUp.defer(() => rmSync(path.replace(/\/other\/.*/, '/other'), { force: true, recursive: true }))
      const text = apply(existsSync(path) ? readFileSync(path, 'utf8') : '{"version":1}')
      const created = mkdirSync(dirname(path), { recursive: true })
      if (created) madeUp.defer(() => rmSync(created, { force: true, recursive: true }))
      if (text === undefined) rmSync(path, { force: true })
      else writeFileSync(path, text)
      // A later version may add fields to the record of the unit.
      if (text !== undefined && isReported && !(path.endsWith('service.json') && text.includes('99')))
        reported.push(basename(path, '.json'))
    }

  const { stdout } = await place.done(['status'])
  expect.soft(reported.filter((name) => !stdout.includes(name)).join()).toBe('')
  startSupervisor(homeAt(place.home), { PATH: process.env['PATH'] ?? '' })
  await expect.poll(api).toBe(`two ${address}`)
  await place.done(['logs', 'api'])
  await place.done(['stop', 'api'])
  expect(await api()).toBe('down')
  await place.done(['rollback', '2'])
  await place.done(['start', 'api'])
  expect(await api()).toBe(`one ${address}`)
  describe('three')
  await place.done(['deploy'])
  expect([await api(), await payer(), place.read('runs')]).toEqual([`three ${address}`, 'down', '.'])
  await place.done(['down', '--volumes', '--yes'])
  expect(globSync(join(place.home, 'data/*-0'))).toEqual([])
})

test.for(Object.entries(damages).slice(0, 3))(
  '%s outputs come from the release, and the job does not run again',
  async ([, apply]) => {
    await using place = await Place.make()
    const { api } = await startStack(place)
    const text = apply(place.read('home/data/contract-0/outputs'))
    if (text === undefined) rmSync(join(place.home, 'data/contract-0/outputs'))
    else place.write('home/data/contract-0/outputs', text)
    expect((await place.done(['status'])).stdout).toMatch(new RegExp(`${address}.*outputs is damaged`, 's'))
    await place.done(['down', '--yes'])
    await place.done(['up', '--detach'])
    expect([await api(), place.read('runs')]).toEqual([`two ${address}`, '.'])
  },
)

test('`stop` ends a replica whose desired state is damaged and has no spare, and a deploy keeps a copy of what it replaces', async () => {
  await using place = await Place.make()
  const { api } = await startStack(place)
  rmSync(join(place.home, 'secrets/spares'), { recursive: true })
  for (const file of ['desired/processes%2Fapi.json', 'records/open-change.json', 'records/release-000003.json'])
    place.write(`home/${file}`, '{"torn')
  await place.done(['stop', 'api'])
  expect(await api()).toBe('down')
  await place.done(['deploy'])
  await place.done(['start', 'api'])
  expect([await api(), place.read('runs')]).toEqual([`two ${address}`, '.'])
  const copies = globSync(join(place.home, 'secrets/damaged/*')).map((path) => readFileSync(path, 'utf8'))
  expect(copies).toEqual(['{"torn', '{"torn'])
  expect((await place.done(['status'])).stdout).toContain('records/open-change.json was replaced')
})

test('`stop` and `up` work although the only release and its configuration are damaged', async () => {
  await using place = await Place.make()
  const api = { kind: 'service', run: [process.execPath, '-e', server], ports: { http: place.ports.rpc } }
  place.write('windlass.yaml', JSON.stringify({ name: 'shop', components: { api } }))
  await place.done(['deploy'])
  place.write('home/records/release-000001.json', '')
  for (const path of globSync(join(place.home, 'config/*'))) writeFileSync(path, '')
  await place.done(['stop', 'api'])
  await expect(fetch(`http://127.0.0.1:${place.ports.rpc}`)).rejects.toThrow()
  await place.done(['up', '--detach'])
  expect((await place.done(['history'])).stdout).toMatch(/^2 +superseded +\S/m)
  await place.done(['start', 'api'])
  expect((await fetch(`http://127.0.0.1:${place.ports.rpc}`)).ok).toBe(true)
})

test.for(Object.entries(damages))(
  'with its desired state and config %s, a program boots as it was',
  async ([, apply]) => {
    await using place = await Place.make()
    const program = server.replace('process.env.TEXT', 'fs.readFileSync(process.env.WINDLASS_CONFIG_FILE)')
    const api = {
      kind: 'service',
      run: [process.execPath, '-e', program],
      ports: { http: place.ports.rpc },
      config: { fee: 3 },
    }
    place.write('windlass.yaml', JSON.stringify({ name: 'shop', components: { api } }))
    await place.done(['deploy'])
    const config = () =>
      fetch(`http://127.0.0.1:${place.ports.rpc}`).then(
        (response) => response.json(),
        () => 'down',
      )
    await place.cutPower()
    expect(await config()).toBe('down')
    for (const path of globSync(join(place.home, '{config,desired}/*'))) {
      const text = apply(readFileSync(path, 'utf8'))
      if (text === undefined) rmSync(path)
      else writeFileSync(path, text)
    }
    startSupervisor(homeAt(place.home), { PATH: process.env['PATH'] ?? '' })
    await expect.poll(config).toEqual({ fee: 3 })
  },
)

test('damaged stored code is named, stops a rollback before it begins, and is repaired by a deploy', async () => {
  await using place = await Place.make()
  const api = {
    kind: 'service',
    directory: 'api',
    run: [process.execPath, 'main.cjs'],
    ports: { http: place.ports.rpc },
  }
  place.write('windlass.yaml', JSON.stringify({ name: 'shop', components: { api } }))
  const deploy = (version: string) => {
    place.write(
      'api/main.cjs',
      `const http = require('http'); process.env.TEXT = '${version} ' + process.pid; ${server}`,
    )
    return place.done(['deploy'])
  }
  const get = async () => (await fetch(`http://127.0.0.1:${place.ports.rpc}`)).text()
  await deploy('one')
  await deploy('two')
  const running = await get()
  for (const path of globSync(join(place.home, 'programs/files/*'))) {
    rmSync(path)
    writeFileSync(path, '')
  }
  expect((await place.done(['status'])).stdout).toContain('stored code of api is damaged')
  expect(await place.run(['rollback'])).toMatchObject({ exitCode: 1, stderr: expect.stringContaining('main.cjs') })
  place.write('api/main.cjs', 'throw new Error()')
  expect((await place.done(['plan'])).stdout).toContain('api cannot be rolled back')
  await deploy('two')
  expect(await get()).toBe(running)
  expect((await place.done(['status'])).stdout).not.toContain('damaged')
  await deploy('three')
  await place.done(['rollback'])
  expect(await get()).toMatch(/^two /)

  // After a failed rollback, the next one applies nothing, and only starts the replica.
  for (const path of globSync(join(place.home, 'programs/files/*'))) rmSync(path)
  place.write('api/main.cjs', 'throw new Error()')
  expect(await place.run(['deploy'])).toMatchObject({ exitCode: 5 })
  expect((await place.run(['rollback'])).stderr).toContain('Nothing was changed: the stored code of api')
})
