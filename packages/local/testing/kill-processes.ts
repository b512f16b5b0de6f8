import { expect, vi } from 'vitest'
import { identifyProcess, isRunning, signalProcess } from '../src/processes/process-identity.ts'

/**
 * Kills processes in the given order, and waits until they have ended. A dying process loses its arguments and its
 * environment first, so a search for these no longer finds it while it still counts as running.
 */
export async function killProcesses(pids: readonly number[]): Promise<void> {
  const killed = pids.flatMap((pid) => identifyProcess(pid) ?? [])
  for (const identity of killed) signalProcess(identity, 'SIGKILL')
  await vi.waitFor(() => expect(killed.filter(isRunning)).toEqual([]), { timeout: 120_000, interval: 5 })
}
