import type { DataResult } from '@windlass/data/data-task'
import { CodedError } from '@windlass/errors/coded-error'
import type { Rendered } from '@windlass/target/resource'
import type { LeaseLock, Target, Volumes } from '@windlass/target/target'
import type { DataTaskRequest } from '@windlass/target/volumes'
import { holdArguments, type VolumeRequest } from '@windlass/target/volumes'
import { secretWrittenAtMs } from '../access/changed-secrets.ts'
import { patchObject, readObject } from '../api/live/collection.ts'
import type { NamespaceScope } from '../api/ownership.ts'
import { podsPath } from '../pods/component-pods.ts'
import type { LivePod } from '../pods/stateful-set.ts'
import { isStoppedPod } from '../pods/stopped-pods.ts'
import type { SecretData } from '../state/secrets/resolve-secrets.ts'
import {
  accessOf,
  type BackedUp,
  backedUpOf,
  copiesOf,
  dataSetOf,
  dataSetsOf,
  preparationOf,
  summaryOf,
} from './backed-up.ts'
import { findBackupCronJob } from './backup-cron-job.ts'
import { isVolumeDeleted, volumeOfClaim } from './bind-volumes.ts'
import { snapshotClassOf } from './donor-snapshot.ts'
import { endDrill, publishDrill, startDrill } from './drill.ts'
import { checkExchange, exchangeVolumes, refuseOtherPods } from './exchange-volumes.ts'
import { deleteTransfer, fillFromSource } from './fill-from-source.ts'
import { discardVolume, fillEmpty, fillVolume } from './fill-volume.ts'
import { findEmptyStarts, holdSnapshots, listBackups } from './find-backups.ts'
import { runAlone } from './run-alone.ts'
import { runPod } from './run-pod.ts'
import { runTool } from './tool-pod.ts'
import { makeRoomForTransfer } from './tool-room.ts'

/** The volumes of a release in a namespace: claims, VolumeSnapshots, and pods that run restic. */
export function clusterVolumes(options: {
  readonly scope: NamespaceScope
  readonly drillLock: LeaseLock
  readonly apply: Target['apply']
  /** The values of a Secret of the release, if they were resolved here. */
  readonly dataOf: (name: string) => SecretData | undefined
  /** Opens the target of another namespace. */
  readonly open: (scope: NamespaceScope) => Target & Disposable
}): Volumes {
  const { scope, drillLock, apply, dataOf, open } = options
  const { connection, namespace } = scope
  const withCopies = async (request: VolumeRequest, args: readonly string[]) => {
    const { setName, copies: template } = chosen(request)
    const name = `${setName}-${args[0]}-${Date.now().toString(36)}`
    return template && (await runPod(scope, { ...request, name, template, args }))
  }
  return {
    drillLock,
    nowMs: () => connection.now(),
    backedUp: (rendered) => backedUpOf(rendered).map(summaryOf),
    withData: (rendered) => dataSetsOf(rendered).map(summaryOf),
    preparation: preparationOf,
    changedAccess,
    listBackups: (request) => listBackups(scope, chosen(request), { ...request, dataOf }),
    findEmptyStarts: (request) => findEmptyStarts(scope, dataSetOf(request), request.signal),
    secretWrittenAtMs: (entry, signal) => secretWrittenAtMs(scope, entry, signal),
    async lastScheduledBackupMs(component, signal) {
      const time = (await findBackupCronJob(scope, component, signal))?.status?.lastSuccessfulTime
      return time ? Date.parse(time) : undefined
    },
    async tryAccess(request) {
      const { setName, template, companions } = copiesOf(request.rendered, request.component)
      const name = `${setName}-access-${Date.now().toString(36)}`
      await runAlone(scope, { ...request, name, template, args: ['list'], companions, dataOf })
    },
    async setHeld(request) {
      const from = request.backups[0]?.from
      if (from === 'snapshot') await holdSnapshots(scope, chosen(request), request)
      if (from === 'copy') await withCopies(request, holdArguments(request))
    },
    takeBackup: (request) => takeBackup(scope, chosen(request), request),
    fill: (request) => fillVolume(scope, chosen(request), request),
    async fillFrom(request) {
      await using _ = await makeRoomForTransfer(scope, { ...request, apply })
      return await fillFromSource(scope, request)
    },
    async fillEmpty(request) {
      await using _ = await makeRoomForTransfer(scope, { ...request, apply })
      return await fillEmpty(scope, request)
    },
    async workOnData(request) {
      await using _ = await makeRoomForTransfer(scope, { ...request, apply })
      return await workOnData(scope, request)
    },
    canSnapshot: async ({ claim, signal }) => (await snapshotClassOf(scope, claim, signal)) !== undefined,
    isDeleted: ({ volume, signal }) => isVolumeDeleted(scope, volume, signal),
    async discard({ claim, signal }) {
      await deleteTransfer(scope, claim, signal)
      await discardVolume(scope, claim, signal)
    },
    refuseDataInUse: (request) =>
      refuseOtherPods(
        scope,
        request.replicas.map(({ claim }) => claim),
        request,
      ),
    checkExchange: (request) => checkExchange(scope, dataSetOf(request), request),
    exchange: (request) => exchangeVolumes(scope, dataSetOf(request), { ...request, apply }),
    startDrill: (request) => startDrill(scope, chosen(request), { ...request, open }),
    endDrill: ({ signal }) => endDrill(scope, signal),
    publishDrill: (request) => publishDrill(scope, chosen(request), request),
    markActive: async (request) => void (await withCopies(request, ['mark', request.cluster])),
    markedActive: async (request) => (await withCopies(request, ['active']))?.trim() || undefined,
    async createPassword({ name, key, password, signal }) {
      const content = { apiVersion: 'v1', kind: 'Secret', metadata: { name }, stringData: { [key]: password } }
      const path = `/api/v1/namespaces/${namespace}/secrets`
      const body = { type: 'application/json', content }
      return (await connection.request({ method: 'POST', path, body, answers: [409], signal })).status !== 409
    },
  }
}

