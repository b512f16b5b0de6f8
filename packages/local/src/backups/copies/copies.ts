import { existsSync, statSync } from 'node:fs'
import { hostname } from 'node:os'
import { mayFail } from '@windlass/errors/may-fail'
import { type LocalBackup, localBackupSchema } from '@windlass/target/local-backup'
import { type DataBreak, type FoundBackup, newerFormat, otherMachine } from '@windlass/target/volumes'
import { z } from 'zod'
import { type Home, homeAt } from '../../files/home.ts'
import { refuseAmbiguousPassword } from '../../state/ambiguous-secrets.ts'
import type { HiddenValues } from '../../state/hidden-values.ts'
import type { DumpKind } from '../dump-commands.ts'
import {
  breakBefore,
  type Mark,
  markedId,
  originOf,
  ownTags,
  type Snapshot,
  snapshotsIn,
  tagValue,
} from './copy-tags.ts'
import { type Repository, type ResticRun, restic, resticExit } from './restic.ts'

export function repositoryOf(
  backup: LocalBackup,
  component: string,
  {
    home,
    values,
    inherited,
  }: { readonly home: Home; readonly values: HiddenValues; readonly inherited: Repository['inherited'] },
): Repository {
  const revealed = Object.entries(backup.values ?? {}).map(([name, value]) => [name, values.reveal(value)] as const)
  const { 'ssh-key': sshKey, ...secrets } = Object.fromEntries(revealed)
  const address = `${backup.to.replace(/\/+$/, '')}/${backup.stack}-${component}-backup`
  return { address, home: home.root, secrets, sshKey, hostKey: backup.hostKey, inherited }
}

/** restic itself tries for 15 minutes to reach a server. */
const answerMs = 120_000

/** Reads all copies and marks, the newest first. Returns `undefined` if there is no repository. */
async function readSnapshots(repository: Repository, run: ResticRun): Promise<readonly Snapshot[] | undefined> {
  const words = ['snapshots', '--json', '--no-lock', '--tag', 'windlass-local']
  const { code, output } = await restic(repository, words, {
    ...run,
    allowed: [resticExit.noRepository],
    limitMs: answerMs,
  })
  return code === 0 ? snapshotsIn(output) : undefined
}

/** The copies in a repository, the newest first, each under the name of its replica. */
export async function listCopies(repository: Repository, backup: LocalBackup, run: ResticRun): Promise<FoundBackup[]> {
  const all = (await readSnapshots(repository, run)) ?? []
  const allTags = new Set(all.flatMap(({ tags }) => tags))
  const hasMark = ({ original }: Snapshot, mark: Mark) => allTags.has(`${mark}=${original}`)
  const copies = all.filter((copy) => tagValue(copy, 'environment') === backup.environment)
  const neighbours = neighboursIn(copies, repository)
  const hasOwnCopies = copies.some((copy) => originOf(copy)?.home === repository.home)
  const problemOf = (copy: Snapshot) => {
    if (dumpKindOf(copy) && copy.sizeBytes === 0) return 'the dump is empty'
    if (hasMark(copy, 'incomplete')) return 'restic could not read every file'
    const home = otherProjectIn(copy, repository)
    if (hasOwnCopies && home !== undefined) return `it is of the project in ${home}`
    if (tagValue(copy, 'format') !== '1' && dumpKindOf(copy) === undefined) return newerFormat
    return neighbours.has(tagValue(copy, 'machine')) ? otherMachine : undefined
  }
  const consistencyOf = (copy: Snapshot): FoundBackup['consistency'] => {
    const files = tagValue(copy, 'files')
    if (files === undefined) return dumpKindOf(copy) || backup.method === 'node' ? undefined : 'unchecked'
    // A backup may be killed before it writes a mark, so files in use need one to count as unchanged.
    const hasChanged = files === 'in-use' ? !hasMark(copy, 'unchanged') : hasMark(copy, 'changed')
    return hasChanged ? 'changed' : undefined
  }
  return copies.map((copy) => ({
    claim: copy.hostname,
    from: 'copy',
    id: copy.id,
    atMs: copy.atMs,
    sizeBytes: copy.sizeBytes,
    follows: breakBefore(copy),
    problem: problemOf(copy),
    machine: tagValue(copy, 'machine'),
    isForeign: isForeign(copy),
    isDump: dumpKindOf(copy) !== undefined,
    consistency: consistencyOf(copy),
  }))
}

function isForeign(copy: Snapshot): boolean {
  return tagValue(copy, 'machine') !== hostname()
}

/** Names the machines that have written a copy since this one was set up. This one has replaced none of them. */
function neighboursIn(copies: readonly Snapshot[], { home }: Repository): ReadonlySet<string | undefined> {
  const createdMs = statSync(homeAt(home).records, { throwIfNoEntry: false })?.birthtimeMs ?? Date.now()
  const setUpMs = Math.min(createdMs, copies.findLast((copy) => !isForeign(copy))?.atMs ?? createdMs)
  return new Set(
    copies.filter((copy) => isForeign(copy) && copy.atMs > setUpMs).map((copy) => tagValue(copy, 'machine')),
  )
}

/** Says what has written a dump. Returns `undefined` for files, and for a dump that this version cannot load. */
function dumpKindOf(copy: Snapshot): DumpKind | undefined {
  const kind = tagValue(copy, 'format') === '2' ? tagValue(copy, 'dump') : undefined
  return kind === 'custom' ? kind : localBackupSchema.shape.preset.safeParse(kind).data
}

