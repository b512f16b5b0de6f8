import { setImmediate as nextTurn } from 'node:timers/promises'
import { EVMMockBlockchain } from '@ethereumjs/evm'
import { Address, hexToBytes } from '@ethereumjs/util'
import { afterEach, expect, test, vi } from 'vitest'
import { createChainCommon } from '../consensus/chain-common.ts'
import { PausingEvm } from '../ledger/pausing-evm.ts'
import { StateDatabase } from '../ledger/state/state-database.ts'
import { WorldState } from '../ledger/state/world-state.ts'
import { evmTurn } from '../turn-time.ts'
import type { Environment } from './context.ts'

afterEach(() => {
  vi.restoreAllMocks()
  evmTurn.restart()
})

const common = createChainCommon({ chainId: 1337 })
const address = new Address(new Uint8Array(20).fill(9))

/** Interprets JUMPDEST PUSH0 JUMP, with a clock by which every turn is over at once. */
async function loop(purpose: 'blocks' | 'calls') {
  let nowMs = performance.now()
  vi.spyOn(performance, 'now').mockImplementation(() => (nowMs += 1_000))
  evmTurn.restart()
  const stateManager = new WorldState(new StateDatabase(() => undefined))
  await stateManager.putCode(address, hexToBytes('0x5b5f56'))
  const lists = { accessList: undefined, blobVersionedHashes: undefined, authorizationList: undefined }
  return new PausingEvm({ common, stateManager, blockchain: new EVMMockBlockchain() }, purpose).interpret({
    message: {
      from: address,
      to: address,
      gasLimit: 1_000_000n,
      gasPrice: 0n,
      value: 0n,
      data: new Uint8Array(),
      ...lists,
    },
    environment: { coinbase: address } as Environment,
    ...{ fixedGas: { intrinsic: 0n, floor: 0n }, blobFeeWei: 0n, tipPerGas: undefined },
  })
}

test('a loop yields to other work again and again, and uses all its gas', async () => {
  const result = loop('calls')
  for (let turn = 0; turn < 10; turn++) expect(await Promise.race([result, nextTurn('a turn')])).toBe('a turn')
  expect(await result).toMatchObject({ exception: { error: 'out of gas' }, gasUsed: 1_000_000n })
})

test('a call that has used its CPU time is aborted, and a transaction of a block is not', async () => {
  let user = 0
  vi.spyOn(process, 'threadCpuUsage').mockImplementation(() => {
    user += 1_000_000
    return { user, system: 0 }
  })
  await expect(loop('calls')).rejects.toMatchObject({ code: 'CHAIN_CALL_TIMEOUT' })
  expect(await loop('blocks')).toMatchObject({ gasUsed: 1_000_000n })
})
