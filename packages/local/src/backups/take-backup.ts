import { copyFileSync, mkdirSync, renameSync } from 'node:fs'
import { readdir, readlink } from 'node:fs/promises'
import { join, posix } from 'node:path'
import { deleteOwn } from '@windlass/data/own-files'
import { CodedError, isCodedError } from '@windlass/errors/coded-error'
import { mayFail } from '@windlass/errors/may-fail'
import { stoppedReason } from '@windlass/target/observation'
import type { BackupRequest, DataBreak, VolumeRequest } from '@windlass/target/volumes'
import { maskSecrets } from '../code/mask-secrets.ts'
import { listFiles } from '../files/atomic-file.ts'
import { directoryChanges } from '../files/directory-changes.ts'
import { entriesOf } from '../files/file-facts.ts'
import type { Home } from '../files/home.ts'
import { setNameOf } from '../files/home.ts'
import { runCommand } from '../run-command.ts'
import { recordBackedUp } from '../state/backup-times.ts'
import { type DesiredReplica, readDesiredSet } from '../state/desired-set.ts'
import { endPause } from '../state/pauses.ts'
import { withSecretVariables } from '../state/secret-files.ts'
import { readSetStatus, readSetStatuses, type SetStatus } from '../state/set-status.ts'
import { type BackedUpSet, type BackupContext, backedUpSet, pauseReplica } from './backup-context.ts'
import { type DataMount, dataMountsOf } from './compose-mounts.ts'
import { deleteOldCopies, openRepository } from './copies/copies.ts'
import type { Snapshot } from './copies/copy-tags.ts'
import { findLastBreak } from './copies/last-break.ts'
import { type NewCopy, writeDump, writeFiles, writeMark } from './copies/write-copy.ts'
import { dataPlaceOf } from './data-place.ts'
import { dataTool } from './data-tool.ts'
import { dataInUse, findDataUsers } from './data-users.ts'
import { type DumpKind, dumpCommandOf } from './dump-commands.ts'
import type { PlacedCommand } from './placed-command.ts'
import {
  recordUsed,
  refuseAbandonedData,
  refuseDeletedMount,
  refuseLinkedData,
  refuseMissingDisk,
  refuseSeveralMounts,
} from './refusals.ts'
import { dumpVariables, inReplica, type ReplicaCommand } from './replica-command.ts'
import { runOnKill } from './run-on-kill.ts'

/** The name that the snapshot of a node has in a copy. */
export const nodeSnapshotFile = 'windlass-node.snapshot'

const commandMs = 3_600_000
const returnMs = 1_800_000

interface Work extends BackedUpSet, BackupRequest {
  readonly context: BackupContext
  readonly replica: DesiredReplica
  /** The snapshots that the repository had before. */
  readonly earlier: readonly Snapshot[]
  readonly follows?: DataBreak | undefined
}

/** Copies each replica in turn, then deletes old copies. Throws `LOCAL_BACKUP_FAILED`. */
export async function takeBackup(context: BackupContext, request: BackupRequest): Promise<void> {
  const backedUp = backedUpSet(context, request)
  const { resource, repository, backup } = backedUp
  const replicas = readDesiredSet(context.home, resource.id)?.replicas ?? []
  if (replicas.length === 0) throw failed(`${request.component} does not run.`, 'Start it with `windlass up`.')
  refuseAbandonedData(context.home, replicas)
  await checkBackup(context, request)
  // No replica stops for a destination that cannot be reached.
  const earlier = await openRepository(repository, request)
  recordUsed(context.home, repository)
  const startedMs = Date.now()
  const breaks = [...(request.breaks ?? [])]
  for (const replica of replicas) {
    const work = { ...backedUp, ...request, context, replica, earlier }
    const method = chooseMethod(work)
    request.report(`${method === dump ? 'dumping' : 'copying'} ${replica.name}`)
    const follows = await findLastBreak(context.home, { ...work, claim: replica.name, places: placesOf(work) })
    const copy = () => method({ ...work, follows })
    await (method === copyStopped && request.inTurn ? request.inTurn(replica.name, copy) : copy())
    if (follows) breaks.push(follows)
  }
  recordBackedUp(context.home, setNameOf(resource.id), startedMs)
  await deleteOldCopies(repository, backup, { ...request, earlier, breaks })
}

