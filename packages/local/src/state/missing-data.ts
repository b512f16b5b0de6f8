import { existsSync, mkdirSync } from 'node:fs'
import type { Home } from '../files/home.ts'
import { askRuntimeLater } from '../processes/container-runtime.ts'
import { forgetVolumeMade, madeVolumeOf } from './container-records.ts'
import { type Launch, readDesiredSet } from './desired-set.ts'
import { isStopped } from './stops.ts'

/** Says that a replica with backups has lost its data directory or volume, and what to do. */
export async function lostData(replica: string, { dataDirectory, container }: Launch): Promise<string | undefined> {
  const remedy = `Run \`windlass restore ${replica}\`, or \`windlass deploy --accept-new-data\` to start it empty.`
  if (!existsSync(dataDirectory)) return `Its data directory is gone. ${remedy}`
  const volume = container && madeVolumeOf(dataDirectory)
  if (volume === undefined) return undefined
  const { runtime, name } = volume
  // An engine that does not answer has lost nothing, and the start reports it.
  const names = await askRuntimeLater(runtime, ['volume', 'ls', '--quiet'])
  if (names === undefined || names.split('\n').includes(name)) return undefined
  return `Its volume is gone. ${remedy}`
}

/** Says why a replica of a process set with backups does not start, if it has lost its data directory or volume. */
export async function whyDataIsMissing(home: Home, id: string): Promise<string | undefined> {
  for (const { name, launch, care } of readDesiredSet(home, id)?.replicas ?? []) {
    const loss = care.isBackedUp && !isStopped(home, name) ? await lostData(name, launch) : undefined
    if (loss !== undefined) return loss
  }
  return undefined
}

/** Lets the replicas of a process set with backups start without the data directory or volume that they have lost. */
export async function allowEmptyStart(home: Home, id: string): Promise<void> {
  for (const { name, launch, care } of readDesiredSet(home, id)?.replicas ?? []) {
    if (!care.isBackedUp || isStopped(home, name) || (await lostData(name, launch)) === undefined) continue
    mkdirSync(launch.dataDirectory, { recursive: true, mode: 0o700 })
    forgetVolumeMade(launch.dataDirectory)
  }
}
