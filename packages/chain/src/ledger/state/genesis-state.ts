import { Account } from '@ethereumjs/util'
import type { GenesisAccount } from '../../consensus/genesis.ts'
import { hexKey } from '../../crypto/bytes-to-hex.ts'
import { keccak256 } from '../../crypto/keccak256.ts'
import type { StateDatabase } from './state-database.ts'
import { WorldState } from './world-state.ts'

/** Accounts and slots in one write. Memory that a larger one takes is not given back to the system. */
const entriesPerPart = 2_000

/** Creates the state of the genesis block and returns its root. `store` makes new records readable for `database`. */
export async function writeGenesisState(
  accounts: readonly GenesisAccount[],
  database: StateDatabase,
  store: (records: ReadonlyMap<string, Uint8Array>) => Promise<void>,
): Promise<Uint8Array> {
  const state = new WorldState(database)
  const writePart = async (): Promise<Uint8Array> => {
    const { root } = state.write()
    await store(database.take())
    state.moveTo(root)
    return root
  }
  let entries = 0
  for (const { address, balance, nonce, code, storage } of inTrieOrder(accounts, ({ address }) => address.bytes)) {
    state.setAccount(address, new Account(nonce, balance))
    if (code) await state.putCode(address, code)
    for (const [key, value] of inTrieOrder(storage, ([key]) => key)) {
      // A copy, because reading its buffer moves a short array out of the heap for as long as it lives.
      await state.putStorage(address, key.slice(), value)
      if (++entries % entriesPerPart === 0) await writePart()
    }
    if (++entries % entriesPerPart === 0) await writePart()
  }
  return writePart()
}

/** In this order, a part replaces only one path of the nodes that are already stored. */
function inTrieOrder<Entry>(entries: readonly Entry[], keyOf: (entry: Entry) => Uint8Array): readonly Entry[] {
  if (entries.length < entriesPerPart) return entries
  const placed = entries.map((entry) => ({ entry, place: hexKey(keccak256(keyOf(entry))) }))
  return placed.sort((a, b) => (a.place < b.place ? -1 : a.place > b.place ? 1 : 0)).map(({ entry }) => entry)
}
