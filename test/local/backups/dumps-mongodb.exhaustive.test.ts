import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, existsSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, test } from 'vitest'
import { backupIn, listBackups, requirePrograms, writeWatchedStack } from '../../support/harness/backed-up-place.ts'
import { Place } from '../../support/harness/place.ts'

/** Writes each number to one database and then to another, so that their counts never differ by more than 1. */
const writer = `for (let n = 0; ; n++) {
  for (const name of ['first', 'second']) db.getSiblingDB(name).rows.insertOne({ n });
  if (n === 20) print('writing');
}`

test.for(['a standalone server', 'a replica set'])(
  '%s is restored to one moment, with its users',
  async (form, context) => {
    requirePrograms(context, 'mongod', 'mongodump', 'mongosh')
    await using place = await Place.make()
    const isReplicaSet = form === 'a replica set'
    const port = String(place.ports.api)
    const start = `cd "$WINDLASS_DATA_DIR"; [ -d db ] || { mkdir db; echo fortests >key; chmod 400 key; }
    exec mongod --dbpath db --port ${port} --directoryperdb --setParameter shutdownTimeoutMillisForSignaledShutdown=0 "$@"`
    const db = {
      kind: 'database',
      run: ['sh', '-c', start, 'sh', ...(isReplicaSet ? ['--replSet', 'shop', '--keyFile', 'key'] : ['--auth'])],
      directory: 'code',
      ports: { mongodb: place.ports.api },
      env: { MONGO_INITDB_ROOT_USERNAME: 'root', PATH: `${place.directory}/bin:${process.env['PATH']}` },
      secrets: { 'mongo-initdb-root-password': { from: 'literal', value: 'open sesame', test: true } },
      backup: backupIn(place, { preset: 'mongodb' }),
    }
    place.write('code/empty', '')
    writeWatchedStack(place, { db })
    await place.done(['up', '--detach'])
    const options = { env: { ...process.env, HOME: place.directory } }
    const wordsOf = (script: string) => ['--quiet', '--port', port, 'admin', '--eval', `disableTelemetry(); ${script}`]
    const query = async (script: string) =>
      (await promisify(execFile)('mongosh', wordsOf(script), options)).stdout.trim()
    const untilPrimary = 'while (!db.hello().isWritablePrimary) sleep(100);'
    const login = `${untilPrimary} db.auth('root', 'open sesame');`
    await query(`${isReplicaSet ? 'rs.initiate();' : ''} ${untilPrimary}
    db.createUser({ user: 'root', pwd: 'open sesame', roles: ['root'] }); ${login}
    db.createRole({ role: 'clerk', privileges: [], roles: ['read'] })`)
    {
      using writing = spawn('mongosh', wordsOf(login + writer), options)
      await once(writing.stdout, 'data')
      await place.done(['backup'])
    }
    if (!isReplicaSet) {
      const reached = join(place.directory, 'reached')
      place.write('bin/mongodump', `#!/bin/sh\ntouch ${reached}\nexec sleep 3600`)
      chmodSync(join(place.directory, 'bin/mongodump'), 0o755)
      const killed = place.start(['backup'])
      await expect.poll(() => existsSync(reached)).toBe(true)
      killed.signal('SIGKILL')
      expect(await listBackups(place)).toHaveLength(1)
    }
    // This would wait for ever if the killed dump had left the writes blocked.
    await query(`${login} db.getSiblingDB('first').dropDatabase(); db.dropRole('clerk')`)

    await place.done(['restore', 'db', '--yes'])
    const state = await query(`${login} db.getSiblingDB('third').rows.insertOne({});
    const count = (name) => db.getSiblingDB(name).rows.countDocuments();
    JSON.stringify([count('first'), count('second'), db.getRole('clerk').role])`)
    const [first, second, role] = JSON.parse(state)
    expect(second).toBeGreaterThan(20)
    expect(first - second).toBeOneOf([0, 1])
    expect([role, place.read('home/data/db-0/key')]).toEqual(['clerk', 'fortests\n'])
  },
)