/** Chooses how to back up a replica. Throws `LOCAL_DATA_SHARED` if its data only seems to be at rest. */
function chooseMethod(work: Work): (work: Work) => Promise<void> {
  const { context, resource, backup, replica } = work
  const described = { commands: copyInUse, node: copySnapshot, stop: copyStopped, dump }[backup.method]
  const isStopped = readSetStatus(context.home, resource.id)?.replicas.some(
    ({ name, readiness }) => name === replica.name && readiness.reason === stoppedReason,
  )
  if (!isStopped && backup.method !== 'stop') return described
  const directories = placesOf(work).map(({ directory }) => directory)
  const users = findDataUsers(context.home, { replica: replica.name, directories })
  const instance = users.find(({ kind, name }) => kind === 'replacement' || name === replica.name)
  // Commands reach a container by its name, no matter who has started it.
  if (instance && backup.method !== 'stop') return described
  // Beside a running replica, another container is a sidecar and no second instance. The copy notices if that writes.
  const writer = users.find(
    ({ kind, mayWrite }) => kind === 'replacement' || (isStopped && mayWrite && kind !== 'replica'),
  )
  if (writer) throw dataInUse(writer, `so the files of ${replica.name} are not at rest`)
  return isStopped ? copyAtRest : described
}

/** Throws `LOCAL_BACKUP_FAILED` if the disk for the copies is missing, or if a copy would lack data. */
export async function checkBackup(context: BackupContext, request: VolumeRequest): Promise<void> {
  const { resource, repository, backup } = backedUpSet(context, request)
  refuseMissingDisk(context.home, repository)
  for (const { name, launch } of readDesiredSet(context.home, resource.id)?.replicas ?? []) {
    const compose = launch.container?.compose
    const mounts = compose ? dataMountsOf(context.home, { name, compose }, backup.paths) : []
    for (const mount of mounts) refuseDeletedMount(name, mount)
    if (backup.method === 'dump' && backup.paths === undefined) refuseSeveralMounts(name, dumpedAmong(mounts))
    if (backup.method !== 'node' && !launch.container) await refuseLinkedData(launch.dataDirectory)
  }
}

function failed(message: string, hint: string): CodedError {
  return new CodedError('LOCAL_BACKUP_FAILED', message, { hint })
}

/** The data directory of a replica, or the mounts of a compose service. */
function placesOf({ context, backup, replica: { name, launch } }: Work): readonly DataMount[] {
  const compose = launch.container?.compose
  if (compose) return dataMountsOf(context.home, { name, compose }, backup.paths)
  return [{ ...dataPlaceOf(launch.dataDirectory), target: '' }]
}

/** The image of MongoDB asks for a second volume, which only the config servers of a sharded cluster use. */
function dumpedAmong(places: readonly DataMount[]): readonly DataMount[] {
  return places.filter(({ target }) => places.length === 1 || target !== '/data/configdb')
}

async function reportOutsideLinks(
  { replica: { name, launch }, report }: Work,
  places: readonly DataMount[],
): Promise<void> {
  const { container } = launch
  if (container === undefined) return
  const [first, ...others] = await outsideLinks(
    places.map((one) => ({ ...one, target: one.target || container.dataPath })),
  )
  const more = others.length > 0 ? `, and ${others.length} more` : ''
  if (first) report(`warning: the copy of ${name} lacks what is behind the link from ${first}${more}`)
}

async function describeCopy(work: Work, places: readonly DataMount[]): Promise<NewCopy> {
  const { name } = work.replica
  const paths = places.map(({ directory }) => directory)
  const prefix = places[0]?.prefix ?? []
  // An empty backup is refused, because a restore would choose it as the newest one.
  if (prefix.length === 0 && paths.every((path) => listFiles(path).length === 0))
    throw failed(
      `${name} has no data in ${paths.join(', ')}.`,
      'Restore it, or let the program keep its data in WINDLASS_DATA_DIR.',
    )
  const { ownerships = [] } = await dataTool({ kind: 'read-ownership', directories: paths }, { prefix })
  const directories = places.map(({ target, directory }, index) => ({
    target,
    path: target === '' ? undefined : directory,
    ownership: ownerships[index],
  }))
  return { repository: work.repository, backup: work.backup, replica: name, directories, follows: work.follows }
}

