import {
  chainWithId,
  commonAssets,
  ethereum,
  type PublicChain,
  unknownChain,
} from '../../read/transactions/public-chains.ts'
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

export function sumOf(amounts: readonly { readonly amount: number }[]): number {
  return amounts.reduce((sum, { amount }) => sum + amount, 0)
}

/** The names and rough values of the tokens of one chain. */
export class Assets {
  /** Address of the token that wraps the coin. */
  readonly wrapper: string
  readonly parsedWrapper: Address
  /** All assets with a name; address zero stands for the coin. */
  readonly addresses: readonly Address[]
  /** Says which prices apply if the chain is unknown, as the end of a sentence. */
  readonly priceNote: string | undefined
  /** The addresses of the tokens whose price the user has set. */
  readonly #pricedByUser: ReadonlySet<string>
  readonly #byTail: ReadonlyMap<number, readonly (Token & { readonly parsed: Address })[]>

  /** @param own Tokens besides the common ones. One that is also common keeps its price unless it has its own. */
  constructor(own: readonly Token[] = [], chain: PublicChain = ethereum) {
    const { coin } = chain
    this.wrapper = coin.wrapper
    this.parsedWrapper = parseAddress(coin.wrapper)
    const tokens = new Map<string, Token>(commonAssets(chain).map((token) => [token.address, token]))
    for (const token of own) {
      const address = token.address.toLowerCase()
      tokens.set(address, { ...token, usd: token.usd ?? tokens.get(address)?.usd })
    }
    this.#pricedByUser = new Set(own.flatMap(({ address, usd }) => (usd === undefined ? [] : address)))
    const all = [...tokens.values()].map((token) => ({ ...token, parsed: parseAddress(token.address) }))
    this.addresses = all.map(({ parsed }) => parsed)
    this.#byTail = Map.groupBy(all, ({ parsed }) => parsed.tail)
    const hasCoinPrice = this.usdOf({ token: undefined, amount: 1 }) !== undefined
    const note = hasCoinPrice
      ? 'only `assets` have prices'
      : 'its coin has no price; give address zero one under `assets`'
    this.priceNote = chain === unknownChain ? note : undefined
  }

  /** Returns an amount in whole coins or tokens, with their name; in the smallest units if the token is unknown. */
  named({ amount, token }: Amount): { readonly units: number; readonly name: string | null } {
    const { name = null, decimals = 0 } = this.#find(token) ?? {}
    return { units: token === undefined ? amount : amount / 10 ** decimals, name }
  }

  /** Returns whether a label or a limit means an asset by a name. */
  isNamed(token: Address | undefined, name: string): boolean {
    const known = this.#find(token)?.name
    // On a test network everybody calls the coin ETH, and so may a stored label.
    return known === name || (known === unknownChain.coin.name && name === ethereum.coin.name)
  }

  /** Returns the rough value of an amount in dollars; `undefined` if its token has no price. */
  usdOf({ amount, token }: Amount): number | undefined {
    const known = this.#find(token)
    if (!known?.usd) return undefined
    return (token === undefined ? amount : amount / 10 ** known.decimals) * known.usd
  }

  /** Returns the dollars of a whole coin or token, unless it has no price or the user has set it. */
  defaultPriceOf(token: Address | undefined): number | undefined {
    const known = this.#find(token)
    return known?.usd && !this.#pricedByUser.has(known.address) ? known.usd : undefined
  }

  #find(token: Address = addressZero): Token | undefined {
    return this.#byTail.get(token.tail)?.find(({ parsed }) => isSameAddress(parsed, token))
  }
}

/** Returns the assets for a chain ID; those of Ethereum if it is missing. */
export type AssetsOfChain = (chainId: number | undefined) => Assets

/** Returns whether a node of Windlass serves a chain; `undefined` if no node of that chain has answered. */
export type IsStackChain = (chainId: number | undefined) => boolean | undefined

/** @param own Tokens of the user, which take precedence on every chain. */
export function assetsByChain(own: readonly Token[] | undefined, isStackChain?: IsStackChain): AssetsOfChain {
  const byChain = new Map<PublicChain, Assets>()
  return (chainId) => {
    const chain = chainWithId(chainId, chainWithId(chainId) === unknownChain && isStackChain?.(chainId))
    const assets = byChain.get(chain) ?? new Assets(own, chain)
    byChain.set(chain, assets)
    return assets
  }
}
