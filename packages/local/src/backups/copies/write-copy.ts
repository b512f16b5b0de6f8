import { CodedError } from '@windlass/errors/coded-error'
import type { LocalBackup } from '@windlass/target/local-backup'
import type { DataBreak } from '@windlass/target/volumes'
import type { PlacedCommand } from '../placed-command.ts'
import { breakTagOf, type Mark, type Origin, originTagOf, ownTags, type Snapshot } from './copy-tags.ts'
import { type Repository, type ResticRun, restic, resticExit } from './restic.ts'

/** The name of the only file in the copy of a dump. */
export const dumpFile = 'dump'

export interface NewCopy extends Pick<Origin, 'directories'> {
  readonly repository: Repository
  readonly backup: LocalBackup
  readonly replica: string
  readonly follows?: DataBreak | undefined
}

/** Copies the directories with a path, or else that of `run`, and returns the ID. Throws `LOCAL_BACKUP_FAILED`. */
export async function writeFiles(
  copy: NewCopy & { readonly earlier: readonly Snapshot[]; readonly isInUse: boolean },
  run: ResticRun,
): Promise<string> {
  const { repository, replica, directories, earlier, isInUse } = copy
  const shared = ['format=1', ...tagsOf(copy)]
  // restic itself would overlook a parent with other tags, and read all files again.
  const parent = earlier.find(({ hostname, tags }) => hostname === replica && shared.every((tag) => tags.includes(tag)))
  const words = [
    ...backupArguments(copy, [...shared, isInUse ? 'files=in-use' : 'files=at-rest']),
    ...(parent ? ['--parent', parent.id] : ['--force']),
    ...directories.map(({ path = '.' }) => path),
  ]
  const { code, output } = await restic(repository, words, { ...run, allowed: [resticExit.incomplete] })
  if (code === 0) return snapshotIdIn(output)
  await discard(repository, snapshotIdIn(output), run)
  throw new CodedError(
    'LOCAL_BACKUP_FAILED',
    `restic could not read every file of ${replica}; that copy does not count.`,
    { hint: 'Check who may read them, and `before`.' },
  )
}

/**
 * Stores the output of a command. restic runs it, and saves nothing unless it exits with 0, so no failure or kill leaves a
 * truncated dump. Throws `LOCAL_BACKUP_FAILED`.
 */
export async function writeDump(copy: NewCopy, source: PlacedCommand, run: ResticRun): Promise<void> {
  const { repository, backup } = copy
  const tags = ['format=2', ...tagsOf(copy), `dump=${backup.preset ?? 'custom'}`]
  const words = [...backupArguments(copy, tags), '--force', '--stdin-filename', dumpFile]
  const { code, output } = await restic(repository, words, { ...run, source, allowed: [resticExit.incomplete] })
  if (code === 0) return
  await discard(repository, snapshotIdIn(output), run)
  throw new CodedError('LOCAL_BACKUP_FAILED', '`dump` printed nothing.', {
    hint: 'Let it write the dump to its standard output.',
  })
}

/** Records what has turned out about a copy after restic saved it. A destination may refuse to change the copy itself. */
export async function writeMark(
  repository: Repository,
  { mark, id }: { readonly mark: Mark; readonly id: string },
  run: ResticRun,
): Promise<void> {
  // With this date, `restic restore latest` never chooses the mark.
  const words = ['backup', '--time', '2000-01-01 00:00:00', '--tag', `windlass-local,${mark}=${id}`]
  // restic takes an empty file for an error.
  await restic(repository, [...words, '--stdin-from-command', '--', 'echo', mark], run)
}

async function discard(repository: Repository, id: string, run: ResticRun): Promise<void> {
  await writeMark(repository, { mark: 'incomplete', id }, run)
  await restic(repository, ['forget', id], { ...run, allowed: [1, resticExit.incomplete] })
}

function tagsOf({ repository, backup, directories }: NewCopy): readonly string[] {
  return [...ownTags(backup), originTagOf({ home: repository.home, directories })]
}

function backupArguments({ replica, follows }: NewCopy, others: readonly string[]): readonly string[] {
  const tags = follows ? [...others, breakTagOf(follows)] : others
  return ['backup', '--json', '--quiet', '--host', replica, '--tag', tags.join(',')]
}

function snapshotIdIn(output: string): string {
  return /"snapshot_id":"(\w+)"/.exec(output)?.[1] ?? ''
}
