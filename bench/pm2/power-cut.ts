import { readdirSync, readlinkSync } from 'node:fs'
import { setTimeout as delay } from 'node:timers/promises'
import { isAlive, processesIn } from '../../test/support/harness/home-processes.ts'

const pollMs = 50

/** Kills every process of an application, and waits until they are gone. PostgreSQL does not start beside its old processes. */
export async function cutPower(directory: string): Promise<void> {
  // The children of PostgreSQL overwrite their arguments and environment with a title, so only their directory identifies them.
  const working = readdirSync('/proc')
    .map(Number)
    .filter((pid) => workingDirectoryOf(pid).startsWith(directory))
  const pids = [...new Set([...processesIn(directory), ...working])]
  for (const pid of pids) kill(pid)
  while (pids.some(isAlive)) await delay(pollMs)
}

function workingDirectoryOf(pid: number): string {
  try {
    return readlinkSync(`/proc/${pid}/cwd`)
  } catch {
    // The entry is no process, or the process has ended.
    return ''
  }
}

function kill(pid: number): void {
  try {
    process.kill(pid, 'SIGKILL')
  } catch {
    // It has ended with its parent.
  }
}
