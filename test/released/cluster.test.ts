import { expect, test } from 'vitest'
import { clusterFixtures, createHeldChart, expectFixtureGoesOn } from './cluster-fixtures.ts'
import { ReleasedProject } from './released-project.ts'
import { storedReleases } from './stored-releases.ts'

const oldestAndNewest = clusterFixtures.toSpliced(1, clusterFixtures.length - 2)

test('every stored release has a test, here or in cluster-rest.test.ts', () => {
  expect(storedReleases().toSorted()).toEqual(clusterFixtures.map(({ commit }) => commit).toSorted())
})

test.each(oldestAndNewest)(
  '$commit: the history is shown, and a deploy and a rollback leave the database running',
  expectFixtureGoesOn,
)

test('abbfc6c2: a rollback ends the hold of a killed deploy, and a deploy then keeps the values of --set', async () => {
  await using project = new ReleasedProject(['--env', 'test'])
  const { field } = await createHeldChart(project)
  const { releases } = await project.expectHistory({ releases: 2, actions: 0 })
  expect(releases[0]).toMatchObject({ number: 1, status: 'deployed' })
  expect([await field('..env[*].value'), await field('.spec.minReadySeconds')]).toEqual(['bad kept', '30'])

  await project.done('rollback', '1', '--yes')
  expect([await field('..env[*].value'), await field('.spec.minReadySeconds')]).toEqual(['two kept', ''])
  await project.done('deploy', '--yes', '--reuse-values')
  expect(await field('..env[*].value')).toBe('two kept')
})
