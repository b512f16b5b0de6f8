import { join } from 'node:path'
import { expect, test } from 'vitest'
import { FakeNode } from '../../../testing/fake-node.ts'
import { noEvents } from '../../../testing/no-events.ts'
import { temporaryDirectory } from '../../../testing/temporary-directory.ts'
import { rememberedBlocks } from './cursor.ts'
import { NodeFollower } from './node-follower.ts'
import type { SourcedBlock } from './source.ts'

/** The time at which the fake chains have five blocks. */
const nowMs = 1_760_000_010_000

async function setUp(urls: readonly string[]) {
  const directory = await temporaryDirectory()
  const stop = new AbortController()
  const failures: unknown[] = []
  const repeated: unknown[] = []
  const recoveries: string[] = []
  const gaps: string[] = []
  const pauses: number[] = []
  let onPause: ((count: number) => void) | undefined
  const follow = (from = urls) => {
    const follower = new NodeFollower({
      name: 'node',
      urls: from,
      pollIntervalMs: 100,
      cursorPath: join(directory.path, 'node.json'),
      now: () => nowMs,
      events: {
        ...noEvents,
        onFailure: (_, error, { isRepeated }) => void (isRepeated ? repeated : failures).push(error),
        onRecovery: () => void recoveries.push('read again'),
        onGap: (_, gap) => void gaps.push(gap),
      },
      // Let the event loop turn, so that the follower sees changes by the test.
      wait: async (ms) => {
        pauses.push(ms)
        onPause?.(pauses.length)
        await new Promise(setImmediate)
      },
    })
    const iterator = follower.blocks({ signal: stop.signal })[Symbol.asyncIterator]()
    return { follower, iterator }
  }
  return {
    follow,
    failures,
    repeated,
    recoveries,
    gaps,
    pauses,
    /** Resolves after the follower has paused `count` more times. */
    pausedTimes: (count: number) => {
      const until = pauses.length + count
      return new Promise<void>((resolve) => {
        onPause = (paused) => paused >= until && resolve()
      })
    },
    stop,
    [Symbol.asyncDispose]: async () => {
      stop.abort()
      await directory[Symbol.asyncDispose]()
    },
  }
}

async function take(iterator: AsyncIterator<SourcedBlock>, count: number): Promise<SourcedBlock[]> {
  const blocks: SourcedBlock[] = []
  while (blocks.length < count) {
    const { value, done } = await iterator.next()
    if (done === true) throw new TypeError('the source ended')
    await value.commit()
    blocks.push(value)
  }
  return blocks
}

const heights = (blocks: readonly SourcedBlock[]) => blocks.map(({ block }) => Number(block.number))

test('a node is not reported as unavailable before its first response', async () => {
  await using node = (await FakeNode.start()).mine(1)
  await using setting = await setUp([node.url])
  const { iterator, follower } = setting.follow()
  const first = iterator.next()
  while (node.calls.length === 0) await new Promise(setImmediate)
  expect(follower.state.phase).toBe('waiting')
  await first
  expect(follower.state.phase).toBe('reading')
})

test('starts at the head and yields every later block', async () => {
  await using node = (await FakeNode.start()).mine(5)
  await using setting = await setUp([node.url])
  const { iterator, follower } = setting.follow()
  expect(heights(await take(iterator, 1))).toEqual([5])
  node.mine(40)
  expect(heights(await take(iterator, 40))).toEqual(Array.from({ length: 40 }, (_, index) => 6 + index))
  expect(follower.state).toEqual({ phase: 'reading', height: 45, lagBlocks: 0, blockAgeSeconds: 0 })
})

test('continues after the last committed block, not after the last one yielded', async () => {
  await using node = (await FakeNode.start()).mine(5)
  await using setting = await setUp([node.url])
  const before = setting.follow().iterator
  await take(before, 1)
  node.mine(2)
  await before.next()
  await before.return?.(undefined)
  expect(heights(await take(setting.follow().iterator, 2))).toEqual([6, 7])
})

test('yields the blocks of a new branch with the hashes of the replaced ones', async () => {
  await using node = (await FakeNode.start()).mine(5)
  await using setting = await setUp([node.url])
  const { iterator } = setting.follow()
  await take(iterator, 1)
  node.mine(4)
  await take(iterator, 4)
  const replaced = node.chain.slice(-3).map(({ hash }) => hash)
  node.reorganise({ depth: 3, length: 5, branch: 'other' })
  const blocks = await take(iterator, 5)
  expect(heights(blocks)).toEqual([7, 8, 9, 10, 11])
  expect(blocks.map(({ dropped }) => dropped)).toEqual([replaced, [], [], [], []])
})

