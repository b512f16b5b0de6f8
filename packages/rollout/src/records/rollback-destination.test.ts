import { expect, test } from 'vitest'
import { signingStack } from '../../testing/signing-stack.ts'
import type { Release } from './release.ts'
import { brokenReleaseWarnings, rollbackDestination } from './rollback-destination.ts'

const failure = [{ name: '/items', what: '/items answers 500', isInherited: false }]

/** Builds deployed releases of one service, each with a new image. */
function historyOf(states: readonly ('works' | 'broken')[], described: object = {}): Release[] {
  return states.map((state, index) => ({
    ...signingStack([{ name: 'api', image: `api:${index}`, described: { image: `api:${index}`, ...described } }]),
    number: index + 1,
    status: 'deployed',
    intent: { kind: 'deploy' },
    environment: 'test',
    by: 'a test',
    createdAtMs: 0,
    operations: [],
    failedChecks: state === 'broken' ? failure : undefined,
  }))
}

test('a rollback names only the broken releases that it skips', () => {
  const releases = historyOf(['broken', 'works', 'broken', 'broken', 'broken'])
  const destination = rollbackDestination({ releases })
  expect(destination.number).toBe(2)
  expect(brokenReleaseWarnings({ releases }, destination)).toEqual(
    [3, 4].map((number) => `Release ${number} is known to be broken: /items answers 500. The rollback skips it.`),
  )
  expect(brokenReleaseWarnings({ releases, number: 2 }, destination)).toEqual([])
})

test('a single component skips broken releases too, but not past a migration', () => {
  const choiceOf = (releases: Release[]) => ({ releases, only: ['api'], present: releases.at(-1) })
  expect(rollbackDestination(choiceOf(historyOf(['works', 'broken', 'works']))).number).toBe(1)
  const migrated = historyOf(['works', 'broken', 'works'], { migrates: true })
  expect(() => rollbackDestination(choiceOf(migrated))).toThrow(
    expect.objectContaining({ hint: expect.stringContaining('`windlass rollback 1 --component api`') }),
  )
})

test('only the user may go back past a migration', () => {
  const releases = historyOf(['works', 'broken', 'works'], { migrates: true })
  expect(() => rollbackDestination({ releases })).toThrow(
    expect.objectContaining({
      message: expect.stringContaining('but api may have migrated data'),
      details: { release: 2, lastWorking: 1 },
    }),
  )
})

test('only the user may go back past the upgrade of a chain', () => {
  const releases = historyOf(['works', 'broken', 'works'])
  for (const { rendered, number } of releases)
    for (const workload of rendered.workloads)
      Object.assign(workload, { gates: [{ kind: 'chain', custom: { halt: { height: number * 100 } } }] })
  expect(() => rollbackDestination({ releases })).toThrow('but the chain api was upgraded')
})
