import { expect, test } from 'vitest'
import { type VotingChain, votingChain } from '../../testing/voting-chain.ts'
import { hasAllPower, hasHalted, isBlockOverdue, lackOfPower } from './voting-power.ts'

const remain = (power: number, ...reasons: string[]) =>
  [`validators with ${power} of 100 voting power remain, and the chain needs 67`, ...reasons].join('; ')
const five = { a: 20, b: 20, c: 20, d: 20, e: 20 }

test.each<[VotingChain, string | undefined]>([
  [{ nodes: 'a', powers: { a: 33, b: 67 } }, undefined],
  [{ nodes: 'a', powers: { a: 34, b: 66 } }, remain(66)],
  [{ nodes: 'a b b sentry!' }, remain(60)],
  [{ nodes: 'a b c', unknown: 'ids', absent: 'd' }, remain(60)],
  [{ nodes: 'a', unknown: 'signatures' }, remain(60)],
  [{ nodes: 'a', unknown: 'voters' }, 'no node says how much voting power the chain has'],
  [{ nodes: 'a', custom: { quorum: 'none' } }, undefined],
  [{ nodes: 'd b!' }, undefined],
  [{ nodes: 'd b!', headAgeSeconds: 16 }, remain(65, 'node-1 has 0 of at least 1 peers')],
  [{ nodes: 'd b', absent: 'b' }, remain(65, 'node-1 has voting power, but signed none of the last 3 blocks')],
  [{ nodes: 'a silent', powers: { a: 5, b: 20, c: 50, d: 25 } }, remain(45, 'node-1 does not answer: refused')],
  [{ nodes: 'a', powers: five, absent: 'bcd' }, remain(20, 'the last blocks lack the signature of b, c, d')],
  [{ nodes: 'a', powers: five, absent: 'bcde' }, remain(0)],
])('the power without the first node of %j is counted', (chain, lack) => {
  expect(lackOfPower(votingChain(chain), [0])).toBe(lack)
})

test.each<[VotingChain, string | undefined]>([
  [{ nodes: 'd b', absent: 'b' }, undefined],
  [{ nodes: 'a silent' }, undefined],
  [{ nodes: 'a', unknown: 'voters' }, undefined],
  [{ nodes: 'silent b', absent: 'b' }, remain(60)],
])('a hopeful count of %j includes every other node of the release', (chain, lack) => {
  expect(lackOfPower(votingChain(chain), [0], true)).toBe(lack)
})

test.each([
  [1, 15],
  [10, 50],
])('a block of %i s is overdue after %i s', (blockTimeSeconds, limit) => {
  const isOverdue = (headAgeSeconds: number) =>
    isBlockOverdue(votingChain({ nodes: 'a', blockTimeSeconds, headAgeSeconds }))
  expect([limit, limit + 1].map(isOverdue)).toEqual([false, true])
})

test.each<[Partial<VotingChain>, boolean]>([
  [{ absent: 'a' }, false],
  [{ absent: 'a', headAgeSeconds: 16 }, true],
  [{ absent: 'a', unknown: 'time' }, true],
  [{ unknown: 'time' }, false],
  [{ headAgeSeconds: 16 }, false],
  [{ headAgeSeconds: 16, unknown: 'voters' }, false],
  [{ headAgeSeconds: 3_600 }, true],
])('a chain with %j has halted: %s', (chain, isHalted) => {
  expect(hasHalted(votingChain({ nodes: 'b', ...chain }))).toBe(isHalted)
})

test.each<[VotingChain, boolean]>([
  [{ nodes: 'a b sentry' }, true],
  [{ nodes: 'a silent' }, true],
  [{ nodes: 'a silent', unknown: 'ids' }, false],
  [{ nodes: 'a silent b' }, false],
  [{ nodes: 'a sentry' }, false],
])('the first two nodes of %j are both validators: %s', (chain, isAll) => {
  expect(hasAllPower(votingChain({ powers: { a: 1, b: 1 }, ...chain }).facts, [0, 1])).toBe(isAll)
})
