import { expect, test } from 'vitest'
import { quorumRelease } from '../../testing/simulated-release.ts'
import { simulate } from '../../testing/simulation.ts'

test('a deploy records its commit, and a rollback and `set` have that of their origin', async () => {
  const { deploy, releases } = simulate()
  const at = (hash: string) => ({ details: { commit: { hash, subject: 'Sell hats', hasEdits: false } } })
  await deploy(quorumRelease({ version: 1 }), at('a'))
  await deploy(quorumRelease({ version: 2 }), at('b'))
  await deploy(quorumRelease({ version: 1 }), { intent: { kind: 'rollback', to: 1 } })
  await deploy(quorumRelease({ version: 3 }), { intent: { kind: 'set', change: 'image' } })
  await deploy(quorumRelease({ version: 4 }))

  expect((await releases()).map((one) => one.details?.commit?.hash)).toEqual(['a', 'b', 'a', 'a', undefined])
})
