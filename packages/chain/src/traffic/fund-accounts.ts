import { setTimeout as delay } from 'node:timers/promises'
import { toChecksumAddress } from '@ethereumjs/util'
import { CodedError } from '@windlass/errors/coded-error'
import { z } from 'zod'
import { callBatch } from './json-rpc-client.ts'

const timeoutMs = 10_000
const pollIntervalMs = 200
const amountWei = 10_000n * 10n ** 18n

/**
 * Sends 10,000 ether to each address without a balance, from a development account that the node holds. Returns the
 * addresses that have a balance then: none if the node holds no account. Waits up to ten seconds for the transfers to be mined.
 *
 * @throws CodedError like {@link callBatch}, and `CHAIN_RPC_ANSWER_INVALID` if the node refuses a transfer.
 */
export async function fundAccounts(
  url: string,
  addresses: readonly string[],
  signal: AbortSignal,
): Promise<readonly string[]> {
  const call = batchCaller(url, signal)
  const balances = await call(
    'eth_getBalance',
    addresses.map((address) => [address, 'pending']),
  )
  const empty = addresses.filter((_, index) => balances[index] === '0x0')
  if (empty.length === 0) return addresses
  const [from] = await unlockedAccounts(url, signal)
  if (from === undefined) return addresses.filter((address) => !empty.includes(address))
  const value = `0x${amountWei.toString(16)}`
  await call(
    'eth_sendTransaction',
    empty.map((to) => [{ from, to, value }]),
  )
  const latest = empty.map((address) => [address, 'latest'])
  const deadline = AbortSignal.timeout(timeoutMs)
  while (!deadline.aborted && (await call('eth_getBalance', latest)).includes('0x0'))
    await delay(pollIntervalMs, undefined, { signal })
  return addresses
}

/** Lists the accounts that a node signs for. Behind an ingress, it has none. Throws like {@link fundAccounts}. */
export async function unlockedAccounts(url: string, signal: AbortSignal): Promise<readonly string[]> {
  const [accounts] = await batchCaller(url, signal)('eth_accounts', [[]])
  return z.array(z.string()).parse(accounts)
}

/** Returns a function that calls one method with several lists of parameters, in one batch. */
function batchCaller(url: string, signal: AbortSignal) {
  return async (method: string, paramsOfCalls: readonly (readonly unknown[])[]) => {
    const calls = paramsOfCalls.map((params) => ({ method, params }))
    return (await callBatch({ url, calls, timeoutMs, signal })).map((reply) => {
      if (reply.ok) return reply.result
      throw new CodedError('CHAIN_RPC_ANSWER_INVALID', `${url} refuses ${method}: ${reply.message}`, {
        hint: 'Check that this is a node of a local stack.',
      })
    })
  }
}

/** Returns an address in the mixed case of EIP-55, which some libraries demand. */
export function checksumAddress(address: string): string {
  return toChecksumAddress(address)
}
