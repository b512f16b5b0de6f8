import { expect, test } from 'vitest'
import { keyRows } from './read-overview.ts'

test('one failing key makes its group unwell, and a slashed key has a row of its own', () => {
  const key = (id: string, missed: number) =>
    ({
      component: 'staker',
      id,
      state: 'active',
      duties: { kind: 'attestations', done: 4 - missed, missed, isFailing: missed > 2 },
    }) as const
  expect(keyRows([key('0xa', 0), key('0xb', 3), { component: 'staker', id: '0xc', state: 'slashed' }])).toEqual([
    { isWell: false, text: 'the keys 0xa…, 0xb… of staker are active · missed 3 of 8 attestations' },
    { isWell: false, text: 'the key 0xc… of staker is slashed' },
  ])
})
