import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import type { NodeTask } from '@windlass/target/ethereum-operations'
import { readFileIfPresent, writeFileAtomic } from './files/atomic-file.ts'
import type { Home } from './files/home.ts'

/** Leaves a task for an Ethereum node, restarts the node, and returns the result that its start script writes. */
export async function runNodeTask(home: Home, task: NodeTask, restart: () => Promise<void>): Promise<string> {
  const { name, text, signal } = task
  const file = join(home.data, name, 'task')
  writeFileAtomic(file, `${text}\n`, { durable: true })
  await restart()
  for (;;) {
    const result = readFileIfPresent(`${file}.result`)
    if (result?.startsWith(`${text.split(' ')[0]} `)) return result
    await delay(500, undefined, { signal })
  }
}
