import { expect, test } from 'vitest'
import { reachedTests } from '../../scripts/ci/reached-tests.ts'

test('a module reaches the tests that import it through other packages, and no others', () => {
  const reached = reachedTests(['packages/service/src/http-server.ts'])
  expect(reached).toContain('packages/chain/src/node.slow.test.ts')
  expect(reached.filter((file) => file.startsWith('packages/stack/'))).toEqual([])
})

test.each([
  ['docs/reference/commands.md', 'test/repository/command-docs.test.ts'],
  ['docs/errors.md', 'test/repository/error-docs.test.ts'],
  ['test/cli/golden-output/local/new.txt', 'test/cli/golden-output.test.ts'],
  ['test/support/vitest/patient-polls.ts', 'packages/stack/src/finding.test.ts'],
  ['package-lock.json', 'packages/chain/src/node.slow.test.ts'],
])('%s reaches %s', (file, reader) => {
  expect(reachedTests([file])).toContain(reader)
})

test('a file that no module names reaches the tests of its package', () => {
  const packages = reachedTests(['packages/render/src/scripts/new.sh'])
    // This file has that name in it.
    .filter((file) => file !== 'test/repository/reached-tests.test.ts')
    .map((file) => file.split('/')[1])
  expect(new Set(packages)).toEqual(new Set(['render']))
})
