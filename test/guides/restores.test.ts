import { execFileSync } from 'node:child_process'
import { mkdirSync, readdirSync, realpathSync, statSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { expect, test } from 'vitest'
import { requirePrograms } from '../support/harness/backed-up-place.ts'
import { expectWholeIndex } from '../support/harness/indexer-script.ts'
import { Reader, readGuide } from './runner/reader.ts'

/** Links the programs of PostgreSQL into `bin`. Its server refuses root, so there it gets another user id, in a user namespace. */
function providePostgres(installed: string, bin: string): string {
  const asUser = process.getuid?.() === 0 ? 'unshare --map-user=65534 --map-group=65534' : ''
  mkdirSync(bin)
  for (const name of ['initdb', 'postgres'])
    writeFileSync(join(bin, name), `#!/bin/sh\nexec ${asUser} ${installed}/${name} "$@"\n`, { mode: 0o755 })
  for (const name of readdirSync(installed).filter((one) => /^(pg_|psql|vacuumdb)/.test(one)))
    symlinkSync(join(installed, name), join(bin, name))
  return bin
}

test('no restore, undo, rollback or major upgrade leaves a gap or a duplicate in an index', async (context) => {
  requirePrograms(context, 'initdb')
  const older =
    process.env['OLDER_POSTGRES'] ?? context.skip('needs the programs of an older PostgreSQL in OLDER_POSTGRES')
  const newer = dirname(realpathSync(execFileSync('sh', ['-c', 'command -v initdb'], { encoding: 'utf8' }).trim()))
  const reader = new Reader()
  await reader.run(`export PATH="${providePostgres(older, join(reader.directory, '../older'))}:$PATH"`)
  const placeholders = {
    YOUR_DISK: join(reader.directory, '../disk'),
    // An isolated load sees only those directories of /tmp that the variables of its program name.
    YOUR_NEW_POSTGRES: `${providePostgres(newer, join(reader.directory, '../newer'))}:${newer}`,
  }
  const query = async (sql: string) => Number(await reader.run(`psql -Atc '${sql}'`))
  const stepsOf = (page: string, heading: string) =>
    readGuide(`docs/operate/${page}.md`, placeholders).filter(({ section }) => section === heading)

  await reader.follow(stepsOf('backups', 'A database on one server'))
  for (const step of stepsOf('restore', 'Restore data')) {
    await reader.follow([step])
    await expectWholeIndex(query)
  }
  await reader.follow(stepsOf('restore', 'The clients'))
  await expectWholeIndex(query)
  await reader.follow(stepsOf('restore', 'A dump that does not load'))
  expect(statSync(join(reader.directory, 'db.sql')).mode & 0o777).toBe(0o600)

  const version = await query('show server_version_num')
  await reader.run(`psql -c 'create table last_write as select 7'`)
  await reader.follow(stepsOf('restore', 'A new major version of PostgreSQL'))
  expect(await query('show server_version_num')).toBeGreaterThan(version)
  expect(await query('table last_write')).toBe(7)
  await expectWholeIndex(query)

  await reader.follow(stepsOf('roll-back', 'Programs and data together'))
  await expectWholeIndex(query)
  expect(await reader.run('windlass health')).toContain('a backup from before the migration')
})
