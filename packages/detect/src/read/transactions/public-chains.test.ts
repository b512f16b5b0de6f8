import { expect, test } from 'vitest'
import { unknownLimitUnits } from '../../schemas/set-limit.ts'
import { commonAssets, publicChains } from './public-chains.ts'

test('a daily limit can name dollars, the common assets and those of the user, and nothing else', () => {
  const common = [...publicChains.values()].flatMap(commonAssets).map(({ name }) => name)
  const ownAddresses = [{ dailyLimit: 0 }, { dailyLimit: { usd: 1, PTS: 1, LINK: 1 } }]
  expect(unknownLimitUnits({ ownAddresses, assets: [{ name: 'PTS' }] })).toEqual([
    { unit: 'LINK', path: ['ownAddresses', 1, 'dailyLimit', 'LINK'], known: ['PTS', ...new Set(common)] },
  ])
})
