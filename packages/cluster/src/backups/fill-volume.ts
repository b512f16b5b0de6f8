import { readFile } from 'node:fs/promises'
import { CodedError } from '@windlass/errors/coded-error'
import { quantityOf } from '@windlass/interfaces/quantities'
import type { EmptyRequest, FilledVolume, FoundBackup, VolumeRequest } from '@windlass/target/volumes'
import { createObject, listObjects, readObject, requestDeletion } from '../api/live/collection.ts'
import type { NamespaceScope } from '../api/ownership.ts'
import { podsPath } from '../pods/component-pods.ts'
import { type LivePod, ordinalOf } from '../pods/stateful-set.ts'
import { type BackedUp, copiesUnder, type DataSet, dataSetOf, replicaOf } from './backed-up.ts'
import { claimsPath, type LiveClaim, nodesOfClaim } from './bind-volumes.ts'
import { type PodRun, runPod } from './run-pod.ts'
import { runTool } from './tool-pod.ts'

interface FillRequest extends VolumeRequest {
  readonly backup: FoundBackup
  /** Name of the new claim. */
  readonly claim: string
}

/** Creates a claim with the data of a backup. Returns its volume, and the one that the replica has now. */
export function fillVolume(scope: NamespaceScope, backedUp: BackedUp, request: FillRequest): Promise<FilledVolume> {
  const { backup, claim: name, report, signal } = request
  const fill = async () => {
    const near = await placeOfReplica(scope, replicaOf(backedUp, backup.claim), signal)
    const data = { persistentVolumeClaim: { claimName: name } }
    const reader = await readerOf(backedUp, backup, scope.stack)
    await runPod(scope, { name, data, near, outlives: true, report, signal, ...reader })
  }
  return stageVolume(scope, backedUp, { name, present: backup.claim, backup, fill, signal })
}

/** Creates a claim with an empty volume. That is where the volume of the node is, so that one pod can mount both. */
export async function fillEmpty(scope: NamespaceScope, request: EmptyRequest): Promise<FilledVolume> {
  const { claim: name, replica, signal } = request
  const like = dataSetOf(request)
  const present = `${like.volume}-${replica}`
  const nodes = await nodesOfClaim(scope, present, signal)
  const task = { ...request.task, directory: '/staged' }
  const fill = () => runTool(scope, { ...request, name, like, task, claims: { staged: name }, nodes })
  return stageVolume(scope, like, { name, present, fill, signal })
}

interface Staging {
  readonly name: string
  /** The claim of the replica. */
  readonly present: string
  readonly backup?: FoundBackup
  readonly fill: () => Promise<unknown>
  readonly signal: AbortSignal
}

/** Creates a claim that can take the place of that of a replica, and lets `fill` write it. */
export async function stageVolume(scope: NamespaceScope, dataSet: DataSet, staging: Staging): Promise<FilledVolume> {
  const { connection } = scope
  const { name, present, backup, signal } = staging
  const live = await readObject<LiveClaim>({ connection, path: claimsPath(scope, present), signal })
  const described = dataSet.claim.spec?.resources?.requests?.['storage']
  const dataSource = { apiGroup: 'snapshot.storage.k8s.io', kind: 'VolumeSnapshot', name: backup?.id }
  const spec = {
    ...dataSet.claim.spec,
    dataSource: backup?.from === 'snapshot' ? dataSource : undefined,
    resources: { requests: { storage: largest([described, live?.status?.capacity?.['storage'], backup?.size]) } },
  }
  const metadata = { name, labels: dataSet.claim.labels }
  const claim = { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata, spec }
  await createObject(connection, claimsPath(scope), claim, { answers: [409], signal })
  await staging.fill()
  const filled = await readObject<LiveClaim>({ connection, path: claimsPath(scope, name), signal })
  const restored = filled?.spec?.volumeName
  if (restored !== undefined) return { restored, replaced: live?.spec?.volumeName }
  throw new CodedError('CLUSTER_BACKUP_POD_FAILED', `The claim ${name} was deleted while it was filled.`, {
    hint: 'Nothing that runs was changed. Run the command again.',
  })
}

/** Deletes a claim that was filled, and the pod that may still fill it. */
export async function discardVolume(scope: NamespaceScope, name: string, signal: AbortSignal): Promise<void> {
  await requestDeletion(scope.connection, `${podsPath(scope)}/${name}`, {}, { signal })
  await requestDeletion(scope.connection, claimsPath(scope, name), {}, { signal })
}

/** Volumes grow, storage rounds them up, and a driver that does not know the size of a snapshot says 0. */
function largest(sizes: readonly (string | number | undefined)[]): string | undefined {
  const known = sizes.flatMap((size) => (size === undefined ? [] : String(size)))
  return known.toSorted((one, other) => quantityOf(other) - quantityOf(one))[0]
}

async function readerOf(
  backedUp: BackedUp,
  { from, id, formerName }: FoundBackup,
  stack: string,
): Promise<Pick<PodRun, 'template' | 'command' | 'args'>> {
  const template = backedUp.backup
  const copies = copiesUnder(backedUp, formerName && `${stack}-${formerName}`)
  if (from === 'copy' && copies !== undefined) return { template: copies, args: ['restore', id] }
  if (from === 'archive') return { template, args: ['node', 'restore', id, '--data-dir', '/data'] }
  // A volume is created once a pod needs it.
  const script = await readFile(new URL('has-files.sh', import.meta.url), 'utf8')
  return { template, command: ['sh', '-c', script] }
}

const zoneLabel = 'topology.kubernetes.io/zone'

/** The node of a replica. Those that do not exist get the zones in turn, because a volume stays in its zone. */
async function placeOfReplica(scope: NamespaceScope, name: string, signal: AbortSignal): Promise<PodRun['near']> {
  const { connection } = scope
  const pod = await readObject<LivePod>({ connection, path: `${podsPath(scope)}/${name}`, signal })
  if (pod?.spec?.nodeName) return { label: 'kubernetes.io/hostname', value: pod.spec.nodeName }
  const nodes = await listObjects({ connection, path: '/api/v1/nodes', detail: 'metadata', ifAllowed: true, signal })
  const zones = [...new Set(nodes.flatMap(({ metadata }) => metadata.labels?.[zoneLabel] ?? []))].toSorted()
  const value = zones[ordinalOf({ metadata: { name } }) % zones.length]
  return value === undefined ? undefined : { label: zoneLabel, value }
}
