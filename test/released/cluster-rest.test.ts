import { test } from 'vitest'
import { clusterFixtures, expectFixtureGoesOn } from './cluster-fixtures.ts'

// cluster.test.ts has the oldest and the newest.
test.each(clusterFixtures.slice(1, -1))(
  '$commit: the history is shown, and a deploy and a rollback leave the database running',
  expectFixtureGoesOn,
)
