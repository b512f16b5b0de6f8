import { mayFail } from '@windlass/errors/may-fail'
import { builtCommit, version } from '@windlass/interfaces/version'
import type { LockedTarget } from '../../change/change-context.ts'
import type { PastMigration } from '../../records/breaking-migration.ts'
import { latestRelease, readRelease, writeRelease } from '../../records/history.ts'
import type { Release } from '../../records/release.ts'
import { releaseChanges } from '../../records/release-changes.ts'
import {
  commitText,
  type ReleaseDetails,
  readReleaseDetails,
  writeReleaseDetails,
} from '../../records/release-details.ts'
import { migrationRemarks } from '../../records/released-sentences.ts'
import type { LockedContext } from './release-context.ts'

interface StartedRelease extends Pick<Release, 'number' | 'intent' | 'description' | 'rendered' | 'operations'> {
  /** The recent history, oldest first. */
  readonly releases: readonly Release[]
  /** The running state, if the history does not describe it: it is recorded too. */
  readonly recovered?: Release | undefined
  readonly details?: ReleaseDetails | undefined
  /** The migrations that unfinished releases have started. */
  readonly migrations?: readonly PastMigration[]
}

/**
 * Records a release before it changes anything, so that the next command finds it even if this one is killed. Releases
 * whose command was killed are marked as interrupted: this command holds the lock, so none of them is still at work.
 */
export async function startRelease(
  context: LockedContext,
  { releases, recovered, details, migrations = [], ...started }: StartedRelease,
): Promise<Release> {
  const { clock, emit, locked, environment, holder: by } = context
  for (const killed of releases.filter(({ status }) => status === 'running')) {
    const atMs = clock.nowMs()
    const paragraph = [
      `The command of release ${killed.number} (${killed.by}) was killed; the next release took over.`,
      ...migrationRemarks(migrations.filter(({ release }) => release === killed.number)),
    ].join('\n')
    const release: Release = { ...killed, status: 'interrupted', finishedAtMs: atMs, paragraph }
    await writeRelease({ ...locked, release })
    emit({ type: 'release-taken-over', release: killed.number, atMs })
  }
  if (recovered) await writeRelease({ ...locked, release: recovered })
  const release: Release = { ...started, status: 'running', environment, by, createdAtMs: clock.nowMs() }
  await writeRelease({ ...locked, release })
  // No release, and above all no rollback, fails because its details cannot be stored.
  await recordDetails(locked, release, { releases, details }).catch(mayFail({ signal: locked.signal }))
  const commit = details?.commit && commitText(details.commit)
  const changes = releaseChanges(release, releases)
  emit({
    type: 'release-started',
    release: release.number,
    intent: release.intent,
    changes,
    commit,
    atMs: clock.nowMs(),
  })
  return release
}

/** A rollback and `set` deploy no files, so they have the commit of the release that they are made from. */
async function recordDetails(
  stored: LockedTarget,
  release: Release,
  { releases, details }: Pick<StartedRelease, 'releases' | 'details'>,
): Promise<void> {
  const { intent } = release
  let origin = intent.kind === 'set' || intent.kind === 'rollback' ? latestRelease(releases) : undefined
  if (intent.kind === 'rollback' && intent.kept === undefined)
    origin = (await readRelease({ ...stored, number: intent.to })).release
  const commit = origin ? (await readReleaseDetails(stored))(origin).commit : details?.commit
  await writeReleaseDetails(stored, release, { ...details, commit, windlass: { version, commit: builtCommit } })
}

/** Records and reports the end of a release. */
export async function finishRelease(context: LockedContext, release: Release): Promise<Release> {
  const { clock, locked, emit } = context
  const finished = { ...release, finishedAtMs: clock.nowMs() }
  await writeRelease({ ...locked, release: finished })
  const { number, status, finishedAtMs } = finished
  emit({ type: 'release-finished', release: number, status, atMs: finishedAtMs })
  return finished
}
