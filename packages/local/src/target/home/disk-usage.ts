import { statfsSync, statSync } from 'node:fs'
import type { SurveyGap, VolumeUse } from '@windlass/target/survey'
import { ifReadable, upFrom } from '../../files/file-facts.ts'
import type { Home } from '../../files/home.ts'
import { askRuntimeLater } from '../../processes/container-runtime.ts'
import { readDesiredSets } from '../../state/desired-set.ts'
import { placesOf } from '../../supervisor/guards/data-guard.ts'

/** The directories of volumes, by name. A watcher would otherwise ask the engine at every look. */
const volumePaths = new Map<string, string>()

/** Measures the file system of the home, and each other one that a replica writes to. */
export async function measureDisks(home: Home): Promise<{ volumes: VolumeUse[]; gaps: SurveyGap[] }> {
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
