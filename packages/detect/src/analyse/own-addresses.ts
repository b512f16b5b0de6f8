import type { Evidence } from './detectors/detector.ts'
import { type Address, isSameAddress, parseAddress } from './history/address.ts'
import type { ChainEvent } from './history/chain-event.ts'

export interface NamedAddress {
  readonly address: string
  readonly name: string
}

type AddressIndex = ReadonlyMap<number, readonly (Address & { readonly name: string })[]>

/** The user's addresses: those listed under `ownAddresses`, and those that monitors watch. */
export class OwnAddresses {
  readonly #listed: AddressIndex
  readonly #monitored: AddressIndex

  constructor(listed: readonly NamedAddress[] = [], monitored: readonly NamedAddress[] = []) {
    this.#listed = indexOf(listed)
    this.#monitored = indexOf(monitored)
  }

  /** Returns whether one of the addresses has a net loss of any asset in a transaction. */
  hasLoss({ ledger }: ChainEvent): boolean {
    const losers = ledger
      .filter(({ changes }) => changes.some(({ amount }) => amount < 0))
      .map(({ address }) => address)
    return [this.#listed, this.#monitored].some((index) => namesIn(index, losers).length > 0)
  }

  /** Returns the names of the listed addresses that have a role, or whose money moves: roles name one victim only. */
  involvedNames({ roles }: Evidence, { movements }: ChainEvent): string[] {
    // A forecast has no roles, and is not about its transaction.
    if (this.#listed.size === 0 || roles === undefined) return []
    return namesIn(this.#listed, [...Object.values(roles), ...movements.flatMap(({ from, to }) => [from, to])])
  }

  /** Returns the name of a monitor that watches the victim of a finding, or else its contract. */
  monitoredNames({ roles }: Evidence): string[] {
    return namesIn(this.#monitored, [roles?.['victim'] ?? roles?.['contract']])
  }
}

function indexOf(addresses: readonly NamedAddress[]): AddressIndex {
  const parsed = addresses.map(({ address, name }) => ({ ...parseAddress(address), name }))
  return Map.groupBy(parsed, ({ tail }) => tail)
}

function namesIn(index: AddressIndex, addresses: readonly (Address | undefined)[]): string[] {
  const names = addresses.flatMap(
    (address) => index.get(address?.tail ?? 0)?.find((own) => isSameAddress(own, address))?.name ?? [],
  )
  return [...new Set(names)]
}
