import { createPublicClient, http } from 'viem'
import type { Asking } from './steady-client.ts'

/**
 * Requests the chain height of a node once. Each request has its own client, because requests of the same client share
 * answers.
 */
export async function askHeight({ url, fetch }: Asking): Promise<string> {
  const transport = http(url, { fetchFn: fetch, retryCount: 0, timeout: 0 })
  return String(await createPublicClient({ transport }).getBlockNumber())
}
