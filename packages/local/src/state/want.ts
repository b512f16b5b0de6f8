import { mkdirSync } from 'node:fs'
import { basename, join } from 'node:path'
import { deleteOwn } from '@windlass/data/own-files'
import { CodedError } from '@windlass/errors/coded-error'
import type { ProcessSet } from '@windlass/target/process-set'
import type { Resource } from '@windlass/target/resource'
import type { KeptStop } from '@windlass/target/target'
import { writeFileAtomic } from '../files/atomic-file.ts'
import { ensureHome, fileOfName, type Home, setNameOf } from '../files/home.ts'
import { forgetAppliedSet, recordAppliedSet } from './applied-sets.ts'
import { backedUpAtMs, recordBackedUp } from './backup-times.ts'
import { bootCheckFile } from './boot-check-record.ts'
import { redirectToSpare } from './caddy/port-marks.ts'
import { configFile } from './config-file.ts'
import { recordContainer, recordSharedVolume, sharedDirectoryOf } from './container-records.ts'
import {
  type DesiredReplica,
  type DesiredSet,
  desiredFile,
  hasDamagedSet,
  readDesiredSet,
  readDesiredSets,
  writeDesiredSet,
} from './desired-set.ts'
import { hiddenValuesFile } from './hidden-values.ts'
import { configFileOf, holdReplicas } from './render-desired.ts'
import { revisionRecordFile } from './revision-record.ts'
import { type SecretFile, secretOfFile } from './secret-files.ts'
import { isReadyIn, readSetStatus, setMarks, statusPath } from './set-status.ts'
import { chooseSlot } from './side-by-side.ts'
import { isStateFile } from './state-files.ts'
import { forgetStop, isStopped, keepStops, recordStop } from './stops.ts'
import { claimedVolumes, claimVolumes } from './volumes.ts'

/*
 * All changes of the wanted state. Each runs without a pause between reading and writing, so that commands of one
 * process cannot interfere. Commands of different processes are separated by the lease.
 */

interface Application {
  readonly home: Home
  readonly resource: Resource
  readonly set: ProcessSet
  readonly secrets: readonly SecretFile[]
  readonly applied: readonly DesiredReplica[]
  readonly replicas: 'all' | 'hold'
  readonly stopped?: readonly KeptStop[] | undefined
  readonly inherited: Readonly<Record<string, string>>
}

/** Writes the wanted state of a resource; returns the generation to wait for. */
export function wantApplied(options: Application): number {
  const { home, resource, set, secrets, inherited } = options
  const { id, component, digest } = resource
  ensureHome(home)
  const before = readDesiredSet(home, id)
  const { applied, replicas } = placeReplicas(options, before)
  for (const secret of secrets) writeFileAtomic(secret.path, secret.value, { durable: true })
  const config = configFileOf(home, id, set)
  writeFileAtomic(config.path, config.text, { durable: true })
  configFile.updateSpare(config.path)
  const directories = replicas.map((replica) => replica.launch.dataDirectory)
  claimVolumes(home, id, directories)
  keepStops(home, applied, options.stopped)
  moveStop(home, before, applied)
  for (const directory of set.backup ? directories : []) mkdirSync(directory, { recursive: true, mode: 0o700 })
  for (const { launch } of replicas) if (launch.container) recordContainer(launch.dataDirectory, launch.container)
  const { runtime, mounts = [] } = applied[0]?.launch.container ?? {}
  const shared = mounts.flatMap((mount) => (mount.kind === 'volume' ? sharedDirectoryOf(home, mount.name ?? '') : []))
  claimVolumes(home, id, shared)
  if (runtime) for (const directory of shared) recordSharedVolume(directory, runtime)
  if (set.backup && backedUpAtMs(home, setNameOf(id)) === undefined) recordBackedUp(home, setNameOf(id), Date.now())
  const generation = nextGeneration(home, id, before)
  // A slot that is left must not hold back a later version.
  for (const { name } of set.sideBySide?.spare ? options.applied : [])
    if (!replicas.some((one) => one.name === name)) forgetStop(home, name)
  recordAppliedSet(home, resource)
  writeDesiredSet(home, {
    id,
    component,
    digest,
    order: { needs: [...resource.needs], phase: resource.phase },
    backup: set.backup,
    generation,
    inherited,
    applied: [...applied],
    replicas: [...replicas],
  })
  return generation
}

/** Returns the replicas of the applied version, and those that run for now. */
function placeReplicas(
  { home, resource, set, applied: rendered, replicas }: Application,
  before: DesiredSet | undefined,
): Record<'applied' | 'replicas', readonly DesiredReplica[]> {
  const all = keepRestarts(rendered, before)
  if (set.sideBySide?.spare === undefined)
    return { applied: all, replicas: replicas === 'hold' ? holdReplicas(all, before?.replicas ?? []) : all }
  const status = readSetStatus(home, resource.id)
  const { slot, predecessor } = chooseSlot({
    candidates: rendered,
    before,
    startsBeside: replicas === 'hold',
    isReady: (replica) => isReadyIn(status, replica),
  })
  const applied = all.filter(({ ordinal }) => ordinal === slot)
  return { applied, replicas: predecessor ? [...applied, predecessor] : applied }
}

