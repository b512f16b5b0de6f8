import { z } from 'zod'
import { pause } from '../../waiting/wait.ts'
import { fetchReply, type RpcTransport } from '../rpc-transport.ts'

const secondMs = 1_000

export interface EtherscanOptions {
  readonly url: string
  readonly chainId: number
  readonly apiKey: string
  /** Rate limit of the API key. */
  readonly callsPerSecond: number
}

/** Parameter names of each method in the API of Etherscan. */
const parameterNames: Readonly<Record<string, readonly string[]>> = {
  eth_blockNumber: [],
  eth_getBlockByNumber: ['tag', 'boolean'],
}

/** Etherscan returns the reason of a refusal in the field of the result. */
const refusalSchema = z.object({ status: z.literal('0'), result: z.unknown() })

/**
 * Creates a transport that translates JSON-RPC calls to API V2 of Etherscan, within the rate limit.
 *
 * Sources: docs.etherscan.io, "Geth/Parity Proxy", "Rate Limits" and "Common Error Messages".
 */
export function etherscanTransport(
  { url, chainId, apiKey, callsPerSecond }: EtherscanOptions,
  wait = pause,
): RpcTransport {
  let nextAtMs = 0
  return {
    isSingle: true,
    async ask(request, signal) {
      if (!('method' in request)) throw new TypeError('Etherscan accepts no batches')
      const { id, method, params } = request
      const names = parameterNames[method]
      if (names === undefined) return { status: 200, json: { id, error: { code: -32601, message: 'not offered' } } }
      const address = new URL(url)
      const fields = { chainid: chainId, module: 'proxy', action: method, apikey: apiKey }
      for (const [name, value] of Object.entries(fields)) address.searchParams.set(name, `${value}`)
      for (const [index, name] of names.entries()) address.searchParams.set(name, `${params[index]}`)
      const nowMs = performance.now()
      const atMs = Math.max(nowMs, nextAtMs)
      nextAtMs = atMs + Math.ceil(secondMs / callsPerSecond)
      if (atMs > nowMs) await wait(atMs - nowMs, signal)
      const reply = await fetchReply(address, { signal })
      const refusal = refusalSchema.safeParse(reply.json).data
      if (refusal !== undefined) return { ...reply, json: { id, error: String(refusal.result) } }
      return { ...reply, json: typeof reply.json === 'object' ? { ...reply.json, id } : undefined }
    },
    close: () => {},
  }
}
