import { recordsIn } from '../../store/snapshot.ts'
import type { Region, State } from '../../store/state.ts'
import { type Address, addressKey, parseAddress } from '../history/address.ts'
import { keyOf } from '../monitors/folding.ts'
import { addressesOf, type OwnAddresses, type OwnEntry } from '../own-addresses.ts'

/** A row has an address, and the ID, name key and time of listing of its payer. */
const fields = 6
/** A region that changes its size ends the undoing of blocks, so it grows in large steps. */
const rowStep = 2_048
/** Added to an address that is the ID of another payer. The sum lies beyond all addresses. */
const spareOffset = 2 ** 48

/** The owner of one record: an entry of `ownAddresses`, whatever its present name and addresses. */
export interface Payer {
  /** The key of its records. It began as one of its addresses. */
  readonly id: Address
  readonly nameKey: number
  /** The time of the chain at which it joined an existing history; 0 if it was listed from the start. */
  readonly listedAtSeconds: number
}

interface Row {
  readonly address: Address
  readonly payer: Payer
}

/** What a restored history knows. */
interface Restored {
  /** Returns for how many days an ID has records. */
  readonly daysOf: (id: Address) => number
  readonly latestSeconds: number
}

/** Assigns own addresses to payers. An entry keeps its payer as long as it keeps one of its addresses, or its name. */
export class Payers {
  readonly #own: OwnAddresses
  readonly #region: Region
  /** The present addresses, followed by the former ones, whose labels still count. */
  #rows = new Map<string, Row>()
  #ofEntries = new Map<OwnEntry, Payer>()
  /** The addresses of the rows and the IDs, by their tails, which are fast to look up. */
  #known: ReadonlyMap<number, readonly Address[]> = new Map()
  /** The rows of the snapshot that is being restored. */
  readonly #stored = new Map<string, Row>()

  constructor(state: State, own: OwnAddresses) {
    this.#own = own
    const rows = rowStep * Math.max(1, Math.ceil((2 * own.listed.length) / rowStep))
    // The rows of a snapshot with other settings may not fit, so they are read one by one.
    this.#region = state.region('own-payers', rows * fields, fields, (stored) => this.#readRows(stored))
    this.afterRestore({ daysOf: () => 0, latestSeconds: 0 })
  }

  /** Returns the payer of a present or former own address. Any other address is a payer by itself. */
  of(address: Address): Payer {
    const row = this.#rows.size === 0 ? undefined : this.#rows.get(addressKey(address))
    return row?.payer ?? { id: address, nameKey: 0, listedAtSeconds: 0 }
  }

  ofEntry(entry: OwnEntry): Payer {
    return this.#ofEntries.get(entry) as Payer
  }

  /** Returns whether an address is or was an own one, or is the ID of a payer. */
  knows(address: Address): boolean {
    return this.#known.get(address.tail)?.some(({ head }) => head === address.head) === true
  }

  /** Gives each entry its payer. Must follow a restore. */
  afterRestore({ daysOf, latestSeconds }: Restored): void {
    this.#readRows(this.#region.numbers)
    const inherited = this.#inheritedPayers(daysOf)
    const taken = new Set([...this.#stored.values()].map(({ payer }) => addressKey(payer.id)))
    for (const { id } of inherited.values()) taken.add(addressKey(id))
    this.#ofEntries = new Map()
    for (const entry of this.#own.entries) {
      const addresses = parsedAddressesOf(entry)
      // Without stored rows, no entry is known to be new.
      const isNew = this.#stored.size > 0 && !addresses.some((address) => this.#stored.has(addressKey(address)))
      const payer = inherited.get(entry) ?? {
        id: takeId(addresses[0] as Address, taken),
        listedAtSeconds: isNew ? latestSeconds : 0,
      }
      this.#ofEntries.set(entry, { ...payer, nameKey: keyOf(entry.name) })
    }
    this.#storeRows()
    this.#stored.clear()
  }

  #readRows(numbers: Float64Array): void {
    for (const row of recordsIn(numbers, fields)) {
      const [head = 0, tail = 0, idHead = 0, idTail = 0, nameKey = 0, listedAtSeconds = 0] = row
      const payer = { id: { head: idHead, tail: idTail }, nameKey, listedAtSeconds }
      this.#stored.set(addressKey({ head, tail }), { address: { head, tail }, payer })
    }
  }

  /** Entries that were joined keep the longest history. Of entries that were split, the one with the earlier name keeps it. */
  #inheritedPayers(daysOf: Restored['daysOf']): Map<OwnEntry, Payer> {
    const byName = new Map([...this.#stored.values()].reverse().map(({ payer }) => [payer.nameKey, payer]))
    const claims = this.#own.entries.flatMap((entry) => {
      const nameKey = keyOf(entry.name)
      const payers = parsedAddressesOf(entry).flatMap((id) => {
        const ofItself = daysOf(id) > 0 ? { id, nameKey: 0, listedAtSeconds: 0 } : []
        return this.#stored.get(addressKey(id))?.payer ?? ofItself
      })
      return payers.map((payer) => ({ entry, payer, days: daysOf(payer.id), hasName: payer.nameKey === nameKey }))
    })
    claims.sort((one, other) => other.days - one.days || Number(other.hasName) - Number(one.hasName))
    const claimsByName = this.#own.entries.map((entry) => ({ entry, payer: byName.get(keyOf(entry.name)) }))
    const inherited = new Map<OwnEntry, Payer>()
    const claimed = new Set<string>()
    for (const { entry, payer } of [...claims, ...claimsByName]) {
      if (payer === undefined || inherited.has(entry) || claimed.has(addressKey(payer.id))) continue
      inherited.set(entry, payer)
      claimed.add(addressKey(payer.id))
    }
    return inherited
  }

  /** The rows follow the settings and not the blocks, so no reorganisation undoes them. */
  #storeRows(): void {
    const byId = new Map([...this.#ofEntries.values()].map((payer) => [addressKey(payer.id), payer]))
    const present = this.#own.listed.map(({ address: text }) => {
      const address = parseAddress(text)
      return { address, payer: this.ofEntry(this.#own.entryOf(address) as OwnEntry) }
    })
    const former = [...this.#stored.values()]
      .filter(({ address }) => !this.#own.isListed(address))
      .map(({ address, payer }) => ({ address, payer: byId.get(addressKey(payer.id)) ?? payer }))
    const { numbers } = this.#region
    const rows = [...present, ...former].slice(0, numbers.length / fields)
    numbers.fill(0)
    for (const [index, { address, payer }] of rows.entries()) {
      const { id, nameKey, listedAtSeconds } = payer
      numbers.set([address.head, address.tail, id.head, id.tail, nameKey, listedAtSeconds], index * fields)
    }
    this.#rows = new Map(rows.map((row) => [addressKey(row.address), row]))
    const known = rows.flatMap(({ address, payer }) => [address, payer.id])
    this.#known = Map.groupBy(known, ({ tail }) => tail)
  }
}

function parsedAddressesOf(entry: OwnEntry): Address[] {
  return addressesOf(entry).map((address) => parseAddress(address))
}

/** Returns an ID that no payer has yet, preferably the address itself, and notes it as taken. */
function takeId({ head, tail }: Address, taken: Set<string>): Address {
  let id = { head, tail }
  while (taken.has(addressKey(id))) id = { head, tail: id.tail + spareOffset }
  taken.add(addressKey(id))
  return id
}
