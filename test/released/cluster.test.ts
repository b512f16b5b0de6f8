import { expect, test } from 'vitest'
import { clusterFixtures, expectFixtureGoesOn } from './cluster-fixtures.ts'
import { storedReleases } from './stored-releases.ts'

const oldestAndNewest = clusterFixtures.toSpliced(1, clusterFixtures.length - 2)

test('every stored release has a test, here or in cluster-rest.test.ts', () => {
  expect(storedReleases().toSorted()).toEqual(clusterFixtures.map(({ commit }) => commit).toSorted())
})

test.each(oldestAndNewest)(
  '$commit: the history is shown, and a deploy and a rollback leave the database running',
  expectFixtureGoesOn,
)
