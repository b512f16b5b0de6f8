import { chainIdOf } from './transaction-json.ts'

/** The assets that most value on a chain moves in. */
export interface PublicChain {
  readonly name: string
  /** The address of a block explorer with the routes of EIP-3091. */
  readonly explorer: string
  /** The coin has 18 decimals, like the token that wraps it. */
  readonly coin: { readonly name: string; readonly usd: number; readonly wrapper: string }
  readonly tokens: readonly (readonly [address: string, name: string, decimals: number, usd: number])[]
}

/** Prices only have to tell a thousand dollars from a million. */
const [ether, bitcoin] = [2_500, 60_000]

export const wrappedEther = '0xc02aaa39b223fe8d0a0e5c4f27ead9083c756cc2'

export const ethereum: PublicChain = {
  name: 'Ethereum',
  explorer: 'https://etherscan.io',
  coin: { name: 'ETH', usd: ether, wrapper: wrappedEther },
  tokens: [
    ['0xae7ab96520de3a18e5e111b5eaab095312d7fe84', 'stETH', 18, ether],
    ['0x7f39c581f595b53c5cb19bd0b3f8da6c935e2ca0', 'wstETH', 18, 1.15 * ether],
    ['0xae78736cd615f374d3085123a210448e74fc6393', 'rETH', 18, 1.1 * ether],
    ['0xbe9895146f7af43049ca1c1ae358b0541ea49704', 'cbETH', 18, 1.1 * ether],
    ['0xcd5fe23c85820f7b72d0926fc9b05b43e359b7ee', 'weETH', 18, ether],
    ['0x2260fac5e5542a773aa44fbcfedf7c193bc2c599', 'WBTC', 8, bitcoin],
    ['0xcbb7c0000ab88b473b1f5afd9ef808440eed33bf', 'cbBTC', 8, bitcoin],
    ['0xdac17f958d2ee523a2206206994597c13d831ec7', 'USDT', 6, 1],
    ['0xa0b86991c6218b36c1d19d4a2e9eb0ce3606eb48', 'USDC', 6, 1],
    ['0x6b175474e89094c44da98b954eedeac495271d0f', 'DAI', 18, 1],
    ['0xdc035d45d973e3ec169d2276ddab16f1e407384f', 'USDS', 18, 1],
    ['0x4c9edd5852cd905f086c759e8383e09bff1e68b3', 'USDe', 18, 1],
    ['0x6c3ea9036406852006290770bedfcaba0e23a0e8', 'PYUSD', 6, 1],
    ['0x853d955acef822db058eb8505911ed77f175b99e', 'FRAX', 18, 1],
    ['0x4fabb145d64652a948d72533023f6e7a623c7c53', 'BUSD', 18, 1],
    ['0x0000000000085d4780b73119b644ae5ecd22b376', 'TUSD', 18, 1],
    ['0x5f98805a4e8be255a32880fdec7f6728c6568ba0', 'LUSD', 18, 1],
    ['0xf939e0a03fb07f59a73314e73794be0e57ac1b4e', 'crvUSD', 18, 1],
  ],
}

const optimism: PublicChain = {
  name: 'Optimism',
  explorer: 'https://optimistic.etherscan.io',
  coin: { name: 'ETH', usd: ether, wrapper: '0x4200000000000000000000000000000000000006' },
  tokens: [
    ['0x0b2c639c533813f4aa9d7837caf62653d097ff85', 'USDC', 6, 1],
    ['0x7f5c764cbc14f9669b88837ca1490cca17c31607', 'USDC.e', 6, 1],
    ['0x94b008aa00579c1307b0ef2c499ad98a8ce58e58', 'USDT', 6, 1],
    ['0x01bff41798a0bcf287b996046ca68b395dbc1071', 'USDT0', 6, 1],
    ['0xda10009cbd5d07dd0cecc66161fc93d7c9000da1', 'DAI', 18, 1],
    ['0x68f180fcce6836688e9084f035309e29bf0a2095', 'WBTC', 8, bitcoin],
  ],
}

