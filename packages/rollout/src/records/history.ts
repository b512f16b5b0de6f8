import { CodedError } from '@windlass/errors/coded-error'
import type { Unverified } from '@windlass/facts/gate-state'
import { omitEmpty } from '@windlass/interfaces/omit-empty'
import type { Observation, ObservedResource } from '@windlass/target/observation'
import type { RecordStore } from '@windlass/target/record-store'
import { isBroken } from './failed-checks.ts'
import {
  evidenceRecord,
  type JournalEntry,
  journalRecord,
  type Release,
  type ReleaseStatus,
  recordName,
  recordPrefixes,
  releaseFormat,
  releaseNumber,
  releaseRecord,
  wholeTimeMs,
} from './release.ts'
import { releaseChanges } from './release-changes.ts'
import type { ReleaseDetails } from './release-details.ts'
import { verdictOf } from './verdicts.ts'

/** A release with one of these statuses leaves nothing unfinished. */
const settledStatuses: readonly ReleaseStatus[] = ['deployed', 'removed', 'rolled-back']

interface HistoryOptions {
  readonly records: RecordStore
  readonly signal: AbortSignal
}

/** The readable part of the history. */
export interface UsableHistory {
  /** The releases, oldest first. */
  readonly releases: Release[]
  /** The damaged records, newest first. */
  readonly damaged: readonly DamagedRecord[]
  /** Number of the next release: above all stored ones, including damaged records. */
  readonly nextNumber: number
}

/** The record of a release that cannot be read. */
export interface DamagedRecord {
  readonly number: number
  readonly record: string
  readonly error: CodedError
}

/** Lists the names of the releases' records, oldest first. */
export async function listReleaseRecords({ records, signal }: HistoryOptions): Promise<readonly string[]> {
  return (await records.list({ prefix: recordPrefixes.release, isWrittenUnderLock: true, signal })).toSorted()
}

/**
 * All stored releases. One damaged record does not hide the others.
 *
 * `known` are those of an earlier call: the settled ones are not read again. Only their verdicts may still change.
 */
export async function readHistory(
  options: HistoryOptions & { readonly known?: readonly Release[] },
): Promise<UsableHistory> {
  const { known = [] } = options
  const settled = new Map(
    known
      .filter(({ status }) => settledStatuses.includes(status))
      .map((release) => [recordName('release', release.number), { release }]),
  )
  const names = await listReleaseRecords(options)
  const read: readonly ReadRecord[] = await Promise.all(
    names.map((name) => settled.get(name) ?? readRecord(options, name)),
  )
  return {
    // A release may have been pruned since it was listed.
    releases: read.flatMap(({ release }) => release ?? []),
    damaged: read.flatMap(({ damaged }) => damaged ?? []).toReversed(),
    nextNumber: numberAfter(names),
  }
}

/**
 * The newest releases back to the last good one, oldest first: enough to know what runs, and what unfinished releases
 * may have left behind. The cost does not depend on how many releases are stored. Throws `ROLLOUT_RECORD_INVALID` if one
 * of them cannot be read.
 */
export async function readRecentReleases(options: HistoryOptions): Promise<Release[]> {
  const { releases, damaged } = await readUsableReleases(options)
  if (damaged[0]) throw damaged[0].error
  return releases
}

/** Reads the recent releases that are intact, for a command that must work after damage to the newest one. */
export async function readIntactReleases(options: HistoryOptions): Promise<Release[]> {
  return (await readUsableReleases(options)).releases
}

/**
 * Reads like {@link readRecentReleases}, but skips damaged records and reports them. Those from before a finished removal are
 * not reported, since nothing that runs depends on them. `good` is the number of good releases to read back to, and
 * `skipsBroken` keeps those with a failed check out of that count.
 */
