import { existsSync } from 'node:fs'
import { isAbsolute, join } from 'node:path'
import type { Home } from '../../files/home.ts'
import { isRunning } from '../../processes/process-identity.ts'
import { finishedJobsNeeding } from '../../state/finished-jobs.ts'
import { findLostData, unmountedDisks } from '../../state/held-data.ts'
import { recordSetupLoss, type SetupLoss } from '../../state/lost-setups.ts'
import { readSetStatus } from '../../state/set-status.ts'

/** A replica, with the directories of this machine that it mounts. */
export interface DataOwner {
  readonly name: string
  readonly paths: readonly string[]
}

/** Returns the places that a replica has lost. A directory that has been moved, with the project or in its files, is not lost. */
export async function lostPlacesOf(home: Home, { name, paths }: DataOwner): Promise<readonly string[]> {
  const used = [join(home.data, name), ...paths]
  return (await findLostData(home, name)).filter((place) => !isAbsolute(place) || used.includes(place))
}

/** Finds the completed jobs that need a process set, if every one of its replicas has lost its data. */
export async function findTotalLoss(
  home: Home,
  store: string,
  replicas: readonly DataOwner[],
): Promise<readonly (SetupLoss & { readonly replica: string })[]> {
  const jobs = finishedJobsNeeding(home, store)
  if (jobs.length === 0 || replicas.length === 0) return []
  for (const replica of replicas) {
    const hasProcess = readSetStatus(home, store)?.replicas.some(
      ({ name, process }) => name === replica.name && process !== null && isRunning(process),
    )
    // A program may have emptied its directory itself, a moment ago.
    const lost = (await lostPlacesOf(home, replica)).filter((place) => !(hasProcess && existsSync(place)))
    if (lost.length === 0) return []
  }
  const unmounted = replicas.flatMap(({ name }) => unmountedDisks(home, name))
  return jobs.map(({ id: job, replica }) => ({ replica, job, store, atMs: Date.now(), unmounted }))
}

/** Records a total loss for the jobs that it concerns. Call it before the first replica starts without its data. */
export async function recordTotalLoss(home: Home, store: string, replicas: readonly DataOwner[]): Promise<void> {
  for (const { replica, ...loss } of await findTotalLoss(home, store, replicas)) recordSetupLoss(home, replica, loss)
}
