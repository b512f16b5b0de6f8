import { test } from 'vitest'
import { playInCloud } from '../../support/edits/cloud.ts'

/** Each round has two releases, and each list gets a namespace. */
const rounds = [
  [0, 2, 4, 6, 8],
  [1, 3, 5, 7, 9],
]

test('in a cloud, 20 good releases survive an eviction each', { timeout: 3_600_000 }, async (context) => {
  await Promise.all(rounds.map((ofNamespace) => playInCloud(context, ofNamespace)))
})
