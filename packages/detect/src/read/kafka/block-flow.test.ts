import { expect, test } from 'vitest'
import type { FeatureSubject } from '../features/feature-subject.ts'
import { BlockFlow } from './block-flow.ts'

const minuteMs = 60_000

const inBlock = (height: number, atSeconds: number) =>
  ({ transaction: { blockNumber: BigInt(height), timestampSeconds: BigInt(atSeconds) } }) as FeatureSubject

/** Gives the flow two transactions of each height. Blocks are twelve seconds apart, and are read when they are made. */
function feed(flow: BlockFlow, heights: readonly number[], readAtMs = (height: number) => height * 12_000) {
  for (const height of heights)
    flow.note([inBlock(height, height * 12), inBlock(height, height * 12)], readAtMs(height))
  return flow
}

const range = (from: number, to: number, step = 1) =>
  Array.from({ length: (to - from) / step + 1 }, (_, index) => from + index * step)

test('a topic that brought nearly every block is blind after ten minutes without one, until the next', () => {
  const heights = range(1, 100).filter((height) => height % 30 !== 0)
  const flow = feed(new BlockFlow(undefined), heights)
  expect(flow.judge(29 * minuteMs)).toBeUndefined()
  expect(flow.judge(30 * minuteMs)).toMatchObject({ fromHeight: 101, sinceMs: 20 * minuteMs, isLate: true })
  expect(flow.ageSeconds(30 * minuteMs)).toBe(600)
  expect(feed(flow, [200]).judge(40 * minuteMs)).toBeUndefined()
})

test('a restart ends no alarm', () => {
  const stored = JSON.stringify(feed(new BlockFlow(undefined), range(1, 100)).record)
  expect(new BlockFlow(JSON.parse(stored)).judge(30 * minuteMs)).toMatchObject({ fromHeight: 101 })
})

test.each([
  ['selected transactions', range(2, 1_000, 2)],
  ['a few blocks of a development chain', range(1, 20)],
  ['every block at first, and selected transactions later', [...range(1, 100), ...range(105, 300, 5)]],
])('a topic with %s may pause', (_, heights) => {
  expect(feed(new BlockFlow(undefined), heights).judge(1_000 * minuteMs)).toBeUndefined()
})

test('a topic that is filled every hour is blind once it has missed a batch', () => {
  const flow = feed(new BlockFlow(undefined), range(1, 600), (height) => Math.ceil(height / 300) * 60 * minuteMs)
  expect(flow.judge(185 * minuteMs)).toBeUndefined()
  expect(flow.judge(240 * minuteMs)).toBeDefined()
})

test('an outage of the producer is forgotten after ten minutes of blocks', () => {
  const flow = feed(new BlockFlow(undefined), [...range(1, 100), ...range(1_000, 1_060)])
  expect(flow.judge(222 * minuteMs)).toMatchObject({ fromHeight: 1_061 })
})

test('one message with a wrong height does not hide the blocks after it', () => {
  const flow = feed(new BlockFlow(undefined), range(1, 100))
  flow.note([inBlock(9_000_000, 1_200)], 20 * minuteMs)
  expect(feed(flow, range(101, 200)).judge(41 * minuteMs)).toBeUndefined()
  expect(flow.judge(50 * minuteMs)).toMatchObject({ fromHeight: 201 })
})