test('detects reorganisations to the same height and to a lower one', async () => {
  await using node = (await FakeNode.start()).mine(5)
  await using setting = await setUp([node.url])
  const { iterator } = setting.follow()
  await take(iterator, 1)
  node.mine(2)
  await take(iterator, 2)
  node.reorganise({ depth: 1, length: 1, branch: 'second' })
  expect(heights(await take(iterator, 1))).toEqual([7])
  const replaced = node.chain.slice(-2).map(({ hash }) => hash)
  node.reorganise({ depth: 2, length: 1, branch: 'third' })
  const [block] = await take(iterator, 1)
  expect(Number(block?.block.number)).toBe(6)
  expect(block?.dropped).toEqual(replaced)
})

test('detects a reorganisation during a restart', async () => {
  await using node = (await FakeNode.start()).mine(5)
  await using setting = await setUp([node.url])
  const before = setting.follow().iterator
  await take(before, 1)
  node.mine(3)
  await take(before, 3)
  await before.return?.(undefined)
  const replaced = node.chain.slice(-2).map(({ hash }) => hash)
  node.reorganise({ depth: 2, length: 3, branch: 'other' })
  const blocks = await take(setting.follow().iterator, 3)
  expect(heights(blocks)).toEqual([7, 8, 9])
  expect(blocks[0]?.dropped).toEqual(replaced)
})

test('yields no block twice while a node is behind', async () => {
  await using ahead = (await FakeNode.start()).mine(8)
  await using behind = (await FakeNode.start()).mine(6)
  await using setting = await setUp([ahead.url, behind.url])
  const { iterator } = setting.follow()
  await take(iterator, 1)
  ahead.failWith = 503
  const next = iterator.next()
  await setting.pausedTimes(3)
  behind.mine(3)
  expect(Number((await next).value.block.number)).toBe(9)
  expect(setting.failures).toMatchObject([{ code: 'DETECT_NODE_ANSWER', message: expect.stringContaining('503') }])
})

test('catches up in batches of limited size', async () => {
  await using node = (await FakeNode.start()).mine(1)
  await using setting = await setUp([node.url])
  const { iterator } = setting.follow()
  await take(iterator, 1)
  node.mine(100)
  await take(iterator, 1)
  const asked = node.calls
    .filter((call) => call.startsWith('eth_getBlockByNumber'))
    .map((call) => Number(call.split(' ')[1]))
  expect(Math.max(...asked)).toBe(17)
})

test('retries an unavailable node with increasing delays and reports the outage', async () => {
  await using node = (await FakeNode.start()).mine(3)
  await using setting = await setUp([node.url])
  node.failWith = 500
  const { iterator, follower } = setting.follow()
  const first = iterator.next()
  await setting.pausedTimes(8)
  expect(follower.state).toMatchObject({
    phase: 'away',
    lastError: { atMs: nowMs, error: { code: 'DETECT_NODE_AWAY' } },
  })
  expect(setting.pauses.slice(0, 8)).toEqual([200, 400, 800, 1600, 3200, 5000, 5000, 5000])
  expect(setting.failures).toHaveLength(1)
  expect(setting.repeated.length).toBeGreaterThanOrEqual(7)
  node.failWith = undefined
  expect(Number((await first).value.block.number)).toBe(3)
  expect(follower.state.phase).toBe('reading')
  expect(setting.recoveries).toHaveLength(1)
})

test('reads a short chain from its first block if the cursor belongs to another one', async () => {
  await using old = (await FakeNode.start()).mine(20)
  await using setting = await setUp([old.url])
  await take(setting.follow().iterator, 1)
  await using reset = (await FakeNode.start({ genesis: 'reset' })).mine(4)
  expect(heights(await take(setting.follow([reset.url]).iterator, 1))).toEqual([0])
})

test('rejects a second node that serves another chain', async () => {
  await using node = (await FakeNode.start()).mine(3)
  await using other = (await FakeNode.start({ genesis: 'other' })).mine(9)
  await using setting = await setUp([node.url, other.url])
  const { iterator } = setting.follow()
  await take(iterator, 1)
  node.failWith = 500
  const next = iterator.next()
  await setting.pausedTimes(4)
  node.failWith = undefined
  node.mine(1)
  expect(Number((await next).value.block.number)).toBe(4)
  expect(setting.failures).toContainEqual(expect.objectContaining({ code: 'DETECT_NODE_OTHER_CHAIN' }))
})

test('an invalid block pauses the source with the reason and is not skipped', async () => {
  await using node = (await FakeNode.start()).mine(3)
  await using setting = await setUp([node.url])
  const { iterator, follower } = setting.follow()
  await take(iterator, 1)
  node.mine(2)
  const [transaction] = node.chain[4]?.transactions ?? []
  const gas = transaction?.['gas']
  if (transaction !== undefined) transaction['gas'] = 'lots'
  const next = iterator.next()
  await setting.pausedTimes(2)
  expect(follower.state).toMatchObject({
    phase: 'away',
    lastError: { error: { code: 'DETECT_BLOCK_INVALID', message: expect.stringContaining('transaction 0, gas') } },
  })
  if (transaction !== undefined) transaction['gas'] = gas
  expect(Number((await next).value.block.number)).toBe(4)
})

