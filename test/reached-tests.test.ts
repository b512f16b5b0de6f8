import { expect, test } from 'vitest'
import { reachedTests } from '../scripts/reached-tests.ts'

test('a module reaches the tests that import it through other packages, and no others', () => {
  const reached = reachedTests(['packages/service/src/http-server.ts'])
  expect(reached).toContain('packages/chain/src/node.test.ts')
  expect(reached.filter((file) => file.startsWith('packages/stack/'))).toEqual([])
})

test.each([
  ['docs/reference/commands.md', 'test/command-docs.test.ts'],
  ['docs/errors.md', 'test/error-docs.test.ts'],
  ['test/golden-output/local/new.txt', 'test/golden-output.test.ts'],
  ['test/harness/patient-polls.ts', 'packages/stack/src/finding.test.ts'],
  ['package-lock.json', 'packages/chain/src/node.test.ts'],
])('%s reaches %s', (file, reader) => {
  expect(reachedTests([file])).toContain(reader)
})

test('a file that no module names reaches the tests of its package', () => {
  const packages = reachedTests(['packages/render/src/scripts/new.sh'])
    // This file has that name in it.
    .filter((file) => file !== 'test/reached-tests.test.ts')
    .map((file) => file.split('/')[1])
  expect(new Set(packages)).toEqual(new Set(['render']))
})
