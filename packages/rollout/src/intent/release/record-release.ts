import { mayFail } from '@windlass/errors/may-fail'
import type { Unverified } from '@windlass/facts/gate-state'
import { builtCommit, version } from '@windlass/interfaces/version'
import type { LockedTarget } from '../../change/change-context.ts'
import type { PastMigration } from '../../records/breaking-migration.ts'
import { breakingMarkOf } from '../../records/breaking-migration.ts'
import { latestRelease, readRelease, writeRelease } from '../../records/history.ts'
import type { Release } from '../../records/release.ts'
import { releaseChanges } from '../../records/release-changes.ts'
import { type Commit, commitText, type ReleaseDetails } from '../../records/release-details.ts'
import { plainVerdict } from '../../records/verdicts.ts'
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
    const release: Release = {
      ...killed,
      ...breakingMarkOf(migrations.filter(({ release }) => release === killed.number)),
      status: 'interrupted',
      finishedAtMs: atMs,
      paragraph: `The command of release ${killed.number} (${killed.by}) was killed; the next release took over.`,
    }
    await writeRelease({ ...locked, release })
    emit({ type: 'release-taken-over', release: killed.number, atMs })
  }
  if (recovered) await writeRelease({ ...locked, release: recovered })
  // No release, and above all no rollback, fails because the record of its origin cannot be read.
  const commit = await commitOf(locked, { ...started, releases, details }).catch(mayFail({ signal: locked.signal }))
  const release: Release = {
    ...started,
    status: 'running',
    environment,
    by,
    createdAtMs: clock.nowMs(),
    details: { ...details, commit, windlass: { version, commit: builtCommit } },
  }
  await writeRelease({ ...locked, release })
  const changes = releaseChanges(release, releases)
  emit({
    type: 'release-started',
    release: release.number,
    intent: release.intent,
    changes,
    commit: details?.commit && commitText(details.commit),
    atMs: clock.nowMs(),
  })
  return release
}

/** A rollback and `set` deploy no files, so they have the commit of the release that they are made from. */
async function commitOf(
  stored: LockedTarget,
  { intent, releases, details }: Pick<StartedRelease, 'intent' | 'releases' | 'details'>,
): Promise<Commit | undefined> {
  let origin = intent.kind === 'set' || intent.kind === 'rollback' ? latestRelease(releases) : undefined
  if (intent.kind === 'rollback' && intent.kept === undefined)
    origin = (await readRelease({ ...stored, number: intent.to })).release
  return (origin?.details ?? details)?.commit
}

/** Records and reports the end of a release. */
export async function finishRelease(
  context: LockedContext,
  release: Release,
  unverified: readonly Unverified[] = [],
): Promise<Release> {
  const { clock, locked, emit } = context
  const finished = { ...release, verdict: plainVerdict(release.status, unverified), finishedAtMs: clock.nowMs() }
  await writeRelease({ ...locked, release: finished })
  const { number, status, finishedAtMs } = finished
  emit({ type: 'release-finished', release: number, status, atMs: finishedAtMs })
  return finished
}
