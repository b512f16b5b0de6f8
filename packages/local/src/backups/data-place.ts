import { existsSync } from 'node:fs'
import { userInfo } from 'node:os'
import { CodedError } from '@windlass/errors/coded-error'
import { askRuntime, type ContainerRuntime } from '../processes/container-runtime.ts'
import { recordVolumeMade, volumeOf } from '../state/container-records.ts'

/** Locates the files of a data directory on this machine, and names the command under which restic may read and write them. */
export interface DataPlace {
  readonly directory: string
  readonly prefix: readonly string[]
}

/** The data directory itself, or the volume of its container. Throws `LOCAL_BACKUP_FAILED` if that cannot be reached. */
export function dataPlaceOf(directory: string): DataPlace {
  const volume = volumeOf(directory)
  if (volume === undefined) return { directory, prefix: [] }
  const { runtime, name } = volume
  const prefix = engineCommand(runtime)
  const path = askRuntime(runtime, ['volume', 'inspect', '--format', '{{.Mountpoint}}', name])
  if (!path)
    throw new CodedError('LOCAL_BACKUP_FAILED', `The volume ${name} does not exist.`, {
      hint: 'Restore it with `windlass restore`.',
    })
  // The volume has no record yet if a restore created it.
  recordVolumeMade(directory)
  return { directory: path, prefix }
}

/** Works like {@link dataPlaceOf}, but returns `undefined` if the data has vanished. */
export function presentPlaceOf(directory: string): DataPlace | undefined {
  const volume = volumeOf(directory)
  const exists = volume ? askRuntime(volume.runtime, ['volume', 'inspect', volume.name]) : existsSync(directory)
  return exists ? dataPlaceOf(directory) : undefined
}

/**
 * Returns the command prefix that gives a program access to the volumes of the container engine. Throws
 * `LOCAL_BACKUP_FAILED` for Docker without root.
 */
export function engineCommand(runtime: ContainerRuntime): readonly string[] {
  if (userInfo().uid === 0) return []
  if (runtime === 'podman') return ['podman', 'unshare']
  throw new CodedError('LOCAL_BACKUP_FAILED', 'Only root can read the volumes of Docker.', {
    hint: 'Run Windlass as root, or use Podman.',
  })
}
