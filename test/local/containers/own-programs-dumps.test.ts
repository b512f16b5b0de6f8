import { execFileSync, spawnSync } from 'node:child_process'
import { expect, type TestContext, test } from 'vitest'
import { runnableImage } from '../../../packages/local/testing/containers.ts'
import { backupIn, outputOf, requirePrograms, writeWatchedStack } from '../../support/harness/backed-up-place.ts'
import { expectWholeIndex, indexerScript } from '../../support/harness/indexer-script.ts'
import { Place } from '../../support/harness/place.ts'

const dataPath = '/var/lib/postgresql/data'
const variables = { POSTGRES_USER: 'shop', POSTGRES_DB: 'shop', PGUSER: 'shop', PGHOST: '127.0.0.1' }

function postgresImage(context: TestContext): string {
  context.skip(spawnSync('docker', ['ps']).status !== 0, 'Docker does not run here')
  requirePrograms(context, 'docker-compose')
  return runnableImage(context, ['docker.io/library/postgres:17', 'docker.io/library/postgres:15'])
}

async function sql(place: Place, text: string): Promise<string> {
  return (await place.done(['exec', 'db', 'psql', '-Atc', text])).stdout.trim()
}

async function expectRoundTrip(place: Place): Promise<void> {
  await sql(place, "drop table if exists orders; create table orders as select 'old' as item")
  await place.done(['backup'])
  await sql(place, "update orders set item = 'new'")
  await place.done(['restore', 'db', '--yes'])
  expect(await sql(place, 'table orders')).toBe('old')
  await place.done(['restore', 'db', '--undo'])
  expect(await sql(place, 'table orders')).toBe('new')
  expect(execFileSync('docker', ['ps', '--all'], { encoding: 'utf8' })).not.toContain('windlass-load')
}

async function expectRestoreOnNewServer(place: Place): Promise<void> {
  await place.done(['down', '--yes', '--volumes'])
  await place.done(['restore'])
  await place.done(['up', '--detach', '--yes'])
  expect(await sql(place, 'table orders')).toBe('old')
}

test('PostgreSQL in a container is dumped, drilled and restored, also on a new server', async (context) => {
  const image = postgresImage(context)
  await using place = await Place.make({ ownProcess: true })
  const db = {
    kind: 'database',
    image,
    dataPath,
    ports: { sql: 5432 },
    publish: { sql: place.ports.api },
    healthCommand: ['pg_isready'],
    env: variables,
    secrets: { 'postgres-password': { from: 'literal', value: 'for-tests', test: true } },
    secretEnv: { PGPASSWORD: 'postgres-password' },
    backup: backupIn(place, { preset: 'postgres', check: ['psql', '-c', 'table orders'] }),
  }
  writeWatchedStack(place, { db })
  await place.done(['up', '--detach'])
  await expectRoundTrip(place)
  expect(await outputOf(place, ['drill'])).toContain('its check passes')
  await expectRestoreOnNewServer(place)
})

test('a compose service that shares its socket is restored by commands and by the preset, and keeps its other mounts', async (context) => {
  const image = postgresImage(context)
  await using place = await Place.make({ ownProcess: true })
  const entrypoint = execFileSync('docker', ['inspect', '-f', '{{index .Config.Entrypoint 0}}', image])
    .toString()
    .trim()
  const db = {
    image,
    // Like the official image, the container starts as root and runs its server as another user.
    user: 'root',
    entrypoint: ['setpriv', '--reuid=999', '--regid=999', '--clear-groups', entrypoint],
    command: ['postgres', '-k', '/tmp'],
    environment: { ...variables, PGHOST: '/tmp', POSTGRES_PASSWORD: 'for-tests' },
    volumes: [`data:${dataPath}`, 'sockets:/tmp', './notes:/notes'],
    healthcheck: { test: ['CMD', 'pg_isready', '-h', '127.0.0.1'], interval: '1s', retries: 120 },
  }
  place.write('notes/kept', 'mine')
  place.write('compose.yaml', `services: ${JSON.stringify({ db })}\nvolumes: { data: {}, sockets: {} }`)
  expect(await outputOf(place, ['init', '--from', 'compose.yaml'])).toContain(`preset: postgres, paths: [${dataPath}]`)
  const deploy = (settings: object) => {
    writeWatchedStack(place, { project: { kind: 'compose', backups: { db: backupIn(place, settings) } } })
    return place.done(['up', '--detach', '--yes'])
  }
  await deploy({ preset: 'postgres' })
  expect(await outputOf(place, ['backup'], 1)).toContain('under `paths`')

  const paths = [dataPath]
  await deploy({ paths, dump: ['pg_dump', '--clean', '--if-exists'], load: ['psql', '--set', 'ON_ERROR_STOP=1'] })
  await expectRoundTrip(place)
  await deploy({ paths, preset: 'postgres' })
  await expectRoundTrip(place)
  await expectRestoreOnNewServer(place)
  expect(place.read('notes/kept')).toBe('mine')
})

test('a restore restarts the clients in a compose project, names their changed login, and refuses data in use', async (context) => {
  const image = postgresImage(context)
  await using place = await Place.make({ ownProcess: true })
  const db = {
    image,
    environment: { ...variables, POSTGRES_PASSWORD: 'for-tests', PGPASSWORD: 'for-tests' },
    volumes: [`data:${dataPath}`],
    healthcheck: { test: ['CMD', 'pg_isready'], interval: '1s', retries: 120 },
  }
  const deploy = (password: string) => {
    const environment = { PGHOST: 'db', PGUSER: 'shop', PGPASSWORD: password, PGCONNECT_TIMEOUT: '5' }
    const indexer = { image, entrypoint: ['sh', '-c', indexerScript.replaceAll('$', '$$$$')], environment }
    place.write('compose.yaml', JSON.stringify({ services: { db, indexer }, volumes: { data: {} } }))
    return place.done(['up', '--detach', '--yes'])
  }
  const query = async (text: string) => Number(await sql(place, text))
  writeWatchedStack(place, { project: { kind: 'compose', backups: { db: backupIn(place, { preset: 'postgres' }) } } })
  await deploy('for-tests')
  await expectWholeIndex(query)
  await place.done(['backup'])
  await expectWholeIndex(query)
  for (const flag of ['--yes', '--undo']) {
    const output = await outputOf(place, ['restore', 'db', flag])
    expect(output).toContain('restarted with this data: indexer')
    expect(output).not.toContain('changed since')
    await expectWholeIndex(query)
  }

  await sql(place, "alter role shop password 'rotated'")
  await deploy('rotated')
  expect(await outputOf(place, ['restore', 'db', '--yes'])).toMatch(
    /not verified: .*PGPASSWORD of indexer changed since/i,
  )

  const docker = (...words: string[]) => execFileSync('docker', words, { encoding: 'utf8' }).trim()
  const server = (await place.done(['exec', 'db', 'cat', '/etc/hostname'])).stdout.trim()
  const foreign = docker('run', '--detach', '--volumes-from', server, '--entrypoint', 'sleep', image, 'infinity')
  using _ = { [Symbol.dispose]: () => void docker('rm', '--force', foreign) }
  expect(await outputOf(place, ['restore', 'db', '--undo'], 1)).toContain('LOCAL_DATA_SHARED')
})
