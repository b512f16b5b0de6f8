import { expect, test } from 'vitest'
import { TopicChain } from './chain-reader.ts'

/** Returns the placement of each item: `100a@5` is a transaction in block 100 on branch a, with message timestamp 5. */
function kindsOf(chain: TopicChain, texts: string): string[] {
  return texts.split(' ').map((text) => {
    const [, height = '', branch = '', atMs = ''] = /^(\d+)(\w)@(\d+)$/.exec(text) ?? []
    const placement = chain.place({ height: Number(height), hash: `${height}${branch}`, sinceMs: Number(atMs) })
    return placement.kind === 'reorganised' ? `drops ${placement.dropped.join(' ')}` : placement.kind
  })
}

test('a known height with another hash drops the blocks from that height on', () => {
  const chain = new TopicChain()
  expect(kindsOf(chain, '100a@1 101a@2 100a@1 102a@3')).toEqual(['part', 'part', 'part', 'part'])
  expect(kindsOf(chain, '101b@4 102b@5')).toEqual(['drops 101a 102a', 'part'])
  expect(chain.blocks.map(({ hash }) => hash)).toEqual(['100a', '101b', '102b'])
})

test('late transactions of the old branch from another partition are outdated', () => {
  const chain = new TopicChain()
  kindsOf(chain, '100a@1 101a@2 100b@5')
  expect(kindsOf(chain, '100a@1 101a@2 100b@5 101b@6')).toEqual(['outdated', 'outdated', 'part', 'part'])
  expect(kindsOf(new TopicChain(chain.blocks), '101c@2 101c@9')).toEqual(['outdated', 'drops 101b'])
})

test('the chain can return to an earlier branch', () => {
  const chain = new TopicChain()
  kindsOf(chain, '100a@1 100b@5')
  expect(kindsOf(chain, '100a@9 100b@5')).toEqual(['drops 100b', 'outdated'])
})
