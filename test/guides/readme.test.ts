import { test } from 'vitest'
import { Reader, readGuide } from './runner/reader.ts'

test('the example of the README starts', async () => {
  // scripts/ci/check-readme.ts runs the npm commands, which need a checkout and include the tests.
  const steps = readGuide('README.md').filter((step) => step.kind !== 'command' || !step.line.startsWith('npm '))
  await new Reader().follow(steps)
})
