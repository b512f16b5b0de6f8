/** Time from `npm start` until it prints that the stack is healthy, without the caches that a fresh clone lacks. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import type { Readable } from 'node:stream'
import { setTimeout as delay } from 'node:timers/promises'
import type { NodeStatus } from '../packages/interfaces/src/chains/node-status.ts'
import type { Benchmark } from './measure/version.ts'

export const usesFixedPorts = true

const statusUrl = 'http://127.0.0.1:9090/status'
const pollMs = 100

export const measure: Benchmark = async ({ version, directory, signal }) => {
  await rm(join(version.root, 'dist/start'), { recursive: true, force: true })
  const beganMs = performance.now()
  const child = spawn('npm', ['start', '--', '--home', join(directory, 'home')], {
    cwd: version.root,
    env: { ...process.env, XDG_CACHE_HOME: directory, NODE_COMPILE_CACHE: undefined },
    stdio: ['ignore', 'ignore', 'pipe'],
    detached: true,
  })
  const ended = new AbortController()
  const closed = once(child, 'close').finally(() => ended.abort())
  const running = AbortSignal.any([signal, ended.signal])
  try {
    const [healthyMs, blocksMs] = await Promise.all([whenHealthy(child.stderr), msForThreeBlocks(running)])
    return {
      'until healthy, s': (healthyMs - beganMs) / 1000,
      'less the wait for three blocks, s': (healthyMs - beganMs - blocksMs) / 1000,
    }
  } finally {
    // Ctrl-C reaches the whole process group.
    if (child.pid !== undefined && !ended.signal.aborted) process.kill(-child.pid, 'SIGINT')
    child.stderr.resume()
    await closed
  }
}

async function whenHealthy(output: Readable): Promise<number> {
  for await (const line of createInterface({ input: output })) if (line.startsWith('healthy')) return performance.now()
  throw new Error('npm start ended before the stack was healthy')
}

/** Returns the time from when the first node begins to mine until it has three blocks. */
async function msForThreeBlocks(signal: AbortSignal): Promise<number> {
  await untilStatus(({ mining }) => mining, signal)
  const beganMs = performance.now()
  await untilStatus(({ height }) => height >= 3, signal)
  return performance.now() - beganMs
}

async function untilStatus(condition: (status: NodeStatus) => boolean, signal: AbortSignal): Promise<void> {
  for (;;) {
    const response = await fetch(statusUrl, { signal }).catch(() => undefined)
    if (response?.ok && condition((await response.json()) as NodeStatus)) return
    await delay(pollMs, undefined, { signal })
  }
}
