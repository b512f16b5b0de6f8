import { existsSync } from 'node:fs'
import { join, resolve } from 'node:path'
import type { Mount } from '@windlass/interfaces/container-settings'
import { jsonIn } from '@windlass/interfaces/json-text'
import { variableOfKey } from '@windlass/interfaces/process-environment'
import type { Observation } from '@windlass/target/observation'
import type { ProcessSet } from '@windlass/target/process-set'
import type { LostSetup, RepeatedSetup } from '@windlass/target/release-queries'
import type { Resource } from '@windlass/target/resource'
import type { Home } from '../files/home.ts'
import { isRunning } from '../processes/process-identity.ts'
import { vanishedHolders } from '../releases/file-holders.ts'
import { findLeftFiles } from '../releases/left-files.ts'
import { configOf } from '../state/applied-sets.ts'
import { recordLostData } from '../state/backup-times.ts'
import { awaitVanishedHead, chainHeadIn, hasOlderBlocks } from '../state/chain-head.ts'
import { type DesiredReplica, readDesiredSet } from '../state/desired-set.ts'
import { finishedJobsNeeding, forgetJobsNeeding } from '../state/finished-jobs.ts'
import { findLostData, forgetHeldData, isMounted, unmountedDisks, vanishedHeadOf } from '../state/held-data.ts'
import { leaveOutputsToRelease, readOutputsSince } from '../state/job-outputs.ts'
import { readRepeatedLosses, readSetupLosses, type SetupLoss } from '../state/lost-setups.ts'
import { appOf } from '../state/release-directories.ts'
import { processSetOf } from '../state/render-desired.ts'
import { readSetStatus } from '../state/set-status.ts'
import { isStopped } from '../state/stops.ts'
import { unguardedVoteWarnings } from '../supervisor/guards/last-votes.ts'
import { type DataOwner, findTotalLoss, lostPlacesOf, recordTotalLoss } from '../supervisor/guards/total-loss.ts'

/** Finds what the `wanted` sets would miss: data that has vanished, also since `down`, and the files that other sets leave. */
export async function findMissedData(
  home: Home,
  wanted: readonly Resource[],
): Promise<Pick<Observation, 'vanishedData' | 'leftFiles'>> {
  const found = []
  for (const resource of wanted) {
    const builds = vanishedHolders(home, resource.id).map(appOf)
    for (const owner of ownersIn(resource)) {
      const directory = join(home.data, owner.name)
      const head = vanishedHeadOf(home, owner.name, directory)
      const chain = head && { height: head.height, hasOlderBlocks: hasOlderBlocks(directory) }
      found.push({ replica: owner.name, places: [...(await lostPlacesOf(home, owner)), ...builds], chain })
    }
  }
  return { vanishedData: found.filter(({ places }) => places.length > 0), leftFiles: findLeftFiles(home, wanted) }
}

/** Warnings for a plan about the replicas that have voted, and whose last vote is no longer guarded. */
export function voteWarnings(home: Home, wanted: readonly Resource[]): readonly string[] {
  return wanted
    .filter((resource) => processSetOf(resource).lastVote === undefined)
    .flatMap(ownersIn)
    .flatMap(({ name }) => unguardedVoteWarnings(home, name))
}

/** Finds the completed jobs whose work is missing: a component has started without its data, or will in the next deploy. */
export async function findLostSetups(home: Home, resources: readonly Resource[]): Promise<readonly LostSetup[]> {
  const losses = readSetupLosses(home).filter(isLasting)
  for (const resource of resources) {
    const owners = ownersIn(resource)
    // A process keeps working with the deleted files that it has open, and a deploy starts no stopped one.
    const hasProcess = readSetStatus(home, resource.id)?.replicas.some(({ process }) => process && isRunning(process))
    if (!hasProcess && !owners.every(({ name }) => isStopped(home, name)))
      losses.push(...(await findTotalLoss(home, resource.id, owners)))
  }
  return losses.map(({ job, store, atMs, unmounted }) => {
    const isUnmounted = unmounted.length > 0
    const runsAgain = !isUnmounted && resources.some((resource) => resource.id === store && startsAsNew(home, resource))
    return { job, store, atMs, isUnmounted, runsAgain }
  })
}

/** Whether a set has yet to be applied and has no data directory, so that {@link acceptLossesOfApplied} will forget its jobs. */
function startsAsNew(home: Home, resource: Resource): boolean {
  const hasDirectory = ownersIn(resource).some(({ name }) => existsSync(join(home.data, name)))
  return !hasDirectory && readDesiredSet(home, resource.id) === undefined
}