/** Reads what a copy holds. Its directories are unknown if it has no origin. */
export async function contentsOfCopy(repository: Repository, id: string, run: ResticRun) {
  const { output } = await restic(repository, ['snapshots', '--json', '--no-lock', id], run)
  const [copy] = snapshotsIn(output)
  return { directories: copy && originOf(copy)?.directories, dump: copy && dumpKindOf(copy) }
}

/** The size of the files of a copy. */
export async function bytesOfCopy(repository: Repository, id: string, run: ResticRun): Promise<number> {
  const { output } = await restic(repository, ['stats', '--json', '--no-lock', id], run)
  // restic 0.19 prints its progress before the result.
  const result = output.split('\n').findLast((line) => line.includes('"total_size"')) ?? output
  return z.object({ total_size: z.number() }).parse(JSON.parse(result.slice(result.indexOf('{')))).total_size
}

/**
 * Creates the repository unless it exists, frees the locks of killed runs, and returns its snapshots. Gives up on a server that
 * stays silent.
 */
export async function openRepository(repository: Repository, run: ResticRun): Promise<readonly Snapshot[]> {
  // Each call takes half a second to derive its key. If a lock stays, the backup reports it.
  const unlocked = restic(repository, ['unlock'], { ...run, limitMs: answerMs }).catch(mayFail())
  const snapshots = await readSnapshots(repository, run).finally(() => unlocked)
  if (snapshots !== undefined) return snapshots
  refuseAmbiguousPassword(repository.home, repository.secrets['RESTIC_PASSWORD'])
  await restic(repository, ['init'], run)
  return []
}

/** All copies of this many days are kept. */
const recentDays = 2

/** Deletes the old copies of this project, machine and environment, and no others. `earlier` is from before the last backup. */
export async function deleteOldCopies(
  repository: Repository,
  backup: LocalBackup,
  run: ResticRun & { readonly earlier: readonly Snapshot[]; readonly breaks?: readonly DataBreak[] },
): Promise<void> {
  if (backup.keep === undefined) return
  const { days, weeks, months } = backup.keep
  const { earlier } = run
  const ofMachine = earlier.filter(({ tags }) => ownTags(backup).every((tag) => tags.includes(tag)))
  const own = ofMachine.filter((copy) => otherProjectIn(copy, repository) === undefined)
  if (own.every(({ atMs }) => atMs > Date.now() - recentDays * 86_400_000)) return
  // The origins are needed only if another project shares the name of this one.
  const origins = new Set(own.flatMap((copy) => tagValue(copy, 'origin') ?? []))
  const tagLists =
    own.length === ofMachine.length
      ? [ownTags(backup)]
      : [...origins].map((one) => [...ownTags(backup), `origin=${one}`])
  if (tagLists.length === 0) return
  const filters = tagLists.flatMap((tags) => ['--tag', tags.join(',')])
  const kept = [
    `--keep-within=${recentDays}d`,
    `--keep-daily=${days}`,
    `--keep-weekly=${weeks}`,
    `--keep-monthly=${months}`,
  ]
  const policy = ['forget', ...filters, '--group-by', 'host', ...kept, '--keep-tag=held']
  const { output } = await restic(repository, [...policy, '--dry-run', '--json'], run)
  const oldestMs = Date.now() - Math.max(days, weeks * 7, months * 31) * 86_400_000
  const spared = lastBeforeBreaks(own, run.breaks ?? []).filter(({ atMs }) => atMs >= oldestMs)
  const expired = removalsIn(output).filter((id) => !spared.some((copy) => copy.id === id))
  if (expired.length > 0) await restic(repository, ['forget', '--quiet', '--prune', ...expired], run)
  const present = new Set(earlier.map(({ original }) => original))
  const orphanedMarks = earlier.filter((one) => !present.has(markedId(one) ?? one.original)).map(({ id }) => id)
  if (orphanedMarks.length > 0) await restic(repository, ['forget', '--quiet', ...orphanedMarks], run)
}

/** Returns the last copy before each break. No newer copy holds its data. */
function lastBeforeBreaks(copies: readonly Snapshot[], recorded: readonly DataBreak[]): readonly Snapshot[] {
  return [...recorded, ...copies.flatMap((copy) => breakBefore(copy) ?? [])].flatMap(
    ({ claim, atMs }) => copies.find((copy) => copy.hostname === claim && copy.atMs < atMs) ?? [],
  )
}

const forgetGroupsSchema = z.array(z.object({ remove: z.array(z.object({ id: z.string() })).nullish() }))

/** Reads the IDs of the copies that `restic forget --json` would remove. */
function removalsIn(output: string): readonly string[] {
  const result = output.split('\n').find((line) => line.startsWith('[{')) ?? '[]'
  return forgetGroupsSchema.parse(JSON.parse(result)).flatMap(({ remove }) => remove?.map(({ id }) => id) ?? [])
}

/** Returns the home of a copy if it is that of another project. A project that was moved has left nothing at its old place. */
function otherProjectIn(copy: Snapshot, repository: Repository): string | undefined {
  const { home = repository.home } = originOf(copy) ?? {}
  return home !== repository.home && existsSync(home) ? home : undefined
}
