import { expect, test } from 'vitest'
import { miningPace, signerActivity } from './recent-blocks.ts'

/** Blocks from height 1 on. Of the signers a, b and c, block 1 is the turn of b. */
const signedBy = (signers: string) =>
  [...signers].map((signer, index) => ({ height: index + 1, timestampSeconds: index, signer }))

test.each([
  ['bcabcabca', [0, 0, 0]],
  ['cabcabcab', [0, 0, 0]],
  ['bcababababa', [0, 0, 3]],
  ['', [0, 0, 0]],
])('after the blocks "%s", the signers have missed %j turns', (blocks, missed) => {
  expect(signerActivity([...'abc'], signedBy(blocks)).map(({ missedTurns }) => missedTurns)).toEqual(missed)
})

test('a new signer has missed no turn before its admission', () => {
  const blocks = signedBy('bababababa').map((block) => ({ ...block, admitted: block.height === 9 ? 'c' : undefined }))
  expect(signerActivity([...'abc'], blocks)).toMatchObject([
    { maySignNext: false },
    { maySignNext: true },
    { lastHeight: undefined, missedTurns: 0, maySignNext: true },
  ])
})

const minedAt = (...seconds: number[]) => seconds.map((time) => ({ timestamp: BigInt(time), difficulty: 1_000n }))

test('a night without miners does not lower the hash rate', () => {
  expect(miningPace(minedAt(0, 1, 4, 40_000, 40_000, 40_004))).toEqual({ blockSeconds: 2, hashesPerSecond: 500 })
})

test('too few blocks, or blocks of one second, give no rate', () => {
  for (const headers of [minedAt(), minedAt(0, 2), minedAt(5, 5, 5, 5)]) expect(miningPace(headers)).toBeUndefined()
})
