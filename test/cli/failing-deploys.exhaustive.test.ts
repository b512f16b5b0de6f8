import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest'
import type { Place } from '../support/harness/place.ts'
import {
  startSlowChain,
  stoppedAtFirstNode,
  writeChanged,
  writeOtherRules,
} from '../support/harness/stopped-release.ts'

describe('a release that breaks a node is stopped at the first one, explained and rolled back', () => {
  let place: Place

  beforeAll(async () => {
    place = await startSlowChain()
  })

  beforeEach(() => place.untilHealthy())

  afterAll(() => place?.[Symbol.asyncDispose]())

  test('if its configuration prevents the node from peering', async () => {
    const stack = writeChanged(place, { node: { ports: { p2p: place.ports.otherP2p } } })
    const stopped = await stoppedAtFirstNode(place, ['deploy', stack])
    expect(stopped.paragraph).toMatch(/^node-0 cannot peer: it runs, at height \d+, with 0 of at least 1 peers\./)
    expect(stopped.diagnosis).toMatchObject({ cause: 'cannot-peer', replica: 'node-0' })
  })

  test('if its rules differ, as soon as the chain reaches that height', async () => {
    const { stack, height } = await writeOtherRules(place)
    const stopped = await stoppedAtFirstNode(place, ['deploy', stack, '--accept-consensus-risk'])
    expect(stopped.paragraph).toMatch(
      new RegExp(`^node-0 has different rules than node-1 and node-2 and left the chain at height ${height}\\b`),
    )
    expect(stopped.diagnosis).toMatchObject({ cause: 'forked', replica: 'node-0' })
  })
})
