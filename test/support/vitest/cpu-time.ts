import { readdirSync, readFileSync } from 'node:fs'

/** Linux counts in this unit on all architectures that run Node.js. */
const ticksPerSecond = 100

/**
 * Returns the CPU time that this process and its descendants have used, whether they have ended or still run.
 *
 * A process that has outlived its parent is no descendant. Systems other than Linux report only this process.
 */
export function usedCpuSeconds(): number {
  if (process.platform !== 'linux') {
    const { user, system } = process.cpuUsage()
    return (user + system) / 1e6
  }
  const processes = readdirSync('/proc').map(Number).filter(Number.isInteger).flatMap(readProcess)
  const family = processes.filter(({ pid }) => pid === process.pid)
  for (const { pid } of family) family.push(...processes.filter(({ parent }) => parent === pid))
  return family.reduce((sum, { ticks }) => sum + ticks, 0) / ticksPerSecond
}

/** The ticks include those of children that have ended: they are the fields 14 to 17 of proc_pid_stat(5). */
function readProcess(pid: number): readonly { pid: number; parent: number; ticks: number }[] {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, 'utf8')
    const fields = stat
      .slice(stat.lastIndexOf(')') + 2)
      .split(' ')
      .map(Number)
    return [{ pid, parent: fields[1] ?? 0, ticks: fields.slice(11, 15).reduce((sum, ticks) => sum + ticks) }]
  } catch {
    // The process ended after it was listed.
    return []
  }
}