const bnbChain: PublicChain = {
  name: 'BNB Chain',
  explorer: 'https://bscscan.com',
  coin: { name: 'BNB', usd: 600, wrapper: '0xbb4cdb9cbd36b01bd1cbaebf2de08d9173bc095c' },
  tokens: [
    ['0x55d398326f99059ff775485246999027b3197955', 'USDT', 18, 1],
    ['0x8ac76a51cc950d9822d68b83fe1ad97b32cd580d', 'USDC', 18, 1],
    ['0xe9e7cea3dedca5984780bafc599bd69add087d56', 'BUSD', 18, 1],
    ['0x1af3f329e8be154074d8769d1ffa4ee058b1dbc3', 'DAI', 18, 1],
    ['0x2170ed0880ac9a755fd29b2688956bd959f933f8', 'ETH', 18, ether],
    ['0x7130d2a12b9bcbfae4f2634d864a1ee1ce3ead9c', 'BTCB', 18, bitcoin],
  ],
}

const polygon: PublicChain = {
  name: 'Polygon',
  explorer: 'https://polygonscan.com',
  coin: { name: 'POL', usd: 0.4, wrapper: '0x0d500b1d8e8ef31e21c99d1db9a6444d3adf1270' },
  tokens: [
    ['0x3c499c542cef5e3811e1192ce70d8cc03d5c3359', 'USDC', 6, 1],
    ['0x2791bca1f2de4661ed88a30c99a7a9449aa84174', 'USDC.e', 6, 1],
    ['0xc2132d05d31c914a87c6611c10748aeb04b58e8f', 'USDT', 6, 1],
    ['0x8f3cf7ad23cd3cadbd9735aff958023239c6a063', 'DAI', 18, 1],
    ['0x7ceb23fd6bc0add59e62ac25578270cff1b9f619', 'WETH', 18, ether],
    ['0x1bfd67037b42cf73acf2047067bd4f2c47d9bfd6', 'WBTC', 8, bitcoin],
  ],
}

const base: PublicChain = {
  name: 'Base',
  explorer: 'https://basescan.org',
  coin: { name: 'ETH', usd: ether, wrapper: '0x4200000000000000000000000000000000000006' },
  tokens: [
    ['0x833589fcd6edb6e08f4c7c32d4f71b54bda02913', 'USDC', 6, 1],
    ['0xd9aaec86b65d86f6a7b5b1b0c42ffa531710b6ca', 'USDbC', 6, 1],
    ['0x50c5725949a6f0c72e6c4a641f24049a917db0cb', 'DAI', 18, 1],
    ['0xcbb7c0000ab88b473b1f5afd9ef808440eed33bf', 'cbBTC', 8, bitcoin],
  ],
}

const arbitrum: PublicChain = {
  name: 'Arbitrum',
  explorer: 'https://arbiscan.io',
  coin: { name: 'ETH', usd: ether, wrapper: '0x82af49447d8a07e3bd95bd0d56f35241523fbab1' },
  tokens: [
    ['0xaf88d065e77c8cc2239327c5edb3a432268e5831', 'USDC', 6, 1],
    ['0xff970a61a04b1ca14834a43f5de4533ebddb5cc8', 'USDC.e', 6, 1],
    ['0xfd086bc7cd5c481dcc9c85ebe478a1c0b69fcbb9', 'USDT', 6, 1],
    ['0xda10009cbd5d07dd0cecc66161fc93d7c9000da1', 'DAI', 18, 1],
    ['0x2f2a2543b76a4166549f7aab2e75bef0aefc5b0f', 'WBTC', 8, bitcoin],
  ],
}

