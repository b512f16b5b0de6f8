import { stat } from 'node:fs/promises'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { EVMMockBlockchain } from '@ethereumjs/evm'
import { Address, bigIntToBytes, bytesToBigInt, concatBytes, hexToBytes, setLengthLeft } from '@ethereumjs/util'
import { afterEach, describe, expect, test, vi } from 'vitest'
import { createChainCommon } from '../consensus/chain-common.ts'
import { PausingEvm } from './pausing-evm.ts'
import { StateDatabase } from './state/state-database.ts'
import { WorldState } from './state/world-state.ts'

afterEach(() => vi.restoreAllMocks())

const common = createChainCommon({ chainId: 1337 })
const contract = new Address(new Uint8Array(20).fill(9))

/** Calls a contract that contains an endless loop. */
async function loop(gasLimit: bigint) {
  const stateManager = new WorldState(new StateDatabase(() => undefined))
  // JUMPDEST PUSH0 JUMP
  await stateManager.putCode(contract, hexToBytes('0x5b5f56'))
  const evm = new PausingEvm({ common, stateManager, blockchain: new EVMMockBlockchain() }, 'calls')
  const { execResult } = await evm.runCall({ to: contract, gasLimit })
  return { error: execResult.exceptionError?.error, gasUsed: execResult.executionGasUsed }
}

test('a long call yields to other work and uses the same gas', async () => {
  const call = loop(500_000n)
  expect(await Promise.race([call, nextTurn('a turn')])).toBe('a turn')
  expect(await call).toEqual({ error: 'out of gas', gasUsed: 500_000n })
})

test('aborts a call that has used its CPU time, and not one that had to wait for the processor', async () => {
  let nowMs = performance.now()
  vi.spyOn(performance, 'now').mockImplementation(() => (nowMs += 1_000))
  expect(await loop(1_000n)).toEqual({ error: 'out of gas', gasUsed: 1_000n })
  let user = 0
  vi.spyOn(process, 'threadCpuUsage').mockImplementation(() => {
    user += 1_000_000
    return { user, system: 0 }
  })
  await expect(loop(50_000_000n)).rejects.toMatchObject({ code: 'CHAIN_CALL_TIMEOUT' })
})

/** Calls a precompiled contract, and returns whether other work of this thread goes on while it computes. */
async function precompile(address: number, data: Uint8Array, purpose: 'blocks' | 'calls' = 'calls') {
  const stateManager = new WorldState(new StateDatabase(() => undefined))
  const evm = new PausingEvm({ common, stateManager, blockchain: new EVMMockBlockchain() }, purpose)
  const to = new Address(setLengthLeft(Uint8Array.of(address), 20))
  // After an answer of the operating system, the event loop has a turn for others before it reads that of a thread.
  await stat('.')
  // In this thread, the contract would have no pause.
  vi.spyOn(performance, 'now').mockReturnValue(0)
  const call = evm.runCall({ to, data, gasLimit: 50_000_000n })
  const othersGoOn = await Promise.race([call.then(() => false), nextTurn(true)])
  const { executionGasUsed: gasUsed, returnValue } = (await call).execResult
  return { gasUsed, value: bytesToBigInt(returnValue), othersGoOn }
}

const word = (value: bigint | number) => setLengthLeft(bigIntToBytes(BigInt(value)), 32)

describe('a precompiled contract that computes for seconds does not stop other work', () => {
  test('pairings', async () => {
    // The generators of EIP-197, and the first one negated: their pairings cancel each other out.
    const second = [
      11559732032986387107991004021392285783925812861821192530917403151452391805634n,
      10857046999023057135944570762232829481370756359578518086990519993285655852781n,
      4082367875863433681332203403145435568316851327593401208105741076214120093531n,
      8495653923123431417604973247489272438418190587263600148770280649306958101930n,
    ]
    const prime = 21888242871839275222246405745257275088696311157297823662689037894645226208583n
    const pair = [1n, 2n, ...second, 1n, prime - 2n, ...second].map(word)
    const data = concatBytes(...Array.from({ length: 20 }, () => pair).flat())
    const expected = { gasUsed: 45_000n + 40n * 34_000n, value: 1n, othersGoOn: true }
    expect(await precompile(8, data)).toEqual(expected)
    expect(await precompile(8, data, 'blocks')).toEqual(expected)
  })

  test('a power with an exponent of 100 kB', async () => {
    const exponent = new Uint8Array(100_000).fill(0xff)
    const data = concatBytes(word(1), word(exponent.length), word(1), Uint8Array.of(3), exponent, Uint8Array.of(7))
    // 3 ** 6 is 1 modulo 7, and the exponent is 3 modulo 6.
    expect(await precompile(5, data)).toMatchObject({ value: 6n, othersGoOn: true })
  })

  test('a hash of a million rounds', async () => {
    const data = concatBytes(word(1_000_000).subarray(28), new Uint8Array(209))
    expect(await precompile(9, data)).toMatchObject({ gasUsed: 1_000_000n, othersGoOn: true })
  })
})
