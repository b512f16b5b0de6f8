import { expect, test } from 'vitest'
import { signingStack } from '../../testing/signing-stack.ts'
import type { Release } from './release.ts'
import { type RollbackChoice, rollbackDestination } from './rollback-destination.ts'
import { keptEditWarnings, refuseUnmeantRollback } from './unmeant-rollback.ts'

interface Step extends Partial<Release> {
  readonly image: string
  readonly replicas?: number
}

function historyOf(...steps: readonly Step[]): Release[] {
  return steps.map(({ image, replicas = 1, ...more }, index) => ({
    ...signingStack([{ name: 'api', image, described: { image, replicas } }]),
    number: index + 1,
    status: 'deployed',
    intent: { kind: 'deploy' },
    environment: 'test',
    by: 'a test',
    createdAtMs: 0,
    operations: [],
    ...more,
  }))
}

function rollBack(choice: RollbackChoice): number {
  const destination = rollbackDestination(choice)
  refuseUnmeantRollback(choice, destination)
  return destination.number
}

const withdrawal: readonly Step[] = [
  { image: 'good' },
  { image: 'bad' },
  { image: 'good', intent: { kind: 'rollback', to: 1 } },
]

test.each([
  [undefined, '`windlass rollback 2`'],
  [['api'], '`windlass rollback 2 --component api`'],
])('after a scaling, a rollback of %j brings no withdrawn version back', (only, command) => {
  const releases = historyOf(...withdrawal, { image: 'good', replicas: 2 })
  const hint = expect.stringMatching(`\`windlass scale api 1\` undoes that.*${command}`)
  expect(() => rollBack({ releases, only, present: releases.at(-1) })).toThrow(expect.objectContaining({ hint }))
})

test('a rollback still undoes a rollback, and a later version that was scaled', () => {
  expect(rollBack({ releases: historyOf(...withdrawal) })).toBe(2)
  expect(rollBack({ releases: historyOf(...withdrawal, { image: 'next' }, { image: 'next', replicas: 2 }) })).toBe(3)
})

const step = {
  id: 'restart',
  component: 'api',
  resource: 'api',
  phase: 'core',
  after: [],
  reason: '',
  ordinal: 0,
  quorum: 0,
}
const operations: Release['operations'] = [
  { ...step, kind: 'replace-replica', safety: 'reversible', difference: [{ path: 'config/app.toml' }] },
]
const edit = 'Release 2 has applied your edit of config/app.toml of api, which no rollback takes back.'

test.each(['deployed', 'failed'] as const)(
  'a %s release that has only applied an edit is undone in its file',
  (status) => {
    expect(() => rollBack({ releases: historyOf({ image: 'good' }, { image: 'good', operations, status }) })).toThrow(
      edit,
    )
  },
)

test('an edit does not keep a program from going back, and is named', () => {
  const releases = historyOf({ image: 'good' }, { image: 'bad', operations })
  expect(rollBack({ releases })).toBe(1)
  expect(keptEditWarnings({ releases }, rollbackDestination({ releases }))).toEqual([edit])
})
