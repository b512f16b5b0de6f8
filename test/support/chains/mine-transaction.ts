import { type Hex, toHex } from 'viem'
import { expect, vi } from 'vitest'
import type { RunningGeth } from '../../../packages/chain/testing/geth.ts'

export interface Receipt {
  readonly transactionHash: Hex
  readonly blockNumber: Hex
  readonly contractAddress: Hex
  readonly status: Hex
}

const patiently = { timeout: 120_000, interval: 20 }

/** Sends a transaction that must succeed, and waits until the head of go-ethereum has reached its block. */
export async function mineTransaction(geth: RunningGeth, from: Hex, transaction: object): Promise<Receipt> {
  // After a rewind, the pool refuses a nonce until it has seen the new head.
  const hash = await vi.waitFor(async () => {
    const { result: nonce } = await geth.call('eth_getTransactionCount', from, 'latest')
    const sent = await geth.call('eth_sendTransaction', { from, nonce, gas: toHex(9_000_000), ...transaction })
    expect(sent.error).toBeUndefined()
    return sent.result
  }, patiently)
  const mined = async () => (await geth.call('eth_getTransactionReceipt', hash)).result as Receipt | null
  const receipt = await vi.waitUntil(mined, patiently)
  expect(receipt.status).toBe('0x1')
  // A receipt is served just before its block becomes the head.
  await vi.waitUntil(async () => {
    const { result: head } = await geth.call('eth_getBlockByNumber', 'latest', false)
    return Number(Object(head).number) >= Number(receipt.blockNumber)
  }, patiently)
  return receipt
}
