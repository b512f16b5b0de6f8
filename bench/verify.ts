/** How `verify --node` grows with the number of nodes. The nodes are stand-ins in this process, each with its own port. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { createServer, type RequestListener } from 'node:http'
import type { AddressInfo } from 'node:net'
import { json } from 'node:stream/consumers'
import { setTimeout as delay } from 'node:timers/promises'
import { cpuSecondsOf } from './measure/cpu-seconds.ts'
import { type Benchmark, programOf } from './measure/version.ts'

const blockSeconds = 12
const servedSeconds = 60
const hex = (value: number) => `0x${value.toString(16)}`

const answer: RequestListener = async (request, reply) => {
  const { method, params } = (await json(request)) as { method: string; params?: string[] }
  const height = Number(params?.[0]) || Math.floor(Date.now() / 1_000 / blockSeconds)
  const block = { number: hex(height), hash: hex(height), timestamp: hex(height * blockSeconds) }
  reply.end(JSON.stringify({ result: { eth_getBlockByNumber: block, eth_syncing: false }[method] ?? '0x9' }))
}

export const measure: Benchmark = async ({ version, signal }) => {
  using ending = new DisposableStack()
  const startNode = async (listener: RequestListener) => {
    const server = ending.adopt(createServer(listener), (one) => one.close().closeAllConnections())
    await once(server.listen(0, '127.0.0.1'), 'listening')
    const { port } = server.address() as AddressInfo
    return `--node=n${port}=http://127.0.0.1:${port}`
  }
  const nodes = await Promise.all(Array.from({ length: 100 }, () => startNode(answer)))
  const start = (flags: readonly string[]) =>
    ending.use(
      spawn(process.execPath, [programOf(version, 'windlass'), 'verify', '--facts=evm', ...flags], { stdio: 'ignore' }),
    )
  const secondsOf = async (flags: readonly string[], expected = 0) => {
    const began = performance.now()
    const [exitCode] = await once(start(flags), 'exit')
    if (exitCode !== expected) throw new Error(`verify exited with ${exitCode}`)
    return (performance.now() - began) / 1_000
  }
  // This fills the compile cache of the command, and warms the stand-ins up.
  await secondsOf(nodes)
  const few = await secondsOf(nodes.slice(0, 4))
  const many = await secondsOf(nodes)
  const withDead = await secondsOf(nodes.with(0, await startNode(() => undefined)), 2)
  const { pid = 0 } = start([...nodes, '--serve=0'])
  await delay(servedSeconds * 1_000, undefined, { signal })
  return {
    'seconds for 4 nodes': few,
    'time for 100 nodes, divided by that for 4': many / few,
    'seconds that a hanging node adds': withDead - many,
    'percent of a core for serving 100 nodes, with the start': (100 * cpuSecondsOf(pid)) / servedSeconds,
  }
}
