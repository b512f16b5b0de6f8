import { type Address, addressZero, isSameAddress, parseAddress } from './address.ts'
import type { Movement } from './movement.ts'

export interface Token {
  /** Address zero stands for the coin of the chain. */
  readonly address: string
  readonly name: string
  readonly decimals: number
  /** Rough value of a whole token in dollars; 0 if it has none. */
  readonly usd?: number | undefined
}

export type Amount = Pick<Movement, 'amount' | 'token'>

/** Prices only have to tell a thousand dollars from a million. */
const [ether, bitcoin] = [2_500, 60_000]

export const wrappedEther = '0xc02aaa39b223fe8d0a0e5c4f27ead9083c756cc2'

/** The tokens of Ethereum that most value moves in: address, name, decimals and dollars. */
const commonTokens: readonly (readonly [string, string, number, number])[] = [
  [`0x${'0'.repeat(40)}`, 'ETH', 18, ether],
  [wrappedEther, 'WETH', 18, ether],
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
]

/** The names and rough values of tokens. */
export class Assets {
  readonly #byTail: ReadonlyMap<number, readonly (Token & { readonly parsed: Address })[]>

  /** @param own Tokens besides the common ones. One that is also common keeps its price unless it has its own. */
  constructor(own: readonly Token[] = []) {
    const tokens = new Map<string, Token>(
      commonTokens.map(([address, name, decimals, usd]) => [address, { address, name, decimals, usd }]),
    )
    for (const token of own) {
      const address = token.address.toLowerCase()
      tokens.set(address, { ...token, usd: token.usd ?? tokens.get(address)?.usd })
    }
    const all = [...tokens.values()].map((token) => ({ ...token, parsed: parseAddress(token.address) }))
    this.#byTail = Map.groupBy(all, ({ parsed }) => parsed.tail)
  }

  /** Returns an amount in whole coins or tokens, with their name; in the smallest units if the token is unknown. */
  named({ amount, token }: Amount): { readonly units: number; readonly name: string | null } {
    const { name = null, decimals = 0 } = this.#find(token) ?? {}
    return { units: token === undefined ? amount : amount / 10 ** decimals, name }
  }

  /** Returns the rough value of an amount in dollars; `undefined` if its token has no price. */
  usdOf({ amount, token }: Amount): number | undefined {
    const known = this.#find(token)
    if (!known?.usd) return undefined
    return (token === undefined ? amount : amount / 10 ** known.decimals) * known.usd
  }

  #find(token: Address = addressZero): Token | undefined {
    return this.#byTail.get(token.tail)?.find(({ parsed }) => isSameAddress(parsed, token))
  }
}
