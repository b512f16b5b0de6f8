import { availableParallelism, hostname, totalmem } from 'node:os'
import { omitEmpty } from '@windlass/interfaces/omit-empty'
import type { Amounts, Survey } from '@windlass/target/survey'
import type { Target } from '@windlass/target/target'
import type { Home } from '../../files/home.ts'
import { measuredProcess } from '../../processes/containers.ts'
import { cpuTimeMs } from '../../processes/process-identity.ts'
import { readSetStatuses } from '../../state/set-status.ts'
import { observeHome } from '../observe.ts'
import { measureDisks } from './disk-usage.ts'

/**
 * Resource usage of the processes of a home, and the file systems that hold their data. CPU usage is the mean
 * since the last survey with the same meter; the first has none.
 */
export async function surveyHome(home: Home, cpu: CpuMeter, request: Parameters<Target['survey']>[0]): Promise<Survey> {
  const { parts, signal } = request
  const { atMs, resources } = await observeHome(home, signal)
  const processes = new Map(
    readSetStatuses(home).flatMap((set) => set.replicas.map(({ name, process }) => [name, process?.pid])),
  )
  const containers = resources.flatMap(({ component, replicas }) =>
    replicas.map(({ name, memoryBytes }) => {
      const pid = processes.get(name)
      const cpuMillis = pid === undefined ? undefined : cpu.read(measuredProcess(pid), atMs)
      const used = omitEmpty<Amounts>({ cpuMillis, memoryBytes })
      return { component, replica: name, container: component, used, requests: {}, limits: {} }
    }),
  )
  const allocatable = { cpuMillis: availableParallelism() * 1_000, memoryBytes: totalmem() }
  const machine = { name: hostname(), usable: true, allocatable, takenByOthers: { cpuMillis: 0, memoryBytes: 0 } }
  const disks = parts.includes('volumes') && resources.length > 0 ? await measureDisks(home) : undefined
  return {
    atMs,
    containers: parts.includes('use') ? containers : [],
    volumes: disks?.volumes ?? [],
    machines: parts.includes('machines') ? [machine] : [],
    gaps: disks?.gaps ?? [],
  }
}

/** Measures how much of a CPU processes use between one look and the next. */
export class CpuMeter {
  readonly #last = new Map<number, { readonly cpuMs: number; readonly atMs: number }>()

  /** Mean use since the last look at this process, in thousandths of a CPU; `undefined` at the first. */
  read(pid: number, nowMs: number): number | undefined {
    const cpuMs = cpuTimeMs(pid)
    const last = this.#last.get(pid)
    if (cpuMs === undefined) return undefined
    this.#last.set(pid, { cpuMs, atMs: nowMs })
    // Another process may have got the number since.
    if (last === undefined || nowMs <= last.atMs || cpuMs < last.cpuMs) return undefined
    return Math.round(((cpuMs - last.cpuMs) / (nowMs - last.atMs)) * 1_000)
  }
}