export async function readUsableReleases(
  options: HistoryOptions & { readonly good?: number; readonly skipsBroken?: boolean },
): Promise<UsableHistory> {
  const { good = 1, skipsBroken = false } = options
  const names = await listReleaseRecords(options)
  const releases: Release[] = []
  const damaged: DamagedRecord[] = []
  let found = 0
  for (const name of names.toReversed()) {
    const read = await readRecord(options, name)
    if (read.damaged && !releases.some(({ status }) => status === 'removed')) damaged.push(read.damaged)
    const { release } = read
    if (release) releases.unshift(release)
    const isGood = release?.status === 'deployed' && !followsFailed(release) && !isHalfway(release, releases)
    if (isGood && !(skipsBroken && isBroken(release)) && ++found === good) break
  }
  return { releases, damaged, nextNumber: numberAfter(names) }
}

function numberAfter(names: readonly string[]): number {
  return releaseNumber(names.at(-1) ?? '0') + 1
}

interface ReadRecord {
  readonly release?: Release | undefined
  readonly damaged?: DamagedRecord
}

async function readRecord(stored: HistoryOptions, name: string): Promise<ReadRecord> {
  const { value: release, damage: error } = await releaseRecord.inspect(stored, releaseRecord.keyOf(name))
  return error ? { damaged: { number: releaseNumber(name), record: name, error } } : { release }
}

/**
 * Whether the release may describe the state after an automatic rollback that did not restore an earlier release exactly, for
 * example because a chain kept its rules. It is written before the failed release is finished, so the failed one may still have
 * to be taken over.
 */
function followsFailed({ intent }: Release): boolean {
  return intent.kind === 'rollback' && intent.kept !== undefined
}

/** Whether the release was only a step of a deploy that went on. */
export function isHalfway({ number }: Release, releases: readonly Release[]): boolean {
  return releases.some(
    ({ intent, status }) => intent.kind === 'deploy' && intent.completes === number && status !== 'rolled-back',
  )
}

/** One release with its journal and evidence; throws `ROLLOUT_RELEASE_UNKNOWN` if it is not stored. */
export async function readRelease(
  options: HistoryOptions & { readonly number: number },
): Promise<{ readonly release: Release; readonly journal: readonly JournalEntry[]; readonly evidence: unknown }> {
  const { number } = options
  const [release, journal = [], evidence] = await Promise.all([
    releaseRecord.read(options, number),
    journalRecord.read(options, number),
    evidenceRecord.read(options, number),
  ])
  if (!release) {
    const kept = await listReleaseRecords(options)
    const numbers = kept.map(releaseNumber).toSorted((a, b) => a - b)
    throw new CodedError('ROLLOUT_RELEASE_UNKNOWN', `The history has no release ${number}.`, {
      hint: numbers.length > 0 ? `It has ${numbers.join(', ')}.` : 'It is empty.',
      details: { number, kept: numbers },
    })
  }
  return { release, journal, evidence }
}

export function writeRelease({ release, ...stored }: HistoryOptions & { readonly release: Release }): Promise<void> {
  return releaseRecord.write(stored, { ...release, format: releaseFormat }, release.number)
}

/** Reads a release again, because another command may have changed its verdict. Returns `undefined` if it is no longer stored. */
export async function rereadRelease(
  stored: HistoryOptions,
  { number, createdAtMs }: Release,
): Promise<Release | undefined> {
  const { value } = await releaseRecord.inspect(stored, number)
  // Numbers begin again after a history was lost.
  return value?.createdAtMs === createdAtMs ? value : undefined
}

/** Deletes old releases with their journals and evidence; returns their numbers. See {@link prunable}. */
export async function pruneReleases(
  options: HistoryOptions & { readonly keep: number; readonly spared?: readonly number[] | undefined },
): Promise<number[]> {
  const { records, signal, keep, spared } = options
  const kept = await listReleaseRecords(options)
  if (kept.length <= keep) return []
  const { releases: recent } = await readUsableReleases({ ...options, skipsBroken: true })
  const numbers = prunable({ numbers: kept.map(releaseNumber), recent, keep, spared })
  for (const number of numbers) {
    // Delete the release record last: while it exists, the next prune finds and finishes an interrupted one.
    for (const kind of ['journal', 'evidence', 'release'] as const)
      await records.remove({ name: recordName(kind, number), signal })
  }
  return numbers
}

/**
 * Numbers of the releases to delete: all beyond the newest `keep`, except the last deployed one, the last working one
 * and unfinished ones, which may have left resources behind. What an applied one has left is there, so that only the newest of them is needed.
 */
