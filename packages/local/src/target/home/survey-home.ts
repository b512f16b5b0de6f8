import { statfsSync, statSync } from 'node:fs'
import { availableParallelism, hostname, totalmem } from 'node:os'
import { omitEmpty } from '@windlass/interfaces/omit-empty'
import type { Amounts, Survey, SurveyGap, VolumeUse } from '@windlass/target/survey'
import type { Target } from '@windlass/target/target'
import { ifReadable, upFrom } from '../../files/file-facts.ts'
import type { Home } from '../../files/home.ts'
import { askRuntimeLater } from '../../processes/container-runtime.ts'
import { measuredProcess } from '../../processes/containers.ts'
import { cpuTimeMs } from '../../processes/process-identity.ts'
import { readDesiredSets } from '../../state/desired-set.ts'
import { readSetStatuses } from '../../state/set-status.ts'
import { placesOf } from '../../supervisor/guards/data-guard.ts'
import { observeHome } from '../observe.ts'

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

/** The directories of volumes, by name. A watcher would otherwise ask the engine at every look. */
const volumePaths = new Map<string, string>()

/** Measures the file system of the home, and each other one that a replica writes to. */
async function measureDisks(home: Home): Promise<{ volumes: VolumeUse[]; gaps: SurveyGap[] }> {
  const places = readDesiredSets(home).flatMap(({ component, replicas }) =>
    replicas.map((replica) => ({ component, ...placesOf(home, replica) })),
  )
  // The data root of the engine may have moved.
  for (const [name, path] of volumePaths) if (visiblePartOf(path) === undefined) volumePaths.delete(name)
  const asked = places.map(async ({ volumes, runtime }) => {
    for (const name of volumes.filter((one) => !volumePaths.has(one))) {
      const path = runtime && (await askRuntimeLater(runtime, ['volume', 'inspect', '--format={{.Mountpoint}}', name]))
      if (path) volumePaths.set(name, path)
    }
  })
  await Promise.all(asked)

  const byDevice = new Map([[statSync(home.root).dev, usageOf(home.root, home.root, '')]])
  const gaps: SurveyGap[] = []
  for (const { component, paths, volumes } of places)
    for (const path of [...paths, ...volumes.flatMap((name) => volumePaths.get(name) ?? [])]) {
      const visible = visiblePartOf(path)
      const device = visible === undefined ? undefined : ifReadable(() => statSync(visible).dev)
      if (visible !== undefined && device !== undefined) {
        if (!byDevice.has(device)) byDevice.set(device, usageOf(visible, `the disk of ${path}`, component))
      } else if (!paths.includes(path))
        gaps.push({ part: 'volumes', reason: `the volumes of ${component} are on a disk that only the engine sees` })
    }
  return { volumes: [...byDevice.values()], gaps }
}

/** Only root may enter the directory of an engine, but everyone can measure it. Undefined if the path does not exist here. */
function visiblePartOf(path: string): string | undefined {
  for (const place of upFrom(path)) {
    try {
      statfsSync(place)
      return place
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EACCES') break
    }
  }
  return undefined
}

/** Below this share of free inodes, they count instead of the bytes. */
const fewInodes = 0.2

function usageOf(path: string, name: string, component: string): VolumeUse {
  const { bsize, blocks, bavail, files, ffree } = statfsSync(path)
  // A disk without free inodes takes no new file, however many bytes are left. Some file systems have no such limit.
  const lacksInodes = files > 0 && ffree / files < Math.min(fewInodes, bavail / blocks)
  return {
    name: lacksInodes ? `${name} (by its inodes)` : name,
    component,
    state: 'bound',
    detail: '',
    requestedBytes: 0,
    capacityBytes: blocks * bsize,
    availableBytes: (lacksInodes ? Math.floor((blocks * ffree) / files) : bavail) * bsize,
    expandable: false,
  }
}
