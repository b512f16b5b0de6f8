import { type Address, isSameAddress } from './address.ts'
import type { Amount, Assets } from './assets.ts'
import type { Movement } from './movement.ts'

/** The net change of one holding in a transaction; `amount` and `usd` are negative for a loss. */
export interface Change extends Amount {
  /** `undefined` if the token has no price. */
  readonly usd: number | undefined
}

/** What one address gained and lost in a transaction. */
export interface Party {
  readonly address: Address
  /** Without the tokens that only passed through. */
  readonly changes: readonly Change[]
  /** Dollars of the tokens that have a price; both are positive. */
  readonly gainedUsd: number
  readonly lostUsd: number
}

interface Sum {
  readonly token: Address | undefined
  net: number
  moved: number
}

/** Amounts are doubles: a smaller share of what moved is an error of rounding. */
const roundingShare = 1e-12

/** Nets the transfers of each address. Addresses that create and destroy tokens are left out. */
export function ledgerOf(movements: readonly Movement[], assets: Assets): readonly Party[] {
  const accounts: { readonly address: Address; readonly sums: Sum[] }[] = []
  const byTail = new Map<number, typeof accounts>()
  const book = (address: Address, token: Address | undefined, amount: number) => {
    if (isVoid(address)) return
    const alike = byTail.get(address.tail) ?? []
    let account = alike.find((one) => one.address.head === address.head)
    if (account === undefined) {
      account = { address, sums: [] }
      accounts.push(account)
      alike.push(account)
      byTail.set(address.tail, alike)
    }
    const sum = account.sums.find((one) => isSameAddress(one.token, token))
    if (sum === undefined) account.sums.push({ token, net: amount, moved: Math.abs(amount) })
    else {
      sum.net += amount
      sum.moved += Math.abs(amount)
    }
  }
  for (const { from, to, token, amount } of movements) {
    if (amount === 0) continue
    book(from, token, -amount)
    book(to, token, amount)
  }
  return accounts.map(({ address, sums }) => partyOf(address, sums, assets))
}

function partyOf(address: Address, sums: readonly Sum[], assets: Assets): Party {
  const changes: Change[] = []
  let [gainedUsd, lostUsd] = [0, 0]
  for (const { token, net: amount, moved } of sums) {
    if (Math.abs(amount) <= roundingShare * moved) continue
    const usd = assets.usdOf({ token, amount })
    changes.push({ token, amount, usd })
    if (amount > 0) gainedUsd += usd ?? 0
    else lostUsd -= usd ?? 0
  }
  return { address, changes, gainedUsd, lostUsd }
}

/** Returns whether tokens are created from an address or destroyed at it, as with address zero and 0x…dEaD. */
export function isVoid({ head, tail }: Address): boolean {
  return head === 0 && tail <= 0xdead
}

export function partyIn(ledger: readonly Party[], address: Address | undefined): Party | undefined {
  return ledger.find((party) => isSameAddress(party.address, address))
}

/** Returns by how much a party's holding of a token changed. */
export function netOf(party: Party | undefined, token: Address | undefined): number {
  return party?.changes.find((change) => isSameAddress(change.token, token))?.amount ?? 0
}

/** Returns whether a party got something and gave nothing. */
export function onlyGains({ changes }: Party): boolean {
  return changes.length > 0 && changes.every(({ amount }) => amount > 0)
}

/** Returns the item with the highest value above 0. */
export function largestOf<Item>(items: readonly Item[], sizeOf: (item: Item) => number): Item | undefined {
  let largest: Item | undefined
  let most = 0
  for (const item of items) {
    const size = sizeOf(item)
    if (size <= most) continue
    largest = item
    most = size
  }
  return largest
}
