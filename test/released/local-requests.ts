import { createPublicClient, http } from 'viem'
import { expect } from 'vitest'

export async function ask(port: number, path = '/'): Promise<string> {
  const reply = await fetch(`http://127.0.0.1:${port}${path}`, { headers: { connection: 'close' } })
  return (await reply.text()).trim()
}

export async function askIngress(path = '/'): Promise<string> {
  return (await fetch(`http://localhost:8080${path}`, { headers: { connection: 'close' } })).text()
}

export async function expectChainGoesOn(port: number, blockNumber: bigint, hash: RegExp): Promise<void> {
  const node = createPublicClient({ transport: http(`http://127.0.0.1:${port}`), cacheTime: 0 })
  expect((await node.getBlock({ blockNumber })).hash).toMatch(hash)
  const height = await node.getBlockNumber()
  await expect.poll(() => node.getBlockNumber()).toBeGreaterThan(height)
}
