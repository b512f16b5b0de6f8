import { basename } from 'node:path'
import { deleteOwn } from '@windlass/data/own-files'
import { stagedRecordOf } from '../../backups/staged-data.ts'
import { deleteComposeVolumes } from '../../compose/compose-volumes.ts'
import { recordedPredecessors } from '../../compose/predecessors.ts'
import type { Home } from '../../files/home.ts'
import { askRuntime, deleteVolume } from '../../processes/container-runtime.ts'
import { removeContainer } from '../../processes/containers.ts'
import { rescueFilesOf } from '../../state/chain-head.ts'
import { volumeOf } from '../../state/container-records.ts'
import { forgetFailedRun } from '../../state/failed-runs.ts'
import { forgetFinished } from '../../state/finished-jobs.ts'
import { forgetHeldData } from '../../state/held-data.ts'
import { forgetSetupLosses } from '../../state/lost-setups.ts'
import { forgetNodeSettings } from '../../state/node-settings.ts'
import { endPause } from '../../state/pauses.ts'
import { claimedVolumes, forgetVolumes } from '../../state/volumes.ts'
import { forgetVote } from '../../supervisor/guards/last-votes.ts'

/** Deletes the data and the logs of a resource. After an interruption the next call deletes the rest. */
export function deleteVolumes(home: Home, id: string): void {
  const directories = claimedVolumes(home, id)
  for (const directory of directories) {
    if (!deleteInEngine(directory)) continue
    forgetFinished(home, basename(directory))
    forgetFailedRun(home, basename(directory))
    forgetSetupLosses(home, basename(directory))
    endPause(home, basename(directory))
    forgetHeldData(home, basename(directory))
    forgetNodeSettings(home, basename(directory))
    forgetVote(home, basename(directory))
    deleteOwn(stagedRecordOf(home, basename(directory)))
    for (const path of [...rescueFilesOf(directory), directory]) deleteOwn(path)
  }
  const replicas = new Set(directories.map((directory) => basename(directory)))
  deleteOwn(home.logs, (path) => replicas.has(/^(.+)\.log(\.\d+)*(\.copy|\.times)?$/.exec(basename(path))?.[1] ?? ''))
  forgetVolumes(home, id)
}

/** Returns false for a shared volume that a container of another set still uses: that set deletes it. */
function deleteInEngine(directory: string): boolean {
  const container = volumeOf(directory)
  if (container === undefined) return true
  const { runtime, name, owner } = container
  if (
    basename(directory).startsWith('shared.') &&
    askRuntime(runtime, ['ps', '--all', '--quiet', '--filter', `volume=${name}`])
  )
    return false
  if (owner === undefined) deleteVolume(runtime, name, ['--force'])
  else {
    removeContainer(container, 'for good')
    for (const { id } of recordedPredecessors(directory)) askRuntime(runtime, ['rm', id])
    deleteComposeVolumes(runtime, directory)
  }
  return true
}
