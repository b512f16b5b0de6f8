import { CodedError, isCodedError } from '@windlass/errors/coded-error'
import type { Target } from '@windlass/target/target'
import { createObject, readObject, requestDeletion } from '../api/live/collection.ts'
import { untilGone } from '../api/live/informer.ts'
import type { LiveObject } from '../api/live/live-object.ts'
import { ServedKinds } from '../api/live/served-kinds.ts'
import { claimOwnerLabel, type Place } from '../api/ownership.ts'
import { deletePod, detachPods, listDetached } from '../change/remove/delete-exactly.ts'
import { podsPath } from '../pods/component-pods.ts'
import type { LivePod } from '../pods/stateful-set.ts'
import { type Chosen, claimOf, replicaOf } from './backed-up.ts'
import { bindVolumes, claimsPath, keepVolume, type LiveClaim } from './bind-volumes.ts'
import { type BackupChoice, chooseBackups, type FoundBackup } from './find-backups.ts'
import { runPod } from './run-pod.ts'

interface RestoredVolume extends FoundBackup {
  /** Volume with the restored data, once it is complete. */
  readonly restored?: string | undefined
  /** Volume that the claim had before. */
  readonly replaced?: string | undefined
}

/** A restore, recorded so that it can be continued and undone. */
export interface Restore {
  readonly id: string
  readonly startedAtMs: number
  /** `filled`: the volumes may be exchanged at any time from now on. */
  readonly state: 'filling' | 'filled' | 'restored'
  /** Whether there was a StatefulSet to stop and start again. */
  readonly isDeployed: boolean
  readonly volumes: readonly RestoredVolume[]
}

export interface RestoreOptions {
  readonly place: Place
  readonly target: Pick<Target, 'records' | 'apply'>
  readonly backedUp: Chosen
  /** Name of its record. */
  readonly purpose: 'restore' | 'drill'
  readonly signal: AbortSignal
  /** Called with each step in words. */
  readonly say: (step: string) => void
}

/** The restore of a component that was not finished, or the last one. Throws `CLUSTER_RECORD_DAMAGED`. */
export async function lastRestore(options: RestoreOptions): Promise<Restore | undefined> {
  const { target, signal } = options
  return (await target.records.read({ name: recordOf(options), signal })) as Restore | undefined
}

/** Chooses the backups to restore. Changes nothing. Throws `CLUSTER_NO_BACKUP`. */
export async function planRestore(options: RestoreOptions & BackupChoice): Promise<Restore> {
  const { place, backedUp, signal } = options
  const { connection, namespace } = place
  const claims = backedUp.ordinals.map((ordinal) => claimOf(backedUp, ordinal))
  const path = `/apis/apps/v1/namespaces/${namespace}/statefulsets/${backedUp.setName}`
  const [volumes, set] = await Promise.all([
    chooseBackups(place, { ...options, claims }),
    readObject({ connection, path, signal }),
  ])
  const startedAtMs = connection.now()
  return { id: startedAtMs.toString(36), startedAtMs, state: 'filling', isDeployed: set !== undefined, volumes }
}

/**
 * Fills new volumes while everything keeps running. Repeat it after an interruption with the recorded restore; only what
 * is missing is done again.
 */
export async function fillVolumes(options: RestoreOptions, restore: Restore): Promise<Restore> {
  const { say } = options
  let current = restore
  await record(options, current)
  for (const volume of current.volumes) {
    if (volume.restored !== undefined) continue
    say(`${volume.claim}: restoring the ${volume.from} of ${new Date(volume.atMs).toISOString()}`)
    const filled = await fill(options, current, volume).catch(async (error: unknown) => {
      // Continuing would fail in the same way, so the next attempt plans a new restore.
      if (isCodedError(error, 'CLUSTER_BACKUP_POD_FAILED')) await undoRestore(options)
      throw error
    })
    current = { ...current, volumes: current.volumes.map((other) => (other === volume ? filled : other)) }
    await record(options, current)
  }
  return current
}

async function fill(
  { place, backedUp, signal }: RestoreOptions,
  { id }: Restore,
  volume: RestoredVolume,
): Promise<RestoredVolume> {
  const { connection } = place
  const { claim } = volume
  const name = restoredName(claim, id)
  const live = await readObject<LiveClaim>({ connection, path: claimsPath(place, claim), signal })
  const size =
    volume.size ?? live?.status?.capacity?.['storage'] ?? backedUp.claim.spec?.resources?.requests?.['storage']
  const dataSource = { apiGroup: 'snapshot.storage.k8s.io', kind: 'VolumeSnapshot', name: volume.id }
  const spec = {
    ...backedUp.claim.spec,
    dataSource: volume.from === 'snapshot' ? dataSource : undefined,
    resources: { requests: { storage: size } },
  }
  const made = {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { name, labels: backedUp.claim.labels },
    spec,
  }
  await createObject(connection, claimsPath(place), made, { answers: [409], signal })
  const pod = await readObject<LivePod>({ connection, path: `${podsPath(place)}/${replicaOf(volume)}`, signal })
  const data = { persistentVolumeClaim: { claimName: name } }
  const run = { name, data, node: pod?.spec?.nodeName, signal }
  if (volume.from === 'copy' && backedUp.copies !== undefined)
    await runPod(place, { ...run, template: backedUp.copies, args: ['restore', volume.id] })
  else if (volume.from === 'archive')
    await runPod(place, {
      ...run,
      template: backedUp.backup,
      args: ['node', 'restore', volume.id, '--data-dir', '/data'],
    })
  else
    await runPod(place, {
      ...run,
      template: backedUp.backup,
      // A volume is created once a pod needs it.
      command: ['sh', '-c', 'test -n "$(ls -A /data)" || { echo "the snapshot is empty"; exit 1; }'],
    })
  const filled = await readObject<LiveClaim>({ connection, path: claimsPath(place, name), signal })
  return { ...volume, restored: filled?.spec?.volumeName, replaced: live?.spec?.volumeName }
}

