import { readFileSync } from 'node:fs'
import { CodedError } from '@windlass/errors/coded-error'
import type { LocalBackup } from '@windlass/target/local-backup'

type Preset = NonNullable<LocalBackup['preset']>

/** What has written a dump: a preset, or the user's own command. */
export type DumpKind = Preset | 'custom'

export interface Loader {
  readonly command: readonly string[]
  /** Whether the command runs instead of the program. */
  readonly isOffline: boolean
}

function presetCommand(preset: Preset, step: 'dump' | 'load'): readonly string[] {
  const read = (name: string) => readFileSync(new URL(`./presets/${name}.sh`, import.meta.url), 'utf8')
  return ['sh', '-c', read('header') + read(`${preset}-${step}`), `${preset}-${step}`]
}

export function dumpCommandOf({ preset, dump = [] }: LocalBackup): readonly string[] {
  return preset ? presetCommand(preset, 'dump') : dump
}

/** Returns what loads a dump. That of a preset loads whatever the backup says by now. Throws `LOCAL_BACKUP_FAILED`. */
export function loaderOf(kind: DumpKind, { load, offlineLoad = false }: LocalBackup): Loader {
  if (kind !== 'custom') return { command: presetCommand(kind, 'load'), isOffline: true }
  if (load) return { command: load, isOffline: offlineLoad }
  throw new CodedError('LOCAL_BACKUP_FAILED', 'A `dump` command wrote this copy, and the backup has no `load` now.', {
    hint: 'Deploy `dump` and `load` again, or choose another copy with --at.',
  })
}
