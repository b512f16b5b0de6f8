import { MerkleStateManager } from '@ethereumjs/statemanager'
import { Account, Address, setLengthLeft, unpadBytes } from '@ethereumjs/util'
import { generatedInputs } from '@windlass/interfaces/testing/generated-inputs'
import fc from 'fast-check'
import { expect, test, vi } from 'vitest'
import { createChainCommon } from '../../consensus/chain-common.ts'
import { hexKey } from '../../crypto/bytes-to-hex.ts'
import { StateDatabase } from './state-database.ts'
import { WorldState } from './world-state.ts'

const common = createChainCommon({ chainId: 1337 })
const addressOf = (last: number) => new Address(setLengthLeft(Uint8Array.of(last), 20))

/** Few accounts and slots, so that each is changed several times. */
const address = fc.integer({ min: 1, max: 4 }).map(addressOf)
const slot = fc.integer({ min: 0, max: 3 }).map((last) => setLengthLeft(Uint8Array.of(last), 32))
const bytes = fc.uint8Array({ maxLength: 32 })
const steps = fc.array(
  fc.oneof(
    { weight: 2, arbitrary: fc.record({ kind: fc.constant('balance' as const), address, wei: fc.bigInt(0n, 5n) }) },
    fc.record({ kind: fc.constant('remove' as const), address }),
    fc.record({ kind: fc.constant('code' as const), address, code: bytes }),
    { weight: 4, arbitrary: fc.record({ kind: fc.constant('store' as const), address, slot, value: bytes }) },
    fc.record({ kind: fc.constant('clear' as const), address }),
    { weight: 2, arbitrary: fc.record({ kind: fc.constant('checkpoint' as const) }) },
    fc.record({ kind: fc.constant('commit' as const) }),
    fc.record({ kind: fc.constant('revert' as const) }),
    fc.record({ kind: fc.constant('root' as const) }),
  ),
  { maxLength: 60, size: 'max' },
)

/** Expected content of an account, as plain data that can be cloned for each checkpoint. */
interface Expected {
  wei: bigint
  code: Uint8Array
  slots: Map<string, Uint8Array>
}
type Content = Map<string, Expected>

/** Returns the root that the EVM library computes for this content. */
async function rootOf(content: Content): Promise<Uint8Array> {
  const state = new MerkleStateManager({ common })
  for (const [key, { wei, code, slots }] of content) {
    const holder = new Address(Buffer.from(key, 'hex'))
    await state.putAccount(holder, new Account(0n, wei))
    if (code.length > 0) await state.putCode(holder, code)
    for (const [name, value] of slots) await state.putStorage(holder, Buffer.from(name, 'hex'), value)
  }
  return state.getStateRoot()
}

test('has the root and slots of its content after any sequence of changes and reverts', async () => {
  await fc.assert(
    fc.asyncProperty(steps, async (changes) => {
      const state = new WorldState(new StateDatabase(() => undefined))
      let content: Content = new Map()
      const checkpoints: Content[] = []
      for (const step of changes) {
        if (step.kind === 'checkpoint') {
          await state.checkpoint()
          checkpoints.push(structuredClone(content))
        } else if (step.kind === 'commit' && checkpoints.length > 0) {
          await state.commit()
          checkpoints.pop()
        } else if (step.kind === 'revert' && checkpoints.length > 0) {
          await state.revert()
          content = checkpoints.pop() ?? content
        } else if (step.kind === 'root') {
          expect(await state.getStateRoot()).toEqual(await rootOf(content))
        } else if ('address' in step) {
          const key = hexKey(step.address.bytes)
          const expected = content.get(key)
          if (step.kind === 'balance') {
            const account = (await state.getAccount(step.address)) ?? new Account()
            account.balance = step.wei
            await state.putAccount(step.address, account)
            content.set(key, { code: new Uint8Array(), slots: new Map(), ...expected, wei: step.wei })
          }
          if (expected === undefined) continue
          if (step.kind === 'remove') {
            await state.deleteAccount(step.address)
            content.delete(key)
          }
          if (step.kind === 'code') {
            await state.putCode(step.address, step.code)
            expected.code = step.code
            expect(await state.getCode(step.address)).toEqual(step.code)
          }
          if (step.kind === 'clear') {
            await state.clearStorage(step.address)
            expected.slots.clear()
          }
          if (step.kind === 'store') {
            const name = hexKey(step.slot)
            expect(await state.getStorage(step.address, step.slot)).toEqual(
              expected.slots.get(name) ?? new Uint8Array(),
            )
            await state.putStorage(step.address, step.slot, step.value)
            expected.slots.set(name, unpadBytes(step.value))
          }
        }
      }
      expect(await state.getStateRoot()).toEqual(await rootOf(content))
    }),
    { numRuns: generatedInputs(100) },
  )
})

test('changing a returned account does not change the state', () => {
  const state = new WorldState(new StateDatabase(() => undefined))
  const account = new Account(0n, 5n)
  state.setAccount(addressOf(1), account)
  account.balance = 6n
  const read = state.account(addressOf(1))
  if (read) read.balance = 7n
  expect(state.account(addressOf(1))?.balance).toBe(5n)
})

test('rolls back to the state before the first open checkpoint and accepts changes again', async () => {
  const database = new StateDatabase(() => undefined)
  const state = new WorldState(database)
  const change = async () => {
    await state.checkpoint()
    await state.putStorage(addressOf(1), new Uint8Array(32), Uint8Array.of(1))
    state.setAccount(addressOf(2), new Account(0n, 1n))
    return state.write().root
  }
  state.setAccount(addressOf(1), new Account(0n, 5n))
  const before = state.write().root
  database.stored(database.take())
  const after = await change()
  database.take()
  state.rollBack(before)
  expect(state.account(addressOf(2))).toBeUndefined()
  expect(await state.getStorage(addressOf(1), new Uint8Array(32))).toHaveLength(0)
  expect(state.write().root).toEqual(before)
  expect(await change()).toEqual(after)
})

test('reads original storage values from the state after a rollback', async () => {
  const database = new StateDatabase(() => undefined)
  const state = new WorldState(database)
  const slot = new Uint8Array(32)
  state.setAccount(addressOf(1), new Account(0n, 5n))
  const before = state.write().root
  database.stored(database.take())
  await state.checkpoint()
  await state.putStorage(addressOf(1), slot, Uint8Array.of(1))
  expect(await state.originalStorageCache.get(addressOf(1), slot)).toEqual(Uint8Array.of(1))
  state.rollBack(before)
  expect(await state.originalStorageCache.get(addressOf(1), slot)).toHaveLength(0)
})

test('limits the number of cached storages of removed accounts', async () => {
  const database = new StateDatabase(() => undefined)
  const state = new WorldState(database)
  const slot = new Uint8Array(32)
  state.setAccount(addressOf(1), new Account(0n, 5n))
  await state.putStorage(addressOf(1), slot, Uint8Array.of(1))
  state.write()
  database.stored(database.take())
  state.keep()
  const reads = vi.spyOn(database, 'node')
  await state.getStorage(addressOf(1), slot)
  expect(reads).not.toHaveBeenCalled()
  for (let index = 0; index < 20_000; index++)
    await state.deleteAccount(new Address(setLengthLeft(Uint8Array.of(1, index >> 8, index & 0xff), 20)))
  state.write()
  state.keep()
  await state.getStorage(addressOf(1), slot)
  expect(reads).toHaveBeenCalled()
})
