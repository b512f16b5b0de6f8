import { expect, test } from 'vitest'
import { inEnvironment } from './error-report.ts'

test('advice stays in the environment of the command', () => {
  const hint = 'Run `windlass rollback 2`, `windlass status --env test` or `windlass explain crash`.'
  expect(inEnvironment(hint, { stackEnvironment: 'production', format: 'text' })).toBe(
    hint.replace('2', '2 --env production'),
  )
})
