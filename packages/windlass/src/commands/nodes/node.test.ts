import { expect, test } from 'vitest'
import { importProgress } from './node.ts'

test('a long import writes every 8 seconds how far it is', () => {
  const written: string[] = []
  let nowMs = 1_000_000
  const onBlock = importProgress(
    (text) => written.push(text),
    () => nowMs,
  )
  for (let height = 0n; height < 30n; height++) {
    onBlock(height)
    nowMs += 1_000
  }
  expect(written).toEqual(['block 8, 1 blocks/s\n', 'block 16, 1 blocks/s\n', 'block 24, 1 blocks/s\n'])
})
