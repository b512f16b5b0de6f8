import { existsSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { systemCode } from '@windlass/errors/describe-error'
import type { Claim, DataState } from '@windlass/target/claim'
import type { Home } from '../files/home.ts'
import { askRuntime, type ContainerRuntime } from '../processes/container-runtime.ts'
import { containerDirectories, containerOf, sharedDirectoryOf, volumeOf } from '../state/container-records.ts'
import { hasOnlyRollbackNote } from '../state/job-outputs.ts'

/** Says whether a place for data on this machine exists and has files. */
export function inspectData(home: Home, { kind, name }: Claim): DataState {
  if (kind === 'path') return directoryState(name)
  if (kind !== 'directory' && kind !== 'volume') return 'unknown'
  const directory = kind === 'directory' ? join(home.data, name) : sharedDirectoryOf(home, name)
  const own = volumeOf(directory)
  // A container of compose has an owner, and no volume of its own name.
  if (own) return own.owner === undefined ? volumeState(own.runtime, own.name) : 'unknown'
  if (kind === 'directory') return directoryState(directory)
  const [runtime] = containerDirectories(home).flatMap((other) => containerOf(other)?.runtime ?? [])
  return runtime ? volumeState(runtime, name) : 'unknown'
}

function directoryState(path: string): DataState {
  try {
    return readdirSync(path).some((name) => name !== 'lost+found') && !hasOnlyRollbackNote(path) ? 'filled' : 'empty'
  } catch (error) {
    return systemCode(error) === 'ENOENT' ? 'missing' : 'present'
  }
}

function volumeState(runtime: ContainerRuntime, name: string): DataState {
  const inspect = (format: string) => askRuntime(runtime, ['volume', 'inspect', '--format', format, name])
  const path = inspect('{{.Mountpoint}}')
  if (!path) return askRuntime(runtime, ['volume', 'ls', '--quiet']) === undefined ? 'unknown' : 'missing'
  // The files may be in a virtual machine, or readable only by root.
  const state = existsSync(path) ? directoryState(path) : 'present'
  // Other drivers, and the options of a network share, mount them only for a container.
  return state === 'empty' && inspect('{{.Driver}} {{len .Options}}') !== 'local 0' ? 'present' : state
}
