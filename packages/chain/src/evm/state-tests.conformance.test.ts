import { execFileSync } from 'node:child_process'
import { globSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { env } from 'node:process'
import { afterAll, expect, test } from 'vitest'
import { runStateTest, type StateTest } from '../../testing/state-tests.ts'

/** An archive of `GeneralStateTests` from github.com/ethereum/tests; STATE_TESTS is its path. */
const archive = env['STATE_TESTS']
if (archive === undefined) throw new Error('Set STATE_TESTS to an archive of GeneralStateTests.')
const evm = env['STATE_TESTS_EVM'] === 'ethereumjs' ? 'ethereumjs' : 'windlass'

const folder = mkdtempSync(join(tmpdir(), 'state-tests-'))
afterAll(() => rmSync(folder, { recursive: true }))
execFileSync('tar', ['-xf', archive, '-C', folder])
/** They loop for billions of gas to measure speed. */
const leftOut = /vmPerformance.loop(Mul|Exp)/
const files = globSync('**/*.json', { cwd: folder })
  .filter((file) => !leftOut.test(file))
  .toSorted()

test('the archive has state tests', () => {
  expect(files).not.toEqual([])
})

test.each(files)('%s', { timeout: 600_000 }, async (file) => {
  const tests: Record<string, StateTest> = JSON.parse(readFileSync(join(folder, file), 'utf8'))
  for (const [name, stateTest] of Object.entries(tests)) {
    const cases = stateTest.post['Cancun'] ?? []
    const expected = cases.map(({ hash, logs, expectException }) => ({ hash, logs, isValid: !expectException }))
    expect(await runStateTest(stateTest, evm), name).toEqual(expected)
  }
})
