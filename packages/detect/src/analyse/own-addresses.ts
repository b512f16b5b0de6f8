import type { Evidence } from './detectors/detector.ts'
import type { Finding } from './finding.ts'
import { type Address, addressKey, fullAddress, isSameAddress, parseAddress } from './history/address.ts'
import type { ChainEvent } from './history/chain-event.ts'
import type { Movement } from './history/movement.ts'

export interface NamedAddress {
  readonly address: string
  readonly name: string
}

/** An entry of `ownAddresses`. All its addresses are one payer. */
export interface OwnEntry {
  readonly name: string
  readonly address: string | readonly string[]
  /** Dollars, or amounts by `usd` and the names of assets. */
  readonly dailyLimit?: number | Readonly<Record<string, number>> | undefined
  readonly announces?: boolean | undefined
}

/** Returns the addresses of an entry in lower case. */
export function addressesOf({ address }: Pick<OwnEntry, 'address'>): string[] {
  return [address].flat().map((one) => one.toLowerCase())
}

/** Returns each address of some entries in lower case, with the name of its entry. */
export function namedAddressesOf(entries: readonly OwnEntry[] = []): NamedAddress[] {
  return entries.flatMap((entry) => addressesOf(entry).map((address) => ({ name: entry.name, address })))
}

/** Returns the limits that the user has set for an entry, by `usd` and the names of assets. */
export function setLimitsOf(entry: OwnEntry | undefined): Readonly<Record<string, number>> {
  const limit = entry?.dailyLimit ?? {}
  return typeof limit === 'number' ? { usd: limit } : limit
}

interface MonitoredAddress extends NamedAddress {
  /** In lower case. */
  readonly expectedRecipients?: readonly string[] | undefined
}

/** Stands for the owner in the records that all own addresses share. */
export const allOwnAddresses: Address = { head: -2, tail: -2 }

const exploitRules: ReadonlySet<string> = new Set(['flash-loan', 'drained-contract'])

type AddressIndex = ReadonlyMap<number, readonly (Address & Omit<MonitoredAddress, 'address'>)[]>

/** The user's addresses: those listed under `ownAddresses`, and those that monitors watch. */
export class OwnAddresses {
  readonly entries: readonly OwnEntry[]
  /** The addresses of all entries. */
  readonly listed: readonly NamedAddress[]
  readonly #entriesByAddress: ReadonlyMap<string, readonly { readonly entry: OwnEntry }[]>
  readonly #listed: AddressIndex
  readonly #monitored: AddressIndex

  constructor(entries: readonly OwnEntry[] = [], monitored: readonly MonitoredAddress[] = []) {
    this.entries = entries
    this.listed = namedAddressesOf(entries)
    const pairs = entries.flatMap((entry) => addressesOf(entry).map((address) => ({ entry, address })))
    this.#entriesByAddress = Map.groupBy(pairs, ({ address }) => addressKey(parseAddress(address)))
    this.#listed = indexOf(this.listed)
    this.#monitored = indexOf(monitored)
  }

  /** Returns whether an address is listed or monitored. */
  has(address: Address): boolean {
    return isIn(this.#listed, address) || isIn(this.#monitored, address)
  }

  isListed(address: Address): boolean {
    return isIn(this.#listed, address)
  }

  /** Returns the entry of a listed address. Of several, that is the first one with a limit. */
  entryOf(address: Address): OwnEntry | undefined {
    const entries = this.#entriesByAddress.get(addressKey(address))
    return entries?.find(({ entry }) => entry.dailyLimit !== undefined)?.entry ?? entries?.[0]?.entry
  }

  /** Returns whether funds stay with the user. A monitor alone does not show that, since it may watch anyone's address. */
  isInternal({ from, to }: Pick<Movement, 'from' | 'to'>): boolean {
    if (this.isListed(to)) return this.has(from)
    const monitors = this.#monitored.get(from.tail) ?? []
    return monitors.some((one) => isSameAddress(one, from) && one.expectedRecipients?.includes(fullAddress(to)))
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

  /** Returns the names of the listed and monitored addresses through which an exploit ran, even if others lost the money. */
  exploitedNames({ detector }: Finding, { target, movements, subject }: ChainEvent): string[] {
    if (!exploitRules.has(detector)) return []
    const loggers = (subject.transaction.logs ?? []).map(({ address }) => parseAddress(address))
    const movers = movements.filter(({ amount }) => amount > 0).flatMap(({ from, to }) => [from, to])
    return [this.#listed, this.#monitored].flatMap((index) => namesIn(index, [target, ...loggers, ...movers]))
  }

  /** Returns the names of the monitors that watch the victims of a finding, or else its contract. */
  monitoredNames({ roles, losses = [] }: Finding): string[] {
    return namesIn(this.#monitored, [roles?.['victim'] ?? roles?.['contract'], ...losses.map(({ from }) => from)])
  }
}

function indexOf(addresses: readonly MonitoredAddress[]): AddressIndex {
  const parsed = addresses.map(({ address, name, expectedRecipients }) => ({
    ...parseAddress(address),
    name,
    expectedRecipients,
  }))
  return Map.groupBy(parsed, ({ tail }) => tail)
}

function isIn(index: AddressIndex, address: Address): boolean {
  return index.size > 0 && index.get(address.tail)?.some((own) => isSameAddress(own, address)) === true
}

function namesIn(index: AddressIndex, addresses: readonly (Address | undefined)[]): string[] {
  const names = addresses.flatMap(
    (address) => index.get(address?.tail ?? 0)?.find((own) => isSameAddress(own, address))?.name ?? [],
  )
  return [...new Set(names)]
}