/** Stops the replicas, gives them the restored volumes, and starts them again. The replaced volumes are kept. */
export async function exchangeVolumes(options: RestoreOptions, restore: Restore): Promise<Restore> {
  const filled: Restore = { ...restore, state: 'filled' }
  await record(options, filled)
  await exchange(options, filled, ({ claim, restored, replaced }) => [
    { claim, volume: restored },
    { claim: replacedName(claim, restore.id), volume: replaced },
  ])
  const done: Restore = { ...restore, state: 'restored' }
  await record(options, done)
  return done
}

/** Returns to the state before the restore, whichever step it has reached. Throws `CLUSTER_NO_RESTORE`. */
export async function undoRestore(options: RestoreOptions): Promise<void> {
  const { place, target, backedUp, signal } = options
  const restore = await lastRestore(options)
  if (restore === undefined || (restore.state !== 'filling' && restore.volumes.some(({ replaced }) => !replaced)))
    throw new CodedError('CLUSTER_NO_RESTORE', `There is no restore of ${backedUp.component} to undo.`, {
      hint: 'A restore can be undone until its replaced volumes are deleted.',
    })
  if (restore.state !== 'filling')
    await exchange(options, restore, ({ claim, restored, replaced }) => [
      { claim, volume: replaced },
      { claim: restoredName(claim, restore.id), volume: restored },
    ])
  for (const { claim } of restore.volumes) {
    const name = restoredName(claim, restore.id)
    await requestDeletion(place.connection, `${podsPath(place)}/${name}`, {}, { signal })
    await requestDeletion(place.connection, claimsPath(place, name), {}, { signal })
  }
  await target.records.remove({ name: recordOf(options), signal })
}

async function exchange(
  options: RestoreOptions,
  { volumes, isDeployed }: Restore,
  bindingsOf: (volume: RestoredVolume) => readonly { readonly claim: string; readonly volume: string | undefined }[],
): Promise<void> {
  const { place, target, backedUp, signal, say } = options
  const labels = { ...backedUp.claim.labels, [claimOwnerLabel]: backedUp.setName }
  const bindings = volumes.flatMap((restored) =>
    bindingsOf(restored).flatMap(({ claim, volume }) =>
      volume === undefined
        ? []
        : [{ claim, volume, labels: claim === restored.claim ? labels : backedUp.claim.labels }],
    ),
  )
  // Fails here if a volume is gone or may not be changed, and not after the replicas were stopped.
  await Promise.all(bindings.map(({ volume }) => keepVolume(place, volume, signal)))
  if (isDeployed) await stopReplicas(options, volumes.map(replicaOf))
  say(`${backedUp.component}: exchanging the volumes`)
  await bindVolumes(place, bindings, signal)
  if (!isDeployed) return
  say(`${backedUp.component}: starting with the other volumes`)
  await target.apply({ resource: backedUp.set, replicas: 'hold', signal })
}

/**
 * Stops these replicas only. Their StatefulSet would start them again, and create empty volumes for them, so it is
 * deleted without its other pods, which it adopts when it is applied again.
 */
async function stopReplicas(
  { place, backedUp, signal, say }: RestoreOptions,
  replicas: readonly string[],
): Promise<void> {
  const { connection } = place
  const { setName: name } = backedUp
  say(`${backedUp.component}: stopping ${replicas.join(', ')}`)
  const kinds = new ServedKinds(connection)
  const served = await kinds.require({ apiVersion: 'apps/v1', kind: 'StatefulSet', signal })
  await detachPods(place, { served, name, signal })
  const pods = (await listDetached(place, { name, signal })).filter(({ metadata }) => replicas.includes(metadata.name))
  const stop = async (pod: LiveObject) => {
    await deletePod({ connection, namespace: place.namespace, signal }, pod)
    await untilGone({ connection, path: podsPath(place), name: pod.metadata.name, uid: pod.metadata.uid, signal })
  }
  await Promise.all(pods.map(stop))
}

function record(options: RestoreOptions, value: Restore): Promise<void> {
  const { target, signal } = options
  return target.records.write({ name: recordOf(options), value, signal })
}

function recordOf({ purpose, backedUp }: RestoreOptions): string {
  return `${purpose}-of-${backedUp.component}`
}

export function restoredName(claim: string, id: string): string {
  return `${claim}-restored-${id}`
}

export function replacedName(claim: string, id: string): string {
  return `${claim}-replaced-${id}`
}