const avalanche: PublicChain = {
  name: 'Avalanche',
  explorer: 'https://snowtrace.io',
  coin: { name: 'AVAX', usd: 25, wrapper: '0xb31f66aa3c1e785363f0875a1b74e27b85fd66c7' },
  tokens: [
    ['0xb97ef9ef8734c71904d8002f8b6bc66dd9c48a6e', 'USDC', 6, 1],
    ['0xa7d7079b0fead91f3e65f86e8915cb59c1a4c664', 'USDC.e', 6, 1],
    ['0x9702230a8ea53601f5cd2dc00fdbc13d4df4a8c7', 'USDT', 6, 1],
    ['0xc7198437980c041c805a1edcba50c1ce5db95118', 'USDT.e', 6, 1],
    ['0xd586e7f844cea2f87f50152665bcbc2c279d8d70', 'DAI.e', 18, 1],
    ['0x49d5c2bdffac6ce2bfdb6640f4f80f226bc10bab', 'WETH.e', 18, ether],
    ['0x152b9d0fdc40c096757f570a51e494bd4b943e50', 'BTC.b', 8, bitcoin],
  ],
}

/**
 * The chains by their ID. Outside Ethereum, each address and its decimals were compared with the npm packages
 * `@uniswap/default-token-list` 22.21.0 and `@sushiswap/default-token-list` 43.3.0.
 */
export const publicChains: ReadonlyMap<number, PublicChain> = new Map([
  [1, ethereum],
  [10, optimism],
  [56, bnbChain],
  [137, polygon],
  [8453, base],
  [42161, arbitrum],
  [43114, avalanche],
])

/** The ID of a stack's own chain, unless its stack file sets another. */
const defaultStackChainId = 1337

/** Stands for any other chain. Its coin has no price. */
export const unknownChain: PublicChain = { ...ethereum, coin: { ...ethereum.coin, name: 'coins', usd: 0 }, tokens: [] }

/** Returns the assets of a chain. Input without a chain ID, and a stack's own chain, have those of Ethereum. */
export function chainWithId(chainId: number | undefined, isOfStack = false): PublicChain {
  if (chainId === undefined) return ethereum
  return publicChains.get(chainId) ?? (isOfStack || chainId === defaultStackChainId ? ethereum : unknownChain)
}

/** Names a chain for a person: `Base (chain ID 8453)`. */
export function chainText(chainId: number): string {
  const known = publicChains.get(chainId)
  return known === undefined ? `chain ID ${chainId}` : `${known.name} (chain ID ${chainId})`
}

/** The address that stands for the coin among the assets of a chain. */
export const zeroAddress = `0x${'0'.repeat(40)}`

/** Lists the coin of a chain, its wrapper and its tokens. */
export function commonAssets({
  coin,
  tokens,
}: PublicChain): { address: string; name: string; decimals: number; usd: number }[] {
  return [
    { address: zeroAddress, name: coin.name, decimals: 18, usd: coin.usd },
    { address: coin.wrapper, name: `W${coin.name}`, decimals: 18, usd: coin.usd },
    ...tokens.map(([address, name, decimals, usd]) => ({ address, name, decimals, usd })),
  ]
}

/** The names that people and Dune use. */
const idsByName: ReadonlyMap<string, number> = new Map([
  ...[...publicChains].map(([id, { name }]) => [name.toLowerCase(), id] as const),
  ...Object.entries({ mainnet: 1, bnb: 56, bsc: 56, avalanche_c: 43114 }),
])

/** Reads a chain ID, or the name of a known chain. */
export function findChainId(value: unknown): number | undefined {
  return chainIdOf(value) ?? (typeof value === 'string' ? idsByName.get(value.toLowerCase()) : undefined)
}

/** Returns the ID of the chain with this coin; `undefined` if there is none or, as for ETH, more than one. */
export function chainOfCoin(symbol: string): number | undefined {
  const name = symbol === 'MATIC' ? polygon.coin.name : symbol
  const ids = [...publicChains].filter(([, { coin }]) => coin.name === name).map(([id]) => id)
  return ids.length === 1 ? ids[0] : undefined
}