test('switches to another node if one is too far behind', async () => {
  await using node = (await FakeNode.start()).mine(rememberedBlocks + 20)
  await using reset = (await FakeNode.start()).mine(3)
  await using setting = await setUp([node.url, reset.url])
  const { iterator } = setting.follow()
  await take(iterator, 1)
  node.failWith = 500
  const next = iterator.next()
  await setting.pausedTimes(2)
  node.failWith = undefined
  node.mine(1)
  expect(Number((await next).value.block.number)).toBe(node.height)
  expect(setting.failures).toContainEqual(expect.objectContaining({ code: 'DETECT_NODE_BEHIND' }))
})

test('keeps a limited number of blocks', async () => {
  await using node = (await FakeNode.start()).mine(1)
  await using setting = await setUp([node.url])
  const { iterator } = setting.follow()
  await take(iterator, 1)
  node.mine(rememberedBlocks + 20)
  await take(iterator, rememberedBlocks + 20)
  node.reorganise({ depth: rememberedBlocks + 10, length: rememberedBlocks + 11, branch: 'other' })
  const [first] = await take(iterator, 1)
  expect(first?.dropped).toHaveLength(rememberedBlocks)
})

test('ends when the signal aborts', async () => {
  await using node = (await FakeNode.start()).mine(3)
  await using setting = await setUp([node.url])
  const { iterator } = setting.follow()
  await take(iterator, 1)
  const next = iterator.next()
  setting.stop.abort()
  expect(await next).toEqual({ value: undefined, done: true })
})

test('reads logs, but also works with a node that returns no receipts', async () => {
  await using node = (await FakeNode.start()).mine(2)
  const log = { address: `0x${'A'.repeat(40)}`, topics: [`0x${'1'.repeat(64)}`], data: '0x' }
  node.logs = [log]
  await using setting = await setUp([node.url])
  const { iterator } = setting.follow()
  const logsOf = ([sourced]: readonly SourcedBlock[]) => sourced?.block.transactions[0]?.logs
  expect(logsOf(await take(iterator, 1))).toEqual([{ ...log, address: log.address.toLowerCase() }])
  // The error for a block that has just been reorganised.
  node.refused.set('eth_getBlockReceipts', -32000)
  node.mine(1)
  expect(logsOf(await take(iterator, 1))).toBeUndefined()
  node.refused.clear()
  node.mine(1)
  expect(logsOf(await take(iterator, 1))).toHaveLength(1)
  node.refused.set('eth_getBlockReceipts', -32601)
  node.mine(2)
  expect((await take(iterator, 2)).map((sourced) => logsOf([sourced]))).toEqual([undefined, undefined])
  expect(setting.failures).toEqual([])
})

test.each([
  ['main', 5, 0, []],
  ['reset', 5, 0, []],
  ['reset', rememberedBlocks + 1, rememberedBlocks + 1, [expect.stringContaining('raise no alert')]],
])(
  'follows a chain that was recreated with genesis %s and %i blocks from block %i',
  async (genesis, length, first, gaps) => {
    await using node = (await FakeNode.start()).mine(3 * rememberedBlocks)
    await using setting = await setUp([node.url])
    const { iterator } = setting.follow()
    await take(iterator, 1)
    node.recreate(genesis).mine(length, 'reset')
    expect(await take(iterator, 1)).toMatchObject([
      { block: { number: BigInt(first) }, newChain: { genesisHash: node.chain[0]?.hash } },
    ])
    expect(setting.gaps).toEqual(gaps)
  },
)

test.each([2, 20, 25])(
  'notices a reset to %i blocks with old timestamps, during which no request fails',
  async (length) => {
    await using node = (await FakeNode.start()).mine(20)
    await using setting = await setUp([node.url])
    const { iterator } = setting.follow()
    await take(iterator, 1)
    node.recreate('reset').mine(length, 'reset')
    expect(heights(await take(iterator, 3))).toEqual([0, 1, 2])
    expect(setting.failures).toEqual([])
  },
)

test('continues at the oldest block that is still available, and reports those before it', async () => {
  await using node = (await FakeNode.start()).mine(3)
  await using setting = await setUp([node.url])
  const { iterator, follower } = setting.follow()
  await take(iterator, 1)
  node.mine(40)
  node.firstFullHeight = 30
  expect(heights(await take(iterator, 1))).toEqual([30])
  expect(follower.state.unreadBlocks).toMatchObject([{ from: 4, to: 29, reason: expect.stringContaining('no block') }])
})
