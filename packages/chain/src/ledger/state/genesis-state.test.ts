import { Account, Address, bigIntToAddressBytes } from '@ethereumjs/util'
import { expect, test } from 'vitest'
import { wordBytes } from '../../crypto/bytes-to-hex.ts'
import { writeGenesisState } from '../open-ledger.ts'
import { StateDatabase } from './state-database.ts'
import { StoredState } from './stored-state.ts'
import { WorldState } from './world-state.ts'

test('a state that is written in parts equals one that is written at once, and takes hardly more records', async () => {
  const numbers = Array.from({ length: 4_500 }, (_, index) => BigInt(index + 1))
  const accounts = numbers.map((number) => ({
    ...{ address: new Address(bigIntToAddressBytes(number)), balance: number, nonce: 0n, code: Uint8Array.of(1) },
    storage: number === 7n ? numbers.map((slot) => [wordBytes(slot), wordBytes(slot)] as const) : [],
  }))
  const whole = new StateDatabase(() => undefined)
  const state = new WorldState(whole)
  for (const { address, balance, code, storage } of accounts) {
    state.setAccount(address, new Account(0n, balance))
    await state.putCode(address, code)
    for (const [key, value] of storage) await state.putStorage(address, key, value)
  }
  const stored = new Map<string, Uint8Array>()
  const database = new StateDatabase((key) => stored.get(key))
  const root = await writeGenesisState(accounts, database, async (records) => {
    for (const [key, record] of records) stored.set(key, record)
  })
  expect(root).toEqual(state.write().root)
  expect(stored.size).toBeLessThan(1.01 * whole.take().size)
  const read = new StoredState(root, (key) => database.node(key))
  expect(read.slot(bigIntToAddressBytes(7n), wordBytes(200n))).toEqual(Uint8Array.of(200))
})