/** Finds the losses after which a job has run again, with the outputs that it has written since. */
export function findRepeatedSetups(home: Home): readonly RepeatedSetup[] {
  return readRepeatedLosses(home)
    .filter(isLasting)
    .map(({ job, store, atMs, repeatedAtMs }) => ({
      job,
      store,
      atMs,
      outputs: readOutputsSince(home, job, repeatedAtMs),
    }))
}

/** Data that was only on unmounted disks is back once they are mounted. */
function isLasting({ unmounted }: SetupLoss): boolean {
  return unmounted.length === 0 || !unmounted.every(isMounted)
}

interface ReplicaSet {
  readonly id: string
  readonly replicas: readonly DesiredReplica[]
  /** The `config` of a set that is being applied, which has no file yet. */
  readonly config?: ProcessSet['config'] | undefined
}

/** Lets the `starting` ones of the replicas of a set go without the data that they have lost, because the safety rules have let a release pass. */
export async function acceptLosses(home: Home, set: ReplicaSet, starting = set.replicas): Promise<void> {
  const { id, replicas } = set
  const unstopped = starting.filter(({ name }) => !isStopped(home, name))
  const owners = replicas.map(({ name, launch: { container } }) =>
    ownerOf(name, container?.compose?.mounts ?? container?.mounts),
  )
  if (unstopped.length > 0) await recordTotalLoss(home, id, owners)
  for (const replica of unstopped) await acceptLoss(home, set, replica)
}

/** Lets the `starting` ones of Windlass's own nodes go without a vanished ledger, if they will wait for a peer to supply it. */
export async function acceptLostLedgers(home: Home, set: ReplicaSet, starting: readonly DesiredReplica[]) {
  for (const replica of starting) {
    const { name, launch } = replica
    const isLost = vanishedHeadOf(home, name, launch.dataDirectory) && unmountedDisks(home, name).length === 0
    if (isLost && mayChainSurvive(replica, set)) await acceptLoss(home, set, replica)
  }
}

async function acceptLoss(home: Home, set: ReplicaSet, replica: DesiredReplica): Promise<void> {
  const { name, care, launch } = replica
  if ((await findLostData(home, name)).length === 0) return
  if (care.isBackedUp) recordLostData(home, name)
  const head = vanishedHeadOf(home, name, launch.dataDirectory)
  // The record goes last, so that the head is known wherever this is interrupted.
  if (head && mayChainSurvive(replica, set)) awaitVanishedHead(launch.dataDirectory, head)
  forgetHeldData(home, name)
}

/** Whether a sibling or a peer outside the stack may have the chain of Windlass's own node. Otherwise it begins a new one. */
function mayChainSurvive({ launch }: DesiredReplica, { replicas, config = configOf(launch) }: ReplicaSet): boolean {
  const peers = jsonIn(launch.environment[variableOfKey('bootstrapPeers')] ?? '')
  const hasOutsidePeers = Array.isArray(peers) && peers.length > replicas.length - 1
  const mayBeDialled = (launch.environment[variableOfKey('p2pHost')] ?? config['p2pHost']) !== undefined
  return (
    hasOutsidePeers || mayBeDialled || replicas.some(({ launch }) => chainHeadIn(launch.dataDirectory) !== undefined)
  )
}

/**
 * Accepts the losses of a set that is being applied. If it has no data directory at all, the jobs that need it no longer count as
 * completed, unless its disk is only unmounted.
 */
export async function acceptLossesOfApplied(
  home: Home,
  resource: Resource,
  replicas: readonly DesiredReplica[],
): Promise<void> {
  const { id } = resource
  const isUnmounted = replicas.some(({ name }) => unmountedDisks(home, name).length > 0)
  const hasDirectory = replicas.some(({ launch }) => existsSync(launch.dataDirectory))
  await acceptLosses(home, { id, replicas, config: processSetOf(resource).config })
  if (isUnmounted) {
    // A job runs again without its own data directory, which may be on the same disk.
    const directories = finishedJobsNeeding(home, id).map(({ replica }) => join(home.data, replica))
    for (const dataDirectory of directories.filter((path) => !existsSync(path)))
      leaveOutputsToRelease({ dataDirectory })
  } else if (!hasDirectory) forgetJobsNeeding(home, id)
}

function ownersIn(resource: Resource): readonly DataOwner[] {
  const { replicas, container } = processSetOf(resource)
  return replicas.map(({ name, compose }) => ownerOf(name, compose?.mounts ?? container?.mounts))
}

function ownerOf(name: string, mounts: readonly Mount[] = []): DataOwner {
  return { name, paths: mounts.flatMap((mount) => (mount.kind === 'path' ? resolve(mount.source) : [])) }
}
