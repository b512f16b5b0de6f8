/** CPU time of a node until it answers JSON-RPC, in an empty data directory and again in the same one. */
import { setTimeout as delay } from 'node:timers/promises'
import { cpuSecondsOf } from './measure/cpu-seconds.ts'
import { startNode } from './measure/node.ts'
import type { Benchmark } from './measure/version.ts'

const settings = { consensus: { developmentAccounts: 10 }, mining: { enabled: false } }
const request = {
  method: 'POST',
  headers: { 'content-type': 'application/json' },
  body: JSON.stringify({ jsonrpc: '2.0', id: 1, method: 'eth_blockNumber' }),
}

export const measure: Benchmark = async (options) => ({
  'first start, CPU s': await cpuSecondsToAnswer(options),
  'second start, CPU s': await cpuSecondsToAnswer(options),
})

async function cpuSecondsToAnswer({ version, directory, signal }: Parameters<Benchmark>[0]): Promise<number> {
  await using node = await startNode({ version, directory, name: 'node', settings })
  while (!node.failed && node.processId !== undefined) {
    const response = await fetch(node.rpcUrl, { ...request, signal }).catch(() => undefined)
    if (response?.ok) return cpuSecondsOf(node.processId)
    await delay(20, undefined, { signal })
  }
  throw new Error(`the node has ended:\n${node.lastLines}`)
}