/** Copies files, and compares their state before and after that. */
async function copyFiles(work: Work, places: readonly DataMount[], { isInUse }: { readonly isInUse: boolean }) {
  const { earlier, report, signal, onInconsistent = (reason) => report(`warning: ${reason}`) } = work
  const copy = await describeCopy(work, places)
  await reportOutsideLinks(work, places)
  const directory = places.find(({ target }) => target === '')?.directory
  const prefix = places[0]?.prefix ?? []
  const task = { kind: 'fingerprint', directories: places.map((place) => place.directory) } as const
  const { fingerprint: before } = await dataTool(task, { prefix, signal })
  const id = await writeFiles({ ...copy, earlier, isInUse }, { report, signal, directory, prefix })
  const { fingerprint: after } = await dataTool(task, { prefix, signal })
  const hasChanged = before?.digest !== after?.digest
  const example =
    before && after && after.newest.mtimeMs > before.newest.mtimeMs ? `, such as ${after.newest.path},` : ''
  if (hasChanged)
    onInconsistent(`files of ${copy.replica}${example} changed while they were copied, so the copy may be corrupt`)
  return { id, hasChanged }
}

/** Another program may still write to the files of a stopped replica. */
async function copyAtRest(work: Work, places: readonly DataMount[] = placesOf(work)): Promise<void> {
  const { id, hasChanged } = await copyFiles(work, places, { isInUse: false })
  if (hasChanged) await writeMark(work.repository, { mark: 'changed', id }, work)
}

async function copyInUse(work: Work): Promise<void> {
  const { id, hasChanged } = await betweenCommands(work, () => copyFiles(work, placesOf(work), { isInUse: true }))
  if (!hasChanged) await writeMark(work.repository, { mark: 'unchanged', id }, work)
}

const dumpNeeds: Readonly<Record<DumpKind, string>> = {
  postgres: "the preset must be able to log in with the replica's PGUSER and PGPASSWORD",
  mongodb:
    "the preset must be able to log in with the replica's MONGO_INITDB_ROOT_USERNAME and MONGO_INITDB_ROOT_PASSWORD",
  custom: 'the dump must go to the standard output',
}

async function dump(work: Work): Promise<void> {
  const { context, backup, replica } = work
  const places = dumpedAmong(placesOf(work))
  const copy = await describeCopy(work, places)
  const variables = dumpVariables(context, replica.launch, places)
  const source = placeCommand(work, { command: dumpCommandOf(backup), variables })
  // restic repeats the error output of the command, which may hold a secret of the replica.
  const report = (wait: string) => work.report(maskSecrets(context.home, wait))
  await betweenCommands(work, () =>
    writeDump(copy, source, { report, signal: work.signal }).catch((error: unknown) => {
      if (!isCodedError(error, 'LOCAL_BACKUP_FAILED')) throw error
      throw failed(
        `The dump of ${replica.name} has failed, and is no backup: ${maskSecrets(context.home, error.message)}`,
        `The database must run, ${dumpNeeds[backup.preset ?? 'custom']}, and the destination needs room.`,
      )
    }),
  )
}

async function betweenCommands<Result>(work: Work, take: () => Promise<Result>): Promise<Result> {
  const { before, after } = work.backup
  const resuming = after && placeCommand(work, { command: after })
  using _ = resuming && runOnKill(resuming.command, { env: resuming.env, cwd: resuming.cwd })
  try {
    if (before?.length) await runInReplica(work, before, work.signal)
    return await take()
  } finally {
    if (after) await runInReplica(work, after, undefined)
  }
}

function placeCommand({ context, replica }: Work, command: ReplicaCommand): PlacedCommand {
  return inReplica(context, withSecretVariables(context.home, replica.launch), command)
}

async function runInReplica(work: Work, command: readonly string[], signal: AbortSignal | undefined): Promise<void> {
  const { context, replica } = work
  const { command: placed, env, cwd } = placeCommand(work, { command })
  const { state, stderr, ending } = await runCommand(placed, { env, cwd, timeoutMs: commandMs, signal })
  if (state === 'succeeded') return
  const reason = (state === 'failed' && maskSecrets(context.home, stderr.trim().slice(-500))) || `it ${ending}`
  throw failed(`\`${command[0]}\` failed in ${replica.name}: ${reason}`, 'Correct `before` or `after`.')
}

/** The chain comes from the running node. Its key lies beside its database. */
async function copySnapshot(work: Work): Promise<void> {
  const { context, replica, signal } = work
  const { dataDirectory, ports } = replica.launch
  const directory = `${dataDirectory}-backup-${process.pid}`
  try {
    mkdirSync(directory, { mode: 0o700 })
    await context.nodeSnapshots?.save({ source: `http://127.0.0.1:${ports['metrics']}`, directory, signal })
    for (const name of listFiles(directory)) renameSync(join(directory, name), join(directory, nodeSnapshotFile))
    for (const { name } of entriesOf(dataDirectory).filter((entry) => entry.isFile()))
      copyFileSync(join(dataDirectory, name), join(directory, name))
    await copyAtRest(work, [{ directory, prefix: [], target: '' }])
  } finally {
    deleteOwn(directory)
  }
}

