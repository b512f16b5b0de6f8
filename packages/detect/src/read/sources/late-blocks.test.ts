import { expect, test } from 'vitest'
import { noEvents } from '../../../testing/no-events.ts'
import { VaultChain } from '../../../testing/vault-chain.ts'
import { Lateness } from './lateness.ts'
import { NodeFollower } from './node-follower.ts'

const { signal } = new AbortController()
const dayMs = 86_400_000

test('a follower begins at the head of its start, and says that it is late until it has caught up', async () => {
  const chain = new VaultChain()
  const follower = new NodeFollower({
    ...chain.access,
    name: 'node',
    pollIntervalMs: 50,
    now: chain.nowMs,
    events: noEvents,
  })
  await follower.noteStart(signal)
  chain.head += 300
  const blocks = follower.blocks({ signal })
  expect((await blocks.next()).value.block.number).toBe(100n)
  chain.head += 60
  expect(follower.state).toMatchObject({ blockAgeSeconds: 90, late: expect.stringContaining('catching up') })
  for await (const { block } of blocks) if (block.number === BigInt(chain.head)) break
  expect(follower.state).toMatchObject({ blockAgeSeconds: 0, late: undefined })
})

test('an old head is late on a public chain, but not on an idle development chain', () => {
  const lateness = new Lateness()
  lateness.noteBlock({ height: 5, atSeconds: 0 }, 5, 0)
  expect(lateness.judge(dayMs, false)).toBeUndefined()
  expect(lateness.judge(dayMs, true)).toMatchObject({ isLate: true, fromHeight: 6 })
})
