import { mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { homeAt } from '../files/home.ts'
import { markWritten } from './find-written.ts'
import { WrittenFiles } from './written-files.ts'

/** Saves files in the folder of a program while that writes, and returns those that count as its data. */
function dataAmong(folder: string, names: readonly string[]): readonly string[] {
  const project = realpathSync(mkdtempSync(join(tmpdir(), 'windlass-written-')))
  onTestFinished(() => rmSync(project, { recursive: true }))
  const directory = join(project, folder)
  for (const name of names) {
    mkdirSync(dirname(join(directory, name)), { recursive: true })
    writeFileSync(join(directory, name), 'text')
  }
  const home = homeAt(join(project, '.windlass'))
  const written = new WrittenFiles(home)
  markWritten({
    home,
    manifests: [
      { format: 4, rule: { directory, command: ['sh'], follows: 'directory', excluded: [] }, files: {}, links: {} },
    ],
    windows: [{ fromMs: 0, untilMs: Number.POSITIVE_INFINITY, isStarting: true }],
    written,
  })
  return names.filter((name) => written.isData(join(directory, name)))
}

test('a migration or a README that is saved while a program writes stays code, and a dump does not', () => {
  const migrations = [
    'migrations/2.sql',
    'prisma/migrations/2_title/migration.sql',
    'alembic/versions/title.py',
    'db/002_add_title.sql',
    'steps/V2__title.sql',
    'db/20260101-title/up.sql',
  ]
  const data = ['dump.sql', 'backups/2.sql', 'backups/20260101_shop.sql', 'prisma/state.json']
  expect(dataAmong('.', [...migrations, 'README.md', ...data])).toEqual(data)
})

test.each(['schema', 'migrations', 'sql'])('SQL stays code if the folder of its job is %s itself', (folder) => {
  expect(dataAmong(folder, ['tables.sql', 'state.json'])).toEqual(['state.json'])
})
