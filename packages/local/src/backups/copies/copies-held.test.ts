import { spawnSync } from 'node:child_process'
import { mkdtempDisposableSync } from 'node:fs'
import { hostname, tmpdir } from 'node:os'
import { join } from 'node:path'
import type { LocalBackup } from '@windlass/target/local-backup'
import { holdArguments } from '@windlass/target/volumes'
import { expect, test } from 'vitest'
import { deleteOldCopies, listCopies, openRepository } from './copies.ts'
import { restic } from './restic.ts'

test('a held copy outlives `keep` until its hold ends, and that of another project for good', {
  timeout: 120_000,
}, async ({ signal, skip }) => {
  skip(spawnSync('restic', ['version']).status !== 0, 'needs restic on the PATH')
  using directory = mkdtempDisposableSync(join(tmpdir(), 'windlass-copies-'))
  const inherited = { PATH: process.env['PATH'] ?? '', HOME: directory.path }
  const repository = {
    address: join(directory.path, 'copies'),
    secrets: { RESTIC_PASSWORD: 'for-tests' },
    inherited,
    home: directory.path,
  }
  const backup = { environment: 'local', keep: { days: 1, weeks: 0, months: 0 } } as LocalBackup
  const run = { signal, report: () => undefined, component: 'node', rendered: { resources: [], workloads: [] } }
  await openRepository(repository, run)
  const tags = `format=1,windlass-local,environment=local,machine=${hostname()}`
  const originOf = (home: string) => Buffer.from(JSON.stringify({ home, directories: [] })).toString('base64url')
  for (const [month, home] of Object.entries({ '01': repository.home, '02': tmpdir(), '03': repository.home }))
    await restic(
      repository,
      [
        'backup',
        '--tag',
        `${tags},origin=${originOf(home)}`,
        '--time',
        `2020-${month}-01 12:00:00`,
        import.meta.filename,
      ],
      run,
    )
  let copies = await listCopies(repository, backup, run)
  for (const isHeld of [true, false]) {
    await restic(repository, holdArguments({ ...run, backups: copies.slice(-1), isHeld }), run)
    await deleteOldCopies(repository, backup, { ...run, earlier: await openRepository(repository, run) })
    copies = await listCopies(repository, backup, run)
    expect(copies).toHaveLength(isHeld ? 3 : 2)
  }

  // The last copy before a break stays for the longest period, although a newer one of the same month exists.
  const ownTags = `${tags},origin=${originOf(repository.home)}`
  for (const time of ['2020-04-01 12:00:00', '2020-04-02 12:00:00', '2020-05-01 12:00:00'])
    await restic(repository, ['backup', '--tag', ownTags, '--time', time, import.meta.filename], run)
  const earlier = await openRepository(repository, run)
  const atMs = earlier[2]?.atMs ?? expect.fail()
  const breaks = [{ claim: hostname(), kind: 'empty', atMs: atMs + 1 }] as const
  for (const months of [1_200, 2]) {
    await deleteOldCopies(repository, { ...backup, keep: { days: 1, weeks: 0, months } }, { ...run, earlier, breaks })
    expect((await listCopies(repository, backup, run)).some((copy) => copy.atMs === atMs)).toBe(months > 2)
  }
})
