import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { writeFile } from 'node:fs/promises'
import { createServer } from 'node:net'
import { fileURLToPath } from 'node:url'
import { nodeStatusSchema } from '@windlass/interfaces/node-status'
import { freePortRange } from '@windlass/interfaces/testing/free-ports'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { fastRules, temporaryDirectory } from '../testing/start-test-node.ts'

const disposables = new AsyncDisposableStack()
let config: Record<string, unknown> & { metricsPort: number; p2pPort: number; rpcPort: number }
let configFile: string

beforeAll(async () => {
  const { path } = disposables.use(await temporaryDirectory())
  const p2pPort = await freePortRange(4)
  config = {
    ...{
      name: 'child',
      dataDir: `${path}/data`,
      p2pPort,
      rpcPort: p2pPort + 1,
      wsPort: p2pPort + 2,
      metricsPort: p2pPort + 3,
    },
    // Only its own address: the node must recognise itself and start as a standalone node.
    bootstrapPeers: [`/ip4/127.0.0.1/tcp/${p2pPort}`],
    mining: { maxHashesPerSecond: 2_000 },
    consensus: fastRules,
  }
  configFile = `${path}/config.json`
  await writeFile(configFile, JSON.stringify(config))
})
afterAll(() => disposables.disposeAsync())

/** Starts a node in a separate process, which is killed at the latest at the end of the test. */
function startChild(environment: Record<string, string> = {}): ChildProcess {
  const { PATH, NODE_COMPILE_CACHE } = process.env
  const main = fileURLToPath(new URL('./main.ts', import.meta.url))
  const child = spawn(process.execPath, [main], {
    env: { PATH, NODE_COMPILE_CACHE, WINDLASS_CONFIG_FILE: configFile, ...environment },
    stdio: ['ignore', 'pipe', 'pipe'],
  })
  disposables.defer(() => {
    child.kill('SIGKILL')
  })
  child.stdout?.resume()
  return child
}

async function statusOf(child: ChildProcess, holds: (height: number) => boolean) {
  while (true) {
    if (child.exitCode !== null) throw new Error(`the node ended with ${child.exitCode}`)
    try {
      const reply = await fetch(`http://127.0.0.1:${config.metricsPort}/status`)
      if (reply.ok) {
        const status = nodeStatusSchema.parse(await reply.json())
        if (holds(status.height)) return status
      }
    } catch (error) {
      // The port is closed until the node has started.
      if (!(error instanceof TypeError)) throw error
    }
    await new Promise((resolve) => setTimeout(resolve, 100))
  }
}

async function hashAt(height: number): Promise<unknown> {
  const reply = await fetch(`http://127.0.0.1:${config.rpcPort}`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({
      jsonrpc: '2.0',
      id: 1,
      method: 'eth_getBlockByNumber',
      params: [`0x${height.toString(16)}`, false],
    }),
  })
  const { result } = (await reply.json()) as { result: { hash: string } }
  return result.hash
}

describe('the entry file', () => {
  test('continues the same chain after a kill -9, then drains on SIGTERM, exits with 0 and closes its ports', async () => {
    const killed = startChild()
    const before = await statusOf(killed, (height) => height >= 3)
    killed.kill('SIGKILL')
    await once(killed, 'exit')

    const child = startChild()
    const after = await statusOf(child, (height) => height > before.height)
    expect(await hashAt(before.height)).toBe(before.headHash)
    expect(after.addresses).toEqual(before.addresses)
    child.kill('SIGTERM')
    expect(await once(child, 'exit')).toEqual([0, null])
    for (const port of [config.p2pPort, config.rpcPort, config.metricsPort]) {
      const server = createServer().listen(port, '127.0.0.1')
      await once(server, 'listening')
      server.close()
    }
  })

  test('reports a port that is in use, with an error code', async () => {
    const holder = createServer().listen(config.p2pPort, '127.0.0.1')
    await once(holder, 'listening')
    const child = startChild()
    const lines = child.stderr?.setEncoding('utf8')
    let stderr = ''
    lines?.on('data', (text: string) => {
      stderr += text
    })
    expect(await once(child, 'close')).toEqual([1, null])
    expect(stderr).toContain('CHAIN_P2P_LISTEN_FAILED')
    expect(stderr).toContain(String(config.p2pPort))
    holder.close()
  })
})
