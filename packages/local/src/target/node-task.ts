import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import type { NodeTask } from '@windlass/target/ethereum-operations'
import { readFileIfPresent, writeFileAtomic } from '../files/atomic-file.ts'
import type { Home } from '../files/home.ts'

/** Leaves a task for the start script of an Ethereum node, restarts the node, and waits for the result. */
export async function runNodeTask(
  home: Home,
  { name, text, signal }: NodeTask,
  restart: () => Promise<void>,
): Promise<string> {
  const file = join(home.data, name, 'task')
  writeFileAtomic(file, `${text}\n`, { durable: true })
  await restart()
  for (;;) {
    const result = readFileIfPresent(`${file}.result`)
    if (result?.startsWith(`${text.split(' ')[0]} `)) return result
    await delay(500, undefined, { signal })
  }
}
