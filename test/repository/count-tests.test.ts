import { spawnSync } from 'node:child_process'
import { mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'

test('CI counts a skipped test as failed, unless its file may skip or will run again', () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'windlass-report-'))
  const report = join(folder.path, 'report.json')
  const assertionResults = ['passed', 'skipped'].map((status) => ({ status, fullName: `is ${status}` }))
  const name = join(import.meta.dirname, 'restic.test.ts')
  writeFileSync(report, JSON.stringify({ testResults: [{ name, status: 'passed', assertionResults }] }))
  const script = join(import.meta.dirname, '../../scripts/ci/count-tests.ts')
  const count = (...words: string[]) => spawnSync(process.execPath, [script, report, ...words], { encoding: 'utf8' })
  expect(count('')).toMatchObject({
    stdout: '1 1\n',
    stderr: expect.stringContaining('test/repository/restic.test.ts: is skipped'),
  })
  expect(count('docker').stdout).toBe('1 1\n')
  expect(count('restic').stdout).toBe('1 0\n')
  const deferred = join(folder.path, 'deferred')
  expect(count('', deferred).stdout).toBe('0 0\n')
  expect(readFileSync(deferred, 'utf8')).toBe('test/repository/restic.test.ts\n')
})