export function prunable(options: {
  readonly numbers: readonly number[]
  /** See {@link readRecentReleases}. */
  readonly recent: readonly Release[]
  readonly keep: number
  /** The destinations of rollbacks. Never prune them: Secrets that only they reference would be deleted. */
  readonly spared?: readonly number[] | undefined
}): number[] {
  const { numbers, recent, keep, spared = [] } = options
  const unfinished = unfinishedReleases(recent).filter(
    (release) => release.status !== 'applied' || release === appliedRelease(recent) || adoptedIn([release]).size > 0,
  )
  const needed = [lastDeployed(recent), lastWorking(recent), ...unfinished].map((release) => release?.number)
  return numbers
    .toSorted((a, b) => a - b)
    .slice(0, Math.max(0, numbers.length - Math.max(1, keep)))
    .filter((number) => !spared.includes(number) && !needed.includes(number))
}

/** The last good release, even if everything has been removed since. */
export function lastDeployed(releases: readonly Release[]): Release | undefined {
  return releases.findLast((release) => release.status === 'deployed')
}

/** Finds the last deployed release that is not known to be broken. */
export function lastWorking(releases: readonly Release[]): Release | undefined {
  return lastDeployed(releases.filter((release) => !isBroken(release) && !isHalfway(release, releases)))
}

/** The last good release: it runs, or ran until a newer one started. `undefined` once a removal has started. */
export function currentRelease(releases: readonly Release[]): Release | undefined {
  const last = releases.findLast(({ status, intent }) => status === 'deployed' || intent.kind === 'remove')
  return last?.status === 'deployed' ? last : undefined
}

/**
 * The release that is expected to run: one that was applied but not verified, else the last good one, else the newest
 * unfinished one. `undefined` once a removal has started.
 */
export function expectedRelease(releases: readonly Release[]): Release | undefined {
  return appliedRelease(releases) ?? currentRelease(releases) ?? unfinishedSinceRemoval(releases)[0]
}

/** The release that runs, or the last one that did: its data may still exist. */
export function latestRelease(releases: readonly Release[]): Release | undefined {
  const expected = expectedRelease(releases)
  const removal = releases.findLastIndex(({ intent }) => intent.kind === 'remove')
  return expected ?? (removal > 0 ? latestRelease(releases.slice(0, removal)) : undefined)
}

/**
 * Finds the newest release that began to apply anything and was not rolled back, even if its command was killed. Its migrations may
 * have run. A rollback also undoes the unfinished releases before the one that failed.
 */
export async function readLastBegun(
  stored: HistoryOptions,
  releases: readonly Release[],
): Promise<Release | undefined> {
  for (const release of releases.filter(({ intent }) => intent.kind !== 'remove').toReversed()) {
    const { status, number } = release
    if (status === 'rolled-back') return latestRelease(releases.filter((one) => one.number <= number))
    if (status === 'deployed' || status === 'applied') return release
    const journal = await journalRecord.read(stored, number)
    if (journal?.some(({ operation }) => operation.startsWith('apply:'))) return release
  }
  return undefined
}

/** Whether a release has stopped on its way, and nothing has undone it. Later releases may have completed since. */
export function isUnfinished({ status }: Release): boolean {
  return status !== 'applied' && !settledStatuses.includes(status)
}

/** Finds the release whose command has ended without deleting the test pod of a Deployment. */
export function releaseOfTestPod(releases: readonly Release[], { id, testPod }: ObservedResource): Release | undefined {
  return releases.findLast(
    ({ status, rendered }) =>
      (status === 'running' || status === 'interrupted') &&
      rendered.resources.some((one) => one.id === id && one.digest === testPod?.digest),
  )
}

/** The last release that was applied and never verified, unless a later one succeeded or was rolled back. */
export function appliedRelease(releases: readonly Release[]): Release | undefined {
  return unfinishedSinceRemoval(releases).find(({ status }) => status === 'applied')
}

