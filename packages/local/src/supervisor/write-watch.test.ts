import { mkdtempSync, realpathSync, rmSync, utimesSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { recordLatest, storeCode } from '../code/code-store.ts'
import { homeAt } from '../files/home.ts'
import type { Launch } from '../state/desired-set.ts'
import { WriteWatch } from './write-watch.ts'

test('a job has written the files since its launch, however late that is reported, and none before', async () => {
  const directory = realpathSync(mkdtempSync(join(tmpdir(), 'windlass-writes-')))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  const home = homeAt(join(directory, '.windlass'))
  const version = { component: 'build', content: 'a'.repeat(64), digest: 'b'.repeat(64) }
  const rule = { directory, command: ['./build.sh'], follows: 'directory' as const, excluded: [] }
  await storeCode(home, version, { manifest: { format: 4, rule, files: {}, links: {} } })
  recordLatest(home, [version])

  const launchedAtMs = Date.now() - 1_000
  const savedAtMs = { 'edited.js': launchedAtMs - 40, 'generated.js': launchedAtMs + 10 }
  for (const [name, atMs] of Object.entries(savedAtMs)) {
    writeFileSync(join(directory, name), 'text')
    utimesSync(join(directory, name), new Date(atMs), new Date(atMs))
  }
  const errors: unknown[] = []
  using watch = new WriteWatch(home, (error) => errors.push(error))
  const launch = { entry: './build.sh', arguments: [], directory } as unknown as Launch
  watch.follow('build-0', { pid: process.pid, launch, launchedAtMs })
  watch.ended('build-0')

  expect(errors).toEqual([])
  expect(Object.keys(savedAtMs).filter((name) => watch.written.isData(join(directory, name)))).toEqual(['generated.js'])
})
