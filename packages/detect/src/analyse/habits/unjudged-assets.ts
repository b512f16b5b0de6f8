import { addressZero, fullAddress } from '../history/address.ts'
import type { Assets } from '../history/assets.ts'
import type { Movement } from '../history/movement.ts'

/** Anyone can log transfers of ever more tokens. */
const maxNamed = 10

/** Collects the assets that own addresses have lost since the start, and that no limit could judge. */
export class UnjudgedAssets {
  readonly #names = new Set<string>()
  #hasMore = false

  add({ token }: Pick<Movement, 'token'>, assets: Assets): void {
    const name = assets.named({ token, amount: 1 }).name ?? fullAddress(token ?? addressZero)
    if (this.#names.size < maxNamed) this.#names.add(name)
    this.#hasMore ||= !this.#names.has(name)
  }

  /** The assets and the remedy in one sentence; `undefined` if there are none. */
  get note(): string | undefined {
    if (this.#names.size === 0) return undefined
    const names = [...this.#names, ...(this.#hasMore ? ['more'] : [])].join(', ')
    return `payments of own addresses in these assets were not judged: ${names}; unless they are spam, list them under \`assets\`, and give them a price or read a node`
  }
}