/** Keeps a single replica stopped when it returns from its spare slot. */
function moveStop(home: Home, before: DesiredSet | undefined, [next]: readonly DesiredReplica[]): void {
  const last = before?.applied[0]
  if (!last || !next || last.ordinal === next.ordinal || !isStopped(home, last.name)) return
  recordStop(home, next.name)
  forgetStop(home, last.name)
}

/** Ends the version that runs beside the applied one; returns the generation to wait for. */
export function wantPredecessorEnded(home: Home, before: DesiredSet): number {
  const generation = nextGeneration(home, before.id, before)
  writeDesiredSet(home, { ...before, generation, replicas: before.applied })
  return generation
}

/**
 * Sets one replica to the applied version; with `restart` it starts again even if it already runs that. Returns the
 * replica and the generation to wait for.
 */
export function wantReplaced(
  home: Home,
  id: string,
  ordinal: number,
  { restart, suffix = '' }: { readonly restart: boolean; readonly suffix?: string },
) {
  const before = readDesiredSet(home, id)
  const found = before && [...before.applied, ...before.replicas].find((candidate) => candidate.ordinal === ordinal)
  if (before === undefined || found === undefined) {
    throw new CodedError('LOCAL_REPLICA_UNKNOWN', `Replica ${ordinal} of ${id} has not been applied.`, {
      hint: 'Apply the resource first; `windlass status` shows what is running.',
    })
  }
  const replica = restart
    ? { ...found, revision: `${found.revision.replace(/\+.*/, '')}+${Date.now()}${suffix}` }
    : found
  const generation = nextGeneration(home, id, before)
  const changed = (present: DesiredReplica) => (present.ordinal === ordinal ? replica : present)
  writeDesiredSet(home, {
    ...before,
    generation,
    applied: before.applied.map(changed),
    replicas: before.replicas.map(changed),
  })
  return { generation, replica }
}

/** Lets the replicas of an unchanged resource take their program from `entry` when they next start. Restarts nothing. */
export function wantEntry(home: Home, { id, digest }: Pick<Resource, 'id' | 'digest'>, entry: string): void {
  const set = readDesiredSet(home, id)
  const isMoved = (replica: DesiredReplica) => replica.digest === digest && replica.launch.entry !== entry
  if (!set?.replicas.some(isMoved)) return
  const moved = (one: DesiredReplica) => (isMoved(one) ? { ...one, launch: { ...one.launch, entry } } : one)
  writeDesiredSet(home, { ...set, applied: set.applied.map(moved), replicas: set.replicas.map(moved) })
}

/** Applying the same again does not undo a restart, also if the replica was held back from another version in between. */
function keepRestarts(applied: readonly DesiredReplica[], before: DesiredSet | undefined): readonly DesiredReplica[] {
  return applied.map((next) => {
    const restarted = [...(before?.applied ?? []), ...(before?.replicas ?? [])].find(
      ({ ordinal, revision }) => ordinal === next.ordinal && revision.startsWith(`${next.revision}+`),
    )
    return restarted ? { ...next, revision: restarted.revision } : next
  })
}

/**
 * Sets a process set to no replicas; returns the generation to wait for, or `undefined` if nothing is left of the set.
 */
export function wantRemoved(home: Home, id: string): number | undefined {
  const before = readDesiredSet(home, id)
  const status = readSetStatus(home, id)
  const component = before?.component ?? status?.component
  if (component === undefined) return undefined
  const generation = nextGeneration(home, id, before)
  const { inherited = {} } = before ?? {}
  writeDesiredSet(home, { id, component, digest: '', generation, inherited, applied: [], replicas: [] })
  return generation
}

/** Deletes the files of a drained set, including the secrets and configuration that no other set uses. */
export function forgetSet(home: Home, id: string): void {
  for (const directory of claimedVolumes(home, id)) {
    forgetStop(home, basename(directory))
    setMarks(home, [basename(directory)], [])
  }
  forgetAppliedSet(home, id)
  desiredFile.remove(join(home.desired, fileOfName(id)))
  deleteOwn(statusPath(home, id))
  redirectToSpare(home, id, [])
  if (hasDamagedSet(home)) return
  const sets = readDesiredSets(home)
  const used = new Set(sets.flatMap(filesUsedBy))
  for (const path of configFile.pathsIn(home)) if (!used.has(path)) deleteOwn(configFile.sparePathOf(path))
  deleteOwn(home.config, (path) => !used.has(path) && isStateFile(home, path))
  // A rollback needs the earlier values of the secrets that are still in use.
  const names = new Set(sets.flatMap(({ applied }) => Object.keys(applied[0]?.launch.secretFiles ?? {})))
  const isKept = (file: string) =>
    [bootCheckFile, hiddenValuesFile, revisionRecordFile].includes(file) || names.has(secretOfFile(file) ?? '')
  deleteOwn(home.secrets, (path) => !used.has(path) && !isKept(basename(path)) && isStateFile(home, path))
}

function filesUsedBy(set: DesiredSet): string[] {
  return [...set.applied, ...set.replicas].flatMap((replica) => Object.values(replica.launch.environment))
}

/** Higher than every generation that the supervisor has seen, even if the desired set was lost. */
function nextGeneration(home: Home, id: string, before: DesiredSet | undefined): number {
  return Math.max(before?.generation ?? 0, readSetStatus(home, id)?.generation ?? 0) + 1
}