/** The status to show: `superseded` for a deployed release that a later one has replaced. */
export function shownStatus(release: Release, releases: readonly Release[]): ReleaseStatus | 'superseded' {
  if (release.status !== 'deployed') return release.status
  return expectedRelease(releases) === release ? 'deployed' : 'superseded'
}

/**
 * Releases since the last one that was deployed, removed or rolled back, newest first. Resources that they created may
 * still exist.
 */
export function unfinishedReleases(releases: readonly Release[]): Release[] {
  return releases.slice(releases.findLastIndex(({ status }) => settledStatuses.includes(status)) + 1).toReversed()
}

/**
 * The newest unfinished release. An `applied` release counts as finished: whether it runs is observed, not recorded.
 */
export function brokenOffRelease(releases: readonly Release[]): Release | undefined {
  const [newest] = unfinishedReleases(releases)
  return newest?.status === 'applied' ? undefined : newest
}

function unfinishedSinceRemoval(releases: readonly Release[]): Release[] {
  const unfinished = unfinishedReleases(releases)
  const removal = unfinished.findIndex(({ intent }) => intent.kind === 'remove')
  return removal === -1 ? unfinished : unfinished.slice(0, removal)
}

/**
 * Ids of the resources that these releases adopted. If none of the releases has succeeded, the resources still belong
 * to others: they are restored, not removed.
 */
export function adoptedIn(releases: readonly Release[]): ReadonlySet<string> {
  const operations = releases.flatMap((release) => release.operations)
  return new Set(operations.flatMap((one) => (one.kind === 'apply' && one.joins ? [one.resource] : [])))
}

/**
 * Ids of the resources that still belong to others: those that unfinished releases adopted, and adopted ones that the
 * last good release does not contain, because a record was lost or they could not be restored.
 */
export function adoptedResources(
  releases: readonly Release[],
  { resources }: Pick<Observation, 'resources'>,
): ReadonlySet<string> {
  const kept = new Set(lastDeployed(releases)?.rendered.resources.map(({ id }) => id))
  const adopted = resources.filter(({ id, isAdopted }) => isAdopted && !kept.has(id))
  return new Set([...adoptedIn(unfinishedReleases(releases)), ...adopted.map(({ id }) => id)])
}

/** A release as a list of releases shows it. */
export interface ReleaseSummary extends ReleaseDetails {
  readonly number: number
  readonly status: string
  readonly kind: Release['intent']['kind']
  readonly what: string
  /** Lists what it changed: `node: image 1.4 → 1.5`. */
  readonly changes?: readonly string[]
  readonly by: string
  readonly createdAtMs: number
  readonly tookMs?: number | undefined
  /** An empty list is omitted. */
  readonly unverified?: readonly Unverified[]
  /** Whether a check is known to fail on it. */
  readonly isBroken?: true | undefined
}

/** `releases` is the whole history. */
export function releaseSummary(release: Release, releases: readonly Release[]): ReleaseSummary {
  const { number, by, createdAtMs, details } = release
  const changes = releaseChanges(release, releases)
  const summary = {
    number,
    status: shownStatus(release, releases),
    kind: release.intent.kind,
    what: intentText(release),
    changes,
    by,
    createdAtMs,
    isBroken: isBroken(release) || undefined,
    ...details,
  }
  const tookMs = wholeTimeMs(release)
  const unverified = verdictOf(release)?.unverified ?? []
  return omitEmpty<ReleaseSummary>({ ...summary, tookMs, unverified: unverified.length > 0 ? unverified : undefined })
}

/** The purpose of a release, in words. */
export function intentText({ intent }: Release): string {
  switch (intent.kind) {
    case 'deploy':
      return intent.completes === undefined ? 'deploy' : `deploy, continuing ${intent.completes}`
    case 'set':
      return `set ${intent.change}`
    case 'rollback':
      return `rollback to ${intent.to}${intent.kept?.length ? `, except ${intent.kept.join(', ')}` : ''}`
    case 'remove':
      return 'down'
  }
}

/** Finds the good release that ran at a time, and so has written the data of that time. */
export function releaseAt(releases: readonly Release[], atMs: number): Release | undefined {
  return lastDeployed(releases.filter(({ createdAtMs }) => createdAtMs <= atMs))
}
