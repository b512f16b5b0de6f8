import { execFileSync, spawn, spawnSync } from 'node:child_process'
import { globSync, readFileSync, renameSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { expect, type TestContext, test } from 'vitest'
import { backupIn, outputOf, requirePrograms, writeWatchedStack } from '../support/harness/backed-up-place.ts'
import { needsProgram } from '../support/harness/needs-program.ts'
import { Place } from '../support/harness/place.ts'

const cluster = 'home/data/db-0/postgres'

/** A database, a job that creates a table through its URL, and a service that only has the URL. */
function componentsOf(context: TestContext, place: Place, settings: object = {}) {
  needsProgram(context, 'psql')
  const client = { needs: ['db'], env: { DATABASE_URL: '$(DB_URL)' } }
  const create = 'psql "$DATABASE_URL" -c "create table if not exists orders (item text)"'
  return {
    db: { kind: 'database', preset: 'postgres', ports: { sql: place.ports.api }, ...settings },
    migrate: { kind: 'job', run: ['sh', '-c', create], retries: 0, ...client },
    api: { kind: 'service', run: ['sleep', '3600'], ...client },
  }
}

function writeStack(place: Place, components: object): void {
  place.write('windlass.yaml', JSON.stringify({ name: 'shop', components }))
}

async function inApi(place: Place, line: string): Promise<string> {
  return (await place.done(['exec', 'api', '--', 'sh', '-c', line], { ownProcess: true })).stdout.trim()
}

const query = (place: Place, sql: string) => inApi(place, `psql "$DATABASE_URL" -Atc "${sql}"`)

test('clients log in with a password that nothing shows, and the data outlasts `down`', async (context) => {
  await using place = await Place.make()
  writeStack(place, componentsOf(context, place, { args: ['-c', 'max_connections=33'] }))
  const started = await outputOf(place, ['up', '--detach'])
  await query(place, "insert into orders values ('first')")
  expect(await query(place, "select current_setting('listen_addresses'), current_setting('max_connections')")).toBe(
    '127.0.0.1|33',
  )
  expect(await query(place, 'select rolpassword from pg_authid where oid = 10')).toMatch(/^SCRAM-SHA-256/)

  const [pid] = place.read(`${cluster}/postmaster.pid`).split('\n')
  expect(readFileSync(`/proc/${pid}/status`, 'utf8')).toMatch(/^Uid:(\s+[1-9]\d*){4}$/m)
  const stranger = spawnSync('psql', [`postgres://postgres:wrong@127.0.0.1:${place.ports.api}`, '-c', 'select'])
  expect(String(stranger.stderr)).toContain('password authentication failed')

  const password = await inApi(place, 'echo $DB_PASSWORD')
  expect(password).toMatch(/^[0-9a-f]{32}$/)
  expect(started).not.toContain(password)
  const holders = execFileSync('grep', ['-rl', password, '.'], { cwd: place.home, encoding: 'utf8' })
  expect(holders.split('\n').filter((path) => path && !path.startsWith('./secrets/'))).toEqual([])
  expect(await outputOf(place, ['deploy'])).toContain('nothing to do')

  await place.done(['down', '--yes'])
  await place.done(['up', '--detach'])
  const { stdout } = await place.done(['exec', 'db', '--', 'psql', '-Atc', 'table orders'], { ownProcess: true })
  expect(stdout).toBe('first\n')
})

test('it starts although another process of its user has the number in its lock file', async (context) => {
  await using place = await Place.make()
  writeStack(place, componentsOf(context, place))
  await place.done(['up', '--detach'])
  await query(place, "insert into orders values ('first')")
  const lock = place.read(`${cluster}/postmaster.pid`)
  await place.done(['down', '--yes'])
  const other = spawn('sleep', ['3600'], { uid: statSync(join(place.directory, cluster)).uid, cwd: '/' })
  context.onTestFinished(() => void other.kill())
  place.write(`${cluster}/postmaster.pid`, lock.replace(/^\d+/, String(other.pid)))
  await place.done(['up', '--detach'])
  expect(await query(place, 'table orders')).toBe('first')
})

test('a missing server, or data of another version or in another place, is refused and stays as it is', async (context) => {
  await using place = await Place.make()
  const { db } = componentsOf(context, place)
  const snapshot = () =>
    globSync('home/data/db-0/**', { cwd: place.directory }).map((path) => {
      const stats = statSync(join(place.directory, path))
      return [path, stats.isFile() && stats.mtimeMs, stats.uid]
    })
  const failureOfUp = async () => {
    const { exitCode, stdout, stderr } = await place.run(['up', '--detach'])
    expect(exitCode).not.toBe(0)
    await place.done(['down', '--yes'])
    return stdout + stderr
  }
  writeStack(place, { db: { ...db, run: ['/opt/none/postgres'] } })
  expect(await failureOfUp()).toContain('PostgreSQL is not installed: /opt/none/postgres was not found')
  writeStack(place, { db })
  await place.done(['up', '--detach'])
  await place.done(['down', '--yes'])

  place.write(`${cluster}/PG_VERSION`, '10\n')
  const ofOtherVersion = snapshot()
  expect(await failureOfUp()).toMatch(/is of PostgreSQL 10, but the installed server has version \d+/)
  expect(snapshot()).toEqual(ofOtherVersion)

  renameSync(join(place.directory, cluster), join(place.directory, `${cluster}-old`))
  const inOtherPlace = snapshot()
  expect(await failureOfUp()).toContain('holds no cluster, but ./postgres-old/')
  expect(snapshot()).toEqual(inOtherPlace)
})

test('its backups are dumps, which also restore on a new server with another password', async (context) => {
  requirePrograms(context)
  await using place = await Place.make()
  writeWatchedStack(place, componentsOf(context, place, { backup: backupIn(place, {}) }))
  await place.done(['up', '--detach'])
  await query(place, "insert into orders values ('first')")
  const password = await inApi(place, 'echo $DB_PASSWORD')
  await place.done(['backup'])
  await place.done(['drill'])

  await place.done(['down', '--yes', '--volumes'])
  await place.done(['restore'])
  await place.done(['up', '--detach'])
  expect(await inApi(place, 'echo $DB_PASSWORD')).not.toBe(password)
  expect(await query(place, 'table orders')).toBe('first')
})

test('a Procfile starts on a new database, and a bad release is stopped', async (context) => {
  for (const program of ['psql', 'caddy']) needsProgram(context, program)
  await using place = await Place.make()
  const server = `const { execSync } = require('node:child_process')
const answer = () => process.env.GREETING + process.env.SESSION_SECRET + execSync('psql "$DATABASE_URL" -Atc "table orders"')
require('node:http').createServer((_, response) => response.end(answer())).listen(process.env.PORT, '127.0.0.1')
`
  const files = {
    Procfile:
      'web: node server.js\nrelease: psql "$DATABASE_URL" -f migrations/1.sql\nMail_Worker: sleep 3600\nconsole: node\n',
    'package.json': '{}',
    'package-lock.json': '{ "lockfileVersion": 3, "packages": {} }',
    'migrations/1.sql': "create table orders as select 'first' as item",
    'server.js': server,
    '.env.example': `PORT=${place.ports.p2p}\nGREETING='hello '\nSESSION_SECRET=\nDATABASE_URL=postgres://localhost/shop\n`,
    '.env': `SESSION_SECRET='private '\nDATABASE_URL=postgres://production@127.0.0.1:${place.ports.otherP2p}/shop\n`,
    '.gitignore': 'home\n',
  }
  for (const [name, text] of Object.entries(files)) place.write(name, text)
  await place.done(['init', '--from', 'Procfile'], { ownProcess: true })
  const withFreePorts = place
    .read('windlass.yaml')
    .replace('http: 8090', `http: ${place.ports.rpc}`)
    .replace('preset: postgres', `$&\n    ports: { sql: ${place.ports.api} }`)
  place.write('windlass.yaml', withFreePorts)
  await place.done(['up', '--detach'])
  const page = async () => (await fetch(`http://localhost:${place.ports.p2p}`)).text()
  expect(await page()).toBe('hello private first\n')

  place.write('migrations/1.sql', "update orders set item = 'second'")
  await place.done(['deploy'])
  expect(await page()).toBe('hello private second\n')

  place.write('server.js', `${server}throw new Error('a typo')`)
  expect(await outputOf(place, ['deploy'], 3)).toContain('a typo')
  expect(await page()).toBe('hello private second\n')
})
