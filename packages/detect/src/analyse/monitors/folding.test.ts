import { expect, test } from 'vitest'
import { seededRandom } from '../../models/random.ts'
import { State } from '../../store/state.ts'
import { Folding } from './folding.ts'
import { sizesOf } from './match-sizes.ts'
import { OpenConditions } from './monitors.ts'

const random = seededRandom({ seed: 1, stream: 0 })

test.each<[string, (index: number) => number]>([
  ['rising', (index) => index],
  ['falling', (index) => 9_999 - index],
  ['zero', () => 0],
  ['random', () => Math.round(10 ** (24 * random()))],
])('10,000 matches of %s amounts from different addresses raise a few dozen alerts', (_, amountAt) => {
  const folding = new Folding(new State())
  const rankings = Array.from({ length: 10_000 }, (_, identity) => {
    const sizes = sizesOf({}, [[{ name: 'amount', type: 'uint256', value: amountAt(identity) }]])
    return folding.rank([1, 1], 1_000, { identity, sizes })
  })
  expect(rankings.filter(({ foldedUntilSeconds }) => foldedUntilSeconds === undefined).length).toBeLessThanOrEqual(36)
})

test('one recovery follows an alert at once, and a folded match after its summary', () => {
  const conditions = new OpenConditions(new State())
  expect(conditions.takeRecovery(1, 10, true)).toBe(false)
  conditions.open(1, 20, undefined)
  expect([false, true, true].map((hasEnded) => conditions.takeRecovery(1, 30, hasEnded))).toEqual([false, true, false])
  conditions.open(1, 40, 620)
  expect([50, 620, 630].map((atSeconds) => conditions.takeRecovery(1, atSeconds, atSeconds === 50))).toEqual([
    false,
    true,
    false,
  ])
})
