import { expect, test } from 'vitest'
import { suites } from '../../scripts/ci/suites.ts'
import { type Part, parts } from '../../scripts/generate/maturity-parts.ts'
import { statusOf } from '../../scripts/generate/maturity-table.ts'

const backups: Part = { name: 'Backups', status: 'tested', suites: ['dumps', 'restores'], runsAgainst: 'restic' }
const pass = { at: '2027-01-04T02:00:00Z', tree: 'f00d', commit: 'abc12345', version: '0.6.0', seed: 1, seconds: 60 }

test('every suite belongs to one part', () => {
  const named = parts.flatMap((part) => part.suites ?? [])
  expect(named.toSorted()).toEqual(suites.map(({ name }) => name).toSorted())
})

test('only an experimental part may lack suites', () => {
  expect(parts.filter((part) => part.status !== 'experimental' && !part.suites?.length)).toEqual([])
})

test('a part whose suites have all passed is tested', () => {
  expect(statusOf(backups, { dumps: pass, restores: { ...pass, commit: 'def67890' } }, '0.6.0')).toBe('tested')
})

test.each([
  ['no pass', {}],
  ['a pass of an earlier version', { restores: { ...pass, version: '0.5.0' } }],
  ['a pass of uncommitted files', { restores: { ...pass, commit: undefined, version: undefined } }],
])('a part is unconfirmed if one suite has %s', (_, others) => {
  expect(statusOf(backups, { dumps: pass, ...others }, '0.6.0')).toBe('**unconfirmed**')
})

test('passes do not make an experimental part tested', () => {
  const experimental = { ...backups, status: 'experimental' } as const
  expect(statusOf(experimental, { dumps: pass, restores: pass }, '0.6.0')).toBe('**experimental**')
})
