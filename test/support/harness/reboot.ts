import { spawn } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { vi } from 'vitest'
import { isAlive, supervisorProcess } from './home-processes.ts'

/**
 * Stands in for an orderly reboot: it halts the supervisor of a home as the systemd unit does, and starts another one without a
 * command. The kernel and Docker keep running.
 */
export async function reboot(home: string, whileOff: () => void = () => undefined): Promise<void> {
  const pid = supervisorProcess(home)
  if (pid === undefined) throw new Error(`No supervisor runs in ${home}.`)
  const [node = '', ...words] = readFileSync(`/proc/${pid}/cmdline`, 'utf8').split('\0').filter(Boolean)
  process.kill(pid, 'SIGINT')
  await vi.waitUntil(() => !isAlive(pid), { timeout: 300_000 })
  whileOff()
  spawn(node, words, { cwd: home, detached: true, stdio: 'ignore' }).unref()
}
