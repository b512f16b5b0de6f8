import { expect, test } from 'vitest'
import { chainRelease, stackOf } from '../../testing/simulated-release.ts'
import { simulate } from '../../testing/simulation.ts'
import type { ReleaseSnapshot } from '../findings/snapshot.ts'
import { servingText } from './troubles.ts'

test.each([
  ['service', 'node, app'],
  ['watcher', 'node'],
])('a message does not say that its own sender is down: if app is a %s, it names %s', async (kind, down) => {
  const { deploy, releases } = simulate()
  await deploy(chainRelease({}), { description: stackOf({ app: { kind, image: 'app' } }) })
  const snapshot = { atMs: 0, gaps: [], releases: await releases(), observation: { resources: [], warnings: [] } }
  expect(servingText(snapshot as unknown as ReleaseSnapshot)).toBe(`Still serving: nothing. Not serving: ${down}.`)
})