function chosen({ rendered, component }: VolumeRequest): BackedUp {
  const found = backedUpOf(rendered).find((backedUp) => backedUp.component === component)
  if (found !== undefined) return found
  throw new CodedError('CLUSTER_BACKUP_POD_FAILED', `The release has no pods that back up ${component}.`, {
    hint: 'Add `backup` to it, and deploy it.',
  })
}

function changedAccess(running: Rendered, next: Rendered): readonly string[] {
  const before = accessOf(running)
  return [...accessOf(next)].flatMap(([component, access]) =>
    (before.get(component) ?? access) === access ? [] : component,
  )
}

/** A backup that is not quick counts as a run of the CronJob, which alerts and checks look at. */
async function takeBackup(
  scope: NamespaceScope,
  { setName, method, backup: template }: BackedUp,
  { isQuick, report, signal }: VolumeRequest & { readonly isQuick?: boolean },
): Promise<void> {
  const { connection, namespace } = scope
  const name = `${setName}-backup`
  const args = isQuick && method !== 'archive' ? ['quick'] : undefined
  await runPod(scope, { name: `${name}-${Date.now().toString(36)}`, template, args, report, signal })
  if (isQuick) return
  const status = { lastSuccessfulTime: new Date(connection.now()).toISOString() }
  const path = `/apis/batch/v1/namespaces/${namespace}/cronjobs/${name}/status`
  await patchObject(connection, path, { status }, { answers: [403, 404], signal })
}

/** Runs a task on the volume of a node. Returns `undefined` if it has none, or if no second pod may mount it. */
async function workOnData(scope: NamespaceScope, request: DataTaskRequest): Promise<DataResult | undefined> {
  const { replica, claim, task, signal } = request
  const like = dataSetOf(request)
  const present = claim ?? `${like.volume}-${replica}`
  const pod = await readObject<LivePod>({ ...scope, path: `${podsPath(scope)}/${replica}`, signal })
  const machine = pod && claim === undefined && !isStoppedPod(pod) ? pod.spec?.nodeName : undefined
  const isExclusive = machine !== undefined && like.claim.spec?.accessModes?.includes('ReadWriteOncePod')
  if (isExclusive || (await volumeOfClaim(scope, present, signal)) === undefined) return undefined
  // A volume is attached to one machine at a time.
  const onMachine = { matchFields: [{ key: 'metadata.name', operator: 'In' as const, values: [machine ?? ''] }] }
  return runTool(scope, {
    ...request,
    name: `${like.volume}-${replica}-${task.kind}`,
    like,
    task: { ...task, directory: '/present' },
    claims: { present },
    isReadOnly: task.kind !== 'reset' && task.kind !== 'write',
    nodes: machine ? { nodeSelectorTerms: [onMachine] } : undefined,
  })
}
