import { spawn } from 'node:child_process'
import { readFile, writeFile } from 'node:fs/promises'
import { fileURLToPath } from 'node:url'
import { freePortRange } from '@windlass/interfaces/testing/free-ports'
import { attacks } from '@windlass/service/testing/hostile-client'
import { afterAll, beforeAll, expect, test, vi } from 'vitest'
import { fastRules, temporaryDirectory } from '../testing/start-test-node.ts'

/** The node uses a fifth of this without such a client. */
const maxMemoryMiB = 1_500
const disposables = new AsyncDisposableStack()
let pid: number
let ended: string | undefined
let target: { httpPort: number; webSocketPort: number }
let metricsPort: number

beforeAll(async () => {
  const { path } = disposables.use(await temporaryDirectory())
  const p2pPort = await freePortRange(4)
  target = { httpPort: p2pPort + 1, webSocketPort: p2pPort + 2 }
  metricsPort = p2pPort + 3
  const configFile = `${path}/config.json`
  await writeFile(
    configFile,
    JSON.stringify({
      ...{ name: 'attacked', dataDir: `${path}/data`, p2pPort, metricsPort },
      ...{ rpcPort: target.httpPort, wsPort: target.webSocketPort },
      ...{ mining: { maxHashesPerSecond: 600 }, consensus: fastRules },
    }),
  )
  const { PATH, NODE_COMPILE_CACHE } = process.env
  const child = spawn(process.execPath, [fileURLToPath(new URL('./main.ts', import.meta.url))], {
    env: { PATH, NODE_COMPILE_CACHE, WINDLASS_CONFIG_FILE: configFile },
    stdio: ['ignore', 'ignore', 'inherit'],
  })
  pid = child.pid ?? 0
  child.on('exit', (code, signal) => {
    ended = `the node ended with ${code ?? signal}`
  })
  disposables.defer(() => void child.kill('SIGKILL'))
  await vi.waitUntil(isReady, { timeout: 120_000, interval: 200 })
})
afterAll(() => disposables.disposeAsync())

async function isReady(): Promise<boolean> {
  try {
    return (await fetch(`http://127.0.0.1:${metricsPort}/health/ready`)).ok
  } catch {
    return false
  }
}

/** Asks as another client would: again if it is refused. */
async function blockNumber(): Promise<unknown> {
  try {
    const body = '{"jsonrpc":"2.0","id":1,"method":"eth_blockNumber"}'
    const headers = { 'content-type': 'application/json', connection: 'close' }
    const reply = await fetch(`http://127.0.0.1:${target.httpPort}`, { method: 'POST', headers, body })
    return ((await reply.json()) as { result?: string }).result
  } catch {
    return undefined
  }
}

const call = (method: string, ...params: unknown[]) => JSON.stringify({ jsonrpc: '2.0', id: 1, method, params })
const precompile = (index: number) => `0x${index.toString(16).padStart(40, '0')}`
/** An endless loop: JUMPDEST, PUSH1 0, JUMP. */
const loop = { to: precompile(0x1234), gas: '0x2faf080' }
const loopCode = { [loop.to]: { code: '0x5b600056' } }
/** Returns 4 MB of memory: PUSH4 4000000, PUSH1 0, RETURN. */
const returnCode = { [loop.to]: { code: '0x63003d09006000f3' } }
/** The answer repeats the ID. */
const longAnswer = JSON.stringify({ jsonrpc: '2.0', id: 'x'.repeat(5_000_000), method: 'eth_chainId' })
/** Lists in lists in RLP. Each level has the length of all below it. */
function nested(levels: number, content: number): string {
  const prefixes: Buffer[] = []
  let length = content
  for (let level = 0; level < levels; level++) {
    const prefix = Buffer.alloc(5, 0xfb)
    prefix.writeUInt32BE(length, 1)
    prefixes.unshift(prefix)
    length += prefix.length
  }
  return `0x${Buffer.concat([...prefixes, Buffer.alloc(content, 1)]).toString('hex')}`
}
const generator = `${'1'.padStart(64, '0')}${'2'.padStart(64, '0')}`
const pairing = `0x${`${generator}${'0'.repeat(256)}`.repeat(400)}`

const expensive = [
  ...Array.from({ length: 20 }, () => call('eth_call', loop, 'latest', loopCode)),
  ...Array.from({ length: 20 }, () => call('eth_call', loop, 'latest', returnCode)),
  ...Array.from({ length: 5 }, () => call('debug_traceCall', loop, 'latest', { stateOverrides: loopCode })),
  ...Array.from({ length: 5 }, () => call('eth_call', { to: precompile(8), data: pairing })),
  ...Array.from({ length: 5 }, () => call('eth_feeHistory', '9'.repeat(5_000_000), 'latest', [])),
  ...Array.from({ length: 5 }, () => call('eth_sendRawTransaction', nested(1_200, 600_000))),
  ...Array.from({ length: 5 }, () => call('debug_traceBlock', nested(1_200, 600_000))),
  ...Array.from({ length: 5 }, () => `${'['.repeat(2_500_000)}${']'.repeat(2_500_000)}`),
  ...Array.from({ length: 5 }, () =>
    call('eth_getLogs', { address: JSON.parse(`${'['.repeat(1_000)}${']'.repeat(1_000)}`) }),
  ),
]

test.each([
  ['resets its connections', attacks.resets],
  ['never finishes its requests', attacks.unfinished],
  ['sends huge requests', attacks.huge],
  ['never reads its answers', attacks.unread(longAnswer)],
  ['sends deeply nested values and expensive calls', attacks.requests(expensive)],
])('while a client %s, the node lives, stays small and answers others', async (_, attack) => {
  // The attack goes on until this is disposed of.
  using _held = await attack(target)
  await expect.poll(blockNumber).toMatch(/^0x/)
  await expect.poll(isReady).toBe(true)
  expect(ended).toBeUndefined()
  const status = await readFile(`/proc/${pid}/status`, 'utf8')
  const peakMiB = Number(/VmHWM:\s+(\d+)/.exec(status)?.[1]) / 1024

  expect(peakMiB).toBeLessThan(maxMemoryMiB)
})
