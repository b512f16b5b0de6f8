import { createHttpServer } from '@windlass/service/http-server'
import { createLogger } from '@windlass/service/logger'
import { expect, test, vi } from 'vitest'
import { rpcBlock } from '../../../../testing/rpc-blocks.ts'
import { JsonRpcClient } from '../json-rpc-client.ts'
import { etherscanTransport } from './etherscan.ts'

const { signal } = new AbortController()
const refusal = (result: string) => ({ status: '0', message: 'NOTOK', result })
const calls = Array.from({ length: 5 }, (_, height) => ({
  method: 'eth_getBlockByNumber',
  params: [`0x${height}`, true],
}))

/** Simulates the documented API of Etherscan. */
async function startEtherscan(options: {
  readonly callsPerSecond: number
  readonly apiKey?: string
  readonly wait?: (ms: number) => Promise<void>
}) {
  const server = createHttpServer({ logger: createLogger({ name: 'etherscan', level: 'error' }), port: 0, lingerMs: 0 })
  /** Answers to the next calls, before the server answers as usual. */
  const refusals: string[] = []
  const calledAtMs: number[] = []
  server.app.get('/v2/api', async ({ query }) => {
    const { chainid, module, action, apikey, tag, boolean } = query as Record<string, string>
    calledAtMs.push(performance.now())
    const refused = refusals.shift()
    if (refused !== undefined) return refusal(refused)
    if (chainid !== '10') return refusal('Missing or unsupported chainid parameter (required for v2 api)')
    if (apikey !== 'key') return refusal('Invalid API Key')
    expect(module).toBe('proxy')
    if (action === 'eth_blockNumber') return { jsonrpc: '2.0', id: 83, result: '0x7' }
    const block = rpcBlock({ height: Number(tag), parentHash: `0x${'0'.repeat(64)}`, transactions: 2 })
    return { jsonrpc: '2.0', id: 1, result: boolean === 'true' ? block : { ...block, transactions: [] } }
  })
  const { url } = await server.listen({ signal })
  const { callsPerSecond, apiKey = 'key' } = options
  const client = new JsonRpcClient({
    urls: [url],
    timeoutMs: 5_000,
    onFailure: () => {},
    connect: () => etherscanTransport({ url: `${url}/v2/api`, chainId: 10, apiKey, callsPerSecond }, options.wait),
    wait: async () => {},
  })
  return { client, refusals, calledAtMs, [Symbol.asyncDispose]: () => server.close() }
}

test('sends calls one after the other within the rate limit', async () => {
  let nowMs = 0
  using _clock = vi.spyOn(performance, 'now').mockImplementation(() => nowMs)
  const wait = async (ms: number) => {
    nowMs += ms
  }
  await using etherscan = await startEtherscan({ callsPerSecond: 50, wait })
  const { client, calledAtMs } = etherscan
  expect(await client.batch([{ method: 'eth_blockNumber', params: [] }], signal)).toEqual(['0x7'])
  expect(await client.batch(calls, signal)).toMatchObject(calls.map((_, height) => ({ number: `0x${height}` })))
  expect(calledAtMs).toEqual([0, 20, 40, 60, 80, 100])
})

test.each([
  'Max rate limit reached, please use API Key for higher rate limit',
  'Max calls per sec rate limit reached (3/sec)',
  'Too many invalid api key attempts, please try again later',
])('continues after %j', async (answer) => {
  await using etherscan = await startEtherscan({ callsPerSecond: 1_000 })
  const { client, refusals } = etherscan
  refusals.push(answer, answer)
  expect(await client.batch(calls, signal)).toHaveLength(5)
  refusals.push(...Array.from({ length: 9 }, () => answer))
  await expect(client.batch(calls, signal)).rejects.toThrow(answer)
})

test('reports the reason of a refusal, and which methods do not exist', async () => {
  await using etherscan = await startEtherscan({ callsPerSecond: 1_000, apiKey: 'wrong' })
  const { client } = etherscan
  await expect(client.batch(calls, signal)).rejects.toThrow('Invalid API Key')
  expect(await client.answers([{ method: 'eth_getBlockReceipts', params: ['0x1'] }], signal)).toMatchObject([
    { failure: { kind: 'method' } },
  ])
})