/** Stops a replica only while all others are ready, and waits until it is ready again. */
async function copyStopped(work: Work): Promise<void> {
  const { context, resource, replica, report, signal } = work
  const { name, ordinal } = replica
  const others = readSetStatus(context.home, resource.id)?.replicas.filter((one) => one.name !== name) ?? []
  const down = others.find(({ readiness }) => readiness.state !== 'ready')
  if (down && !work.isHalted)
    throw failed(
      `${name} is not stopped for its backup, because ${down.name} is not ready.`,
      'Run `windlass diagnose`.',
    )
  const callers = readyReplicas(context.home)
  const places = placesOf(work)
  try {
    await pauseReplica(
      context,
      { id: resource.id, name, ordinal },
      { why: 'is stopped for its backup', data: 'whole', signal },
    )
    await copyAtRest(work, places)
  } finally {
    endPause(context.home, name)
  }
  if (work.isHalted) return
  const readinessIn = ({ replicas }: SetStatus) => replicas.find((one) => one.name === name)?.readiness
  const hasSettled = (status: SetStatus) => ['ready', 'failed'].includes(readinessIn(status)?.state ?? '')
  const timer = setInterval(() => report(`waiting until ${name} is ready again`), 15_000)
  await context
    .until(resource.id, hasSettled, AbortSignal.any([signal, AbortSignal.timeout(returnMs)]))
    .catch(mayFail({ signal }))
    .finally(() => clearInterval(timer))
  const status = readSetStatus(context.home, resource.id)
  const { state, detail } = (status && readinessIn(status)) ?? {}
  if (state !== 'ready') throw failed(`${name} is not ready after its backup: ${detail}`, 'Run `windlass diagnose`.')
  await awaitCallers(context.home, callers, work)
}

const recoveryMs = 120_000
const pollMs = 1_000

/** Names the replicas that are ready. */
function readyReplicas(home: Home): readonly string[] {
  return readSetStatuses(home)
    .flatMap(({ replicas }) => replicas)
    .flatMap(({ name, readiness }) => (readiness.state === 'ready' ? name : []))
}

/** Waits until the replicas that were ready before a stop have recovered from it, and warns of those that have not. */
async function awaitCallers(
  home: Home,
  callers: readonly string[],
  { report, signal }: { readonly report: (line: string) => void; readonly signal: AbortSignal },
): Promise<void> {
  const unready = () =>
    readSetStatuses(home)
      .flatMap(({ replicas }) => replicas)
      .filter(({ name, readiness }) => callers.includes(name) && readiness.state !== 'ready')
  const deadlineMs = Date.now() + recoveryMs
  for await (const _ of directoryChanges([home.status], pollMs, signal))
    if (Date.now() > deadlineMs || unready().every(({ readiness }) => readiness.state === 'failed')) break
  signal.throwIfAborted()
  for (const { name } of unready())
    report(`warning: ${name} has not recovered from the stop; run \`windlass diagnose\``)
}

type Mount = Pick<DataMount, 'directory' | 'target'>

/**
 * Lists the links in the copied mounts of a container that lead out of them, with their paths in the container. They are not
 * refused: only the container could tell whether data or a part of its image lies behind one.
 */
export async function outsideLinks(mounts: readonly Mount[]): Promise<readonly string[]> {
  const isCopied = (path: string) => mounts.some(({ target }) => `${path}/`.startsWith(posix.join(target, '/')))
  const found: string[] = []
  const open = [...mounts]
  for (const { directory, target } of open)
    for (const entry of await readdir(directory, { withFileTypes: true }).catch(mayFail({ fallback: [] }))) {
      const inner = { directory: join(directory, entry.name), target: posix.join(target, entry.name) }
      if (entry.isDirectory()) open.push(inner)
      if (!entry.isSymbolicLink()) continue
      const behind = posix.resolve(target, await readlink(inner.directory).catch(mayFail({ fallback: '.' })))
      if (!isCopied(behind) && !/^\/(dev|proc|usr)\/|\.sock$/.test(behind)) found.push(`${inner.target} to ${behind}`)
    }
  return found
}
