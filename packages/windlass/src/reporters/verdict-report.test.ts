import { verified, withUnverifiedChecks } from '@windlass/rollout/verdict-schema'
import { expect, test } from 'vitest'
import { done } from '../command.ts'
import { withVerdictShown } from './verdict-report.ts'

test.each([
  [['killed-without-data'], 0],
  [['killed'], 1],
  [['killed-without-data', 'outage'], 1],
] as const)('with the remarks %j, --strict exits with %i', (kinds, exitCode) => {
  const remarks = kinds.map((kind) => ({ what: kind, command: 'windlass logs', kind }))
  const result = { ...done({}, []), verdict: withUnverifiedChecks(verified, remarks) }
  expect(withVerdictShown(result, (command) => command, true).exitCode).toBe(exitCode)
})
