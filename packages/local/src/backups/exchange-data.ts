import { existsSync, renameSync } from 'node:fs'
import { dirname, join } from 'node:path'
import type { Carried } from '@windlass/data/data-task'
import { CodedError } from '@windlass/errors/coded-error'
import type { ProcessReplica } from '@windlass/target/process-set'
import type { Target } from '@windlass/target/target'
import { carriedBy, type ExchangeRequest } from '@windlass/target/volumes'
import { syncDirectory } from '../files/atomic-file.ts'
import type { Home } from '../files/home.ts'
import { containerOf, recordContainer, recordVolume, volumeOf } from '../state/container-records.ts'
import { readDesiredSet } from '../state/desired-set.ts'
import { releaseHead } from '../state/held-data.ts'
import { endPause } from '../state/pauses.ts'
import { recordStop } from '../state/stops.ts'
import { claimVolumes } from '../state/volumes.ts'
import { type BackupContext, pauseReplica, resumeReplicas, setOf } from './backup-context.ts'
import { dataMountsOf } from './compose-mounts.ts'
import { dataPlaceOf, presentPlaceOf } from './data-place.ts'
import { dataTool } from './data-tool.ts'
import { refuseOtherUsers } from './data-users.ts'
import { partsOf, type VolumePart } from './staged-data.ts'

interface Move extends VolumePart {
  readonly replica: ProcessReplica
  readonly to: string
  /** The flag is true for a directory that the replica receives, and false for one that the replica gives up. */
  readonly isTaken: boolean
}

function movesOf(home: Home, request: ExchangeRequest): readonly Move[] {
  return setOf(request).set.replicas.flatMap((replica) =>
    request.bindings
      .filter(({ claim }) => claim.replace(/-(restored|replaced)-\w{8,}$/, '') === replica.name)
      .flatMap(({ claim, volume }) =>
        partsOf(home, volume).map((part) => {
          const suffix = claim.slice(replica.name.length)
          const to = `${part.mount?.directory ?? join(home.data, replica.name)}${suffix}`
          return { ...part, replica, to, isTaken: suffix === '' }
        }),
      ),
  )
}

/** Throws `LOCAL_DATA_SHARED` if another container or process uses what an exchange would move. */
export function checkExchange(home: Home, request: ExchangeRequest): void {
  const pending = movesOf(home, request).filter(({ isTaken, path, to }) => isTaken && path !== to)
  for (const [replica, moves] of Map.groupBy(pending, (move) => move.replica.name)) {
    const directories = moves.flatMap(({ mount, to }) => (mount ?? presentPlaceOf(to))?.directory ?? [])
    refuseOtherUsers(home, { replica, directories, stopping: request.restarted })
  }
}

/**
 * Gives directories other names, and deletes none. If it is cut short, its replicas stay stopped until it is repeated. Returns
 * the replicas that stay stopped because they lack their last vote.
 */
export async function exchangeData(
  context: BackupContext,
  request: ExchangeRequest,
  target: Pick<Target, 'apply'>,
): Promise<readonly string[]> {
  const { home } = context
  const { bindings, restarted, signal } = request
  const { resource } = setOf(request)
  const { id } = resource
  const present = readDesiredSet(home, id)
  const replicas = present?.replicas.filter(({ name }) => restarted.includes(name)) ?? []
  const why = 'is stopped while its data is exchanged; if that was interrupted, run the same command again'
  await Promise.all(
    replicas.map((replica) => pauseReplica(context, { ...replica, id }, { why, data: 'unfinished', signal })),
  )
  // A stop takes time, and an interrupted exchange may be continued much later.
  checkExchange(home, request)
  claimVolumes(
    home,
    id,
    bindings.map(({ claim }) => join(home.data, claim)),
  )
  const moves = movesOf(home, request)
  const deleted = moves.find(({ path, isTaken, replica }) => !path && isTaken && restarted.includes(replica.name))
  if (deleted) {
    for (const { name } of replicas) endPause(home, name)
    throw new CodedError('LOCAL_BACKUP_FAILED', `The data that ${deleted.to} is to get has been deleted.`, {
      hint: 'Restore a backup.',
    })
  }
  const held: string[] = []
  for (const [replica, own] of Map.groupBy(moves, (move) => move.replica)) {
    const carried = carriedBy(replica.name, request)
    if (carried === undefined || (await carryFiles(home, { replica, moves: own, carried, signal }))) continue
    recordStop(home, replica.name)
    held.push(replica.name)
  }
  for (const { replica, isTaken, path, to } of moves) if (isTaken && path !== to) releaseHead(home, replica.name)
  // The directories that the replicas give up make room for the others.
  for (const one of moves.toSorted((a, b) => Number(a.isTaken) - Number(b.isTaken))) move(one)
  for (const { launch } of replicas) if (launch.container) recordContainer(launch.dataDirectory, launch.container)
  // A rollback asks for its own revision, because the present program would convert the restored data again.
  const isWholeSet = replicas.length > 0 && replicas.length === present?.replicas.length
  if (isWholeSet && present.digest !== resource.digest) await target.apply({ resource, replicas: 'all', signal })
  await resumeReplicas(context, { id, names: restarted }, signal)
  return held
}

interface Carrying extends Pick<ExchangeRequest, 'signal'> {
  readonly replica: ProcessReplica
  readonly moves: readonly Move[]
  readonly carried: Carried
}

/**
 * Copies the files that a stopped node keeps, such as its keys and last vote, into its new data. Returns whether the
 * node may start.
 */
async function carryFiles(home: Home, { replica: { name, compose }, moves, carried, signal }: Carrying) {
  // Directories that are already in place are skipped, because the node may have written a newer vote there.
  const pending = moves.filter(({ isTaken, path, to }) => isTaken && path !== to)
  if (pending.length === 0) return true
  const exchanged = pending.map(({ path = '', to, mount }) => {
    const givenUp = moves.find((other) => !other.isTaken && other.mount?.target === mount?.target)
    const present = existsSync(to) ? to : (givenUp?.path ?? to)
    if (mount) return { from: present, to: path, prefix: mount.prefix }
    const { directory, prefix } = dataPlaceOf(path)
    return { from: presentPlaceOf(present)?.directory ?? '', to: directory, prefix }
  })
  // The vote may be on a mount that stays.
  const staying = (compose && carried.needsVote ? dataMountsOf(home, { name, compose }) : [])
    .filter(({ directory }) => !pending.some(({ to }) => to === directory))
    .map(({ directory }) => ({ from: directory, to: directory }))
  const task = { ...carried, kind: 'carry', directories: [...exchanged, ...staying] } as const
  return !(await dataTool(task, { prefix: exchanged[0]?.prefix ?? [], signal })).lacksVote
}

function move({ path, to, mount }: Move): void {
  if (path === undefined || path === to) return
  const rename = mount ? renameSync : renameDataDirectory
  // A replica that had lost its directory has made a new one meanwhile.
  if (existsSync(to)) rename(to, `${to}-found-${Date.now().toString(36)}`)
  rename(path, to)
  syncDirectory(dirname(to))
}

/** The volume of a container has the name of the container until it is moved. */
function renameDataDirectory(from: string, to: string): void {
  const container = containerOf(from)
  if (container) recordVolume(from, volumeOf(from) ?? container)
  renameSync(from, to)
}
