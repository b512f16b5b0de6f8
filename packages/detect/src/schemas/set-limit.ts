import { z } from 'zod'

/** The assets of the public chains. A test compares this list with their table, which schemas may not import. */
const commonNames = [
  'ETH',
  'WETH',
  'stETH',
  'wstETH',
  'rETH',
  'cbETH',
  'weETH',
  'WBTC',
  'cbBTC',
  'USDT',
  'USDC',
  'DAI',
  'USDS',
  'USDe',
  'PYUSD',
  'FRAX',
  'BUSD',
  'TUSD',
  'LUSD',
  'crvUSD',
  'USDC.e',
  'USDT0',
  'BNB',
  'WBNB',
  'BTCB',
  'POL',
  'WPOL',
  'USDbC',
  'AVAX',
  'WAVAX',
  'USDT.e',
  'DAI.e',
  'WETH.e',
  'BTC.b',
]

const amountSchema = z.number().min(0)

export const setLimitSchema = z
  .union([amountSchema, z.record(z.string(), amountSchema)], {
    error: 'expected dollars from 0, or amounts by `usd` and the names of assets: { usd: 50000, ETH: 20 }',
  })
  .describe(
    'What it may pay to others in a day: dollars, or amounts by `usd` and the names of assets; 0 pages for any payment',
  )

interface LimitSettings {
  readonly ownAddresses?: readonly { readonly dailyLimit?: z.output<typeof setLimitSchema> | undefined }[] | undefined
  readonly assets?: readonly { readonly name: string }[] | undefined
}

/** Returns the places of limits that name no asset of any chain, and so could never page, with the names that exist. */
export function unknownLimitUnits({ ownAddresses = [], assets = [] }: LimitSettings) {
  const known = [...new Set([...assets.map(({ name }) => name), ...commonNames])]
  return ownAddresses.flatMap(({ dailyLimit = {} }, index) =>
    Object.keys(dailyLimit)
      .filter((unit) => unit !== 'usd' && !known.includes(unit))
      .map((unit) => ({ unit, path: ['ownAddresses', index, 'dailyLimit', unit], known })),
  )
}
